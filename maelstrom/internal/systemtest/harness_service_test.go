package systemtest

import (
	"context"
	"encoding/json"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom"
	"maelraft/maelstrom/service"
)

// userQueue is a state machine as a user would write it. Its results alias its state, and a pop
// changes that memory in place.
type userQueue struct{ Items []json.RawMessage }

type queueCommand struct {
	Type string
	Item json.RawMessage `json:",omitempty"`
}

type queueResult struct {
	Items []json.RawMessage `json:"value"`
}

func (q *userQueue) Apply(c queueCommand) queueResult {
	if c.Type == "push" {
		q.Items = append(q.Items, c.Item)
	} else if len(q.Items) > 0 {
		q.Items = slices.Delete(q.Items, 0, 1)
	}
	return queueResult{q.Items}
}

func (q *userQueue) Query(queueCommand) queueResult { return queueResult{q.Items} }

func queueService() service.Service[queueCommand, queueResult] {
	return service.Service[queueCommand, queueResult]{
		Name: "queue",
		New: func() service.Machine[queueCommand, queueResult] {
			return &userQueue{Items: []json.RawMessage{}}
		},
		Ops: map[string]service.Kind{
			"push": service.Write, "pop": service.Write, "list": service.Read,
		},
	}
}

func runner[C, R any](s service.Service[C, R]) nodeFunc {
	return func(ctx context.Context, in io.Reader, out, stderr io.Writer, o Options) error {
		return maelstrom.RunNode(ctx, s, in, out, stderr, o)
	}
}

// withService runs a test with a cluster of a service, in virtual time.
func withService[C, R any](
	t *testing.T, s service.Service[C, R], o Options, ids []string, test func(*testing.T, *cluster),
) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, time.Millisecond, ids...)
		c.run, o.Seed = runner(s), 1
		c.launch(o)
		test(t, c)
	})
}
