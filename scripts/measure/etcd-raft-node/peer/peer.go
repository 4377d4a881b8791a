// Package peer implements our comparison node on etcd/raft.
//
// One goroutine (node.loop) owns the RawNode, the state machine and every table. A reader goroutine
// decodes stdin in order, and a writer goroutine drains stdout.
package peer

import (
	"context"
	"io"
	"log"
	"time"

	maelstrom "github.com/jepsen-io/maelstrom/demo/go"
	"go.etcd.io/raft/v3"
)

const (
	maxMsgSize  = 32 << 10 // bytes of entries in a MsgApp; 43 KiB in base64
	maxWireSize = 40 << 10 // stay under the 64 KiB line limit of the Maelstrom Go library
	maxDrain    = 512      // messages taken from the inbox before the next Ready
)

// Config has a field for each flag of the command, which describes it.
type Config struct {
	Tick, Quiet, Hold, ReadRetry time.Duration
	Heartbeat, Election          int // in ticks
	Compact                      uint64
	Lease, FirstCampaigns        bool
}

// DefaultConfig returns the defaults of the command's flags.
func DefaultConfig() Config {
	return Config{
		Tick: 10 * time.Millisecond, Heartbeat: 5, Election: 30, Quiet: 150 * time.Millisecond,
		Hold: 900 * time.Millisecond, ReadRetry: 500 * time.Millisecond, Compact: 20000,
	}
}

// State is what a node would keep on a disk. The zero value is that of a new node.
type State struct {
	storage *raft.MemoryStorage
	// seq numbers the requests. If it restarted, an old entry could answer a new request.
	seq uint64
}

// LogTo redirects the standard logger and that of etcd/raft, for the whole process.
func LogTo(w io.Writer) {
	log.SetOutput(w)
	raft.SetLogger(&raft.DefaultLogger{Logger: log.New(w, "", log.Lmicroseconds)})
}

// Run runs a node until ctx is canceled. It outlasts its input, because a node that exits aborts
// Maelstrom's test. A later call with the same state restarts the node.
func Run(ctx context.Context, in io.Reader, out io.Writer, cfg Config, state *State) {
	n := &node{
		State: state, cfg: cfg, mn: maelstrom.NewNode(), out: newLineWriter(out),
		inbox: make(chan event, 4096), sends: map[uint64][][]byte{},
		proposed: map[uint64]*request{}, unconf: map[uint64]*readBatch{},
	}
	defer close(n.out.wake)
	n.mn.Stdout = n.out
	go readLines(in, n.inbox)
	n.loop(ctx.Done())
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
