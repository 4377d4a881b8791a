package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
)

// nameRetry is how long an attached node waits for the name of the test before it asks again.
const nameRetry = 100 * time.Millisecond

// Attach returns a function that runs a Maelstrom node, which forwards its requests to a running
// cluster. A test bench that starts its own nodes can thus test machines that already run. The
// first such node uses the first remote, the second one the second, and so on.
//
// The keys are renamed for the test, whose name comes from [NewTest], so that the next test finds
// none of them. If test is empty, the nodes agree on a name.
func Attach(
	remotes []*Remote, test string,
) func(ctx context.Context, in io.Reader, out, logs io.Writer) error {
	return func(ctx context.Context, in io.Reader, out, logs io.Writer) error {
		ctx, cancel := context.WithCancel(ctx)
		a := &attached{remotes: remotes, out: out, named: make(chan struct{})}
		if test != "" {
			a.setTest(test)
		}
		defer func() {
			cancel()
			a.requests.Wait()
			if a.remote != nil {
				_ = a.remote.Close()
			}
		}()
		for lines := jsonl.NewReader(in, backend.MaxLine); ; {
			switch line, err := lines.Next(); {
			case jsonl.IsTooLong(err):
				fmt.Fprintln(logs, "dropped a line:", err)
			case errors.Is(err, io.EOF):
				return nil
			case err != nil:
				return err
			default:
				if m, err := jsonl.Parse(slices.Clone(line)); err == nil {
					a.handle(ctx, m)
				}
			}
		}
	}
}

// attached is the node that Attach returns.
type attached struct {
	remotes  []*Remote
	sending  sync.Mutex
	out      io.Writer
	requests sync.WaitGroup

	// These are set by init, which comes first.
	name   string
	first  string // the first node, unless it is this one
	remote *Remote

	test  string // the name of the test, once named is closed
	named chan struct{}
}

func (a *attached) handle(ctx context.Context, m jsonl.Message) {
	id := m.Body.Get("msg_id")
	switch typ := m.Body.Type(); {
	case typ == "init":
		a.init(m)
		a.send(m.Src, backend.OK("init", nil).Append(nil, id))
	case typ == "name" && a.test != "":
		a.send(m.Src, fmt.Appendf(nil, `{"type":"name_ok","name":%s}`, jsonl.AppendString(nil, a.test)))
	case typ == "name_ok":
		name, _ := m.Body.String("name")
		a.setTest(name)
	case id != nil && a.remote != nil:
		a.requests.Go(func() {
			reply := backend.WithoutCodeZero(backend.Verbatim(a.forward(ctx, m.Body)))
			a.send(m.Src, reply.Append(nil, id))
		})
	}
}

func (a *attached) init(m jsonl.Message) {
	nodes := (&jsonl.Fields{Object: m.Body}).Names("node_ids")
	place := max(0, slices.Index(nodes, m.Dest))
	a.name, a.remote = m.Dest, a.remotes[place%len(a.remotes)]
	if place > 0 {
		a.first = nodes[0]
	} else {
		a.setTest(NewTest())
	}
}

func (a *attached) setTest(name string) {
	if a.test == "" && name != "" {
		a.test = name
		close(a.named)
	}
}

func (a *attached) send(to string, body []byte) {
	a.sending.Lock()
	defer a.sending.Unlock()
	_, _ = a.out.Write(append(jsonl.AppendMessage(nil, a.name, to, body), '\n'))
}

// forward sends a request to the remote node, with the test's own keys, and returns the reply.
func (a *attached) forward(ctx context.Context, request jsonl.Object) jsonl.Object {
	if !hasKeys(request) {
		return split(a.remote.Ask(ctx, request.Text()))
	}
	test := a.testName(ctx)
	reply := a.remote.Ask(ctx, renameKeys(request, toCluster(test)).Text())
	return renameKeys(split(reply), fromCluster(test))
}

// testName returns the name that the first node has given to the test. The others ask for it only
// when they need it, because they must not write to a node that may not be running yet.
func (a *attached) testName(ctx context.Context) string {
	for {
		select {
		case <-a.named:
			return a.test
		default:
			a.send(a.first, []byte(`{"type":"name"}`))
		}
		select {
		case <-a.named:
		case <-time.After(nameRetry):
		case <-ctx.Done():
			return ""
		}
	}
}
