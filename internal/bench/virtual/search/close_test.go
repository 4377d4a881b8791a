package search

import (
	"context"
	"io"
	"sync/atomic"
	"testing"
	"time"

	"maelraft/internal/bench/virtual"
)

// endBarrier is the stderr of several silent nodes. At the end of each node's stream, it waits for
// the end of all others.
type endBarrier struct {
	open     atomic.Int32
	ctx      context.Context
	allEnded context.CancelFunc
}

func (b *endBarrier) Write(p []byte) (int, error) {
	if b.open.Add(-1) == 0 {
		b.allEnded()
	}
	<-b.ctx.Done()
	return len(p), nil
}

// One by one, each node would list the system's processes twice, which takes long on macOS.
func TestNodesOfAllWorkersStopTogether(t *testing.T) {
	t.Parallel()
	const workers, nodes = 2, 3
	barrier := &endBarrier{}
	barrier.open.Store(workers * nodes)
	program := virtual.Config{
		Bin: "/bin/sh", Args: []string{"-c", idleNode},
		Stderr: func(string) io.Writer { return barrier },
	}
	barrier.ctx, barrier.allEnded = context.WithTimeout(t.Context(), time.Minute)
	defer barrier.allEnded()
	var s search
	for range workers {
		d, err := virtual.New(t.Context(), program)
		if err != nil {
			t.Fatal(err)
		}
		s.drivers = append(s.drivers, d)
		if _, err := d.Start(1, nodes); err != nil {
			s.close()
			t.Fatal(err)
		}
	}
	s.close()
	if err := barrier.ctx.Err(); err != context.Canceled {
		t.Errorf("a node has waited for the others to stop: %v", err)
	}
}

// idleNode answers init in virtual time, and then waits.
const idleNode = `read -r init
field() { printf %s "$init" | sed "s/.*\"$1\":\([^,}]*\).*/\1/"; }
printf '{"src":%s,"dest":%s,"body":{"type":"init_ok","virtual_time":true,"in_reply_to":%s}}\n' \
	"$(field dest)" "$(field src)" "$(field msg_id)"
echo '{"wake":150000}'
read -r more`
