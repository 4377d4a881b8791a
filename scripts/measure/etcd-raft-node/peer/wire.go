package peer

import (
	"bufio"
	"encoding/json"
	"io"
	"log"
	"sync"

	maelstrom "github.com/jepsen-io/maelstrom/demo/go"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// event is one decoded line of stdin.
type event struct {
	msg  maelstrom.Message
	body inBody
	raft []*pb.Message
}

type inBody struct {
	maelstrom.InitMessageBody
	Key   json.RawMessage `json:"key"`
	Value json.RawMessage `json:"value"`
	From  json.RawMessage `json:"from"`
	To    json.RawMessage `json:"to"`
	Raft  [][]byte        `json:"raft"`
}

type raftBody struct {
	Type string   `json:"type"`
	Raft [][]byte `json:"raft"`
}

type reply struct {
	Type      string          `json:"type"`
	InReplyTo int             `json:"in_reply_to"`
	Value     json.RawMessage `json:"value,omitempty"` // a RawMessage "0" or "null" is not empty
}

type statusReply struct {
	Type      string `json:"type"`
	InReplyTo int    `json:"in_reply_to"`
	Role      string `json:"role"`
	Term      uint64 `json:"term"`
}

type errorReply struct {
	Type      string `json:"type"`
	InReplyTo int    `json:"in_reply_to"`
	Code      int    `json:"code"`
	Text      string `json:"text"`
}

// readLines decodes stdin line by line; lines may have any length. It replaces
// maelstrom.Node.Run, which reorders messages and dies on lines over 64 KiB.
func readLines(in io.Reader, inbox chan<- event) {
	r := bufio.NewReaderSize(in, 1<<18)
	for {
		line, err := r.ReadBytes('\n')
		if err != nil {
			return
		}
		var ev event
		if json.Unmarshal(line, &ev.msg) != nil || json.Unmarshal(ev.msg.Body, &ev.body) != nil {
			log.Printf("dropped malformed line: %.200s", line)
			continue
		}
		for _, raw := range ev.body.Raft {
			m := new(pb.Message)
			if err := proto.Unmarshal(raw, m); err != nil {
				log.Printf("dropped malformed raft message: %v", err)
				continue
			}
			ev.raft = append(ev.raft, m)
		}
		inbox <- ev
	}
}

// flush sends the collected Raft messages, several to a line.
func (n *node) flush() {
	for to, raws := range n.sends {
		dest := n.mn.NodeIDs()[to-1]
		for len(raws) > 0 {
			size, k := len(raws[0]), 1
			for k < len(raws) && size+len(raws[k]) <= maxWireSize {
				size, k = size+len(raws[k]), k+1
			}
			_ = n.mn.Send(dest, raftBody{"raft", raws[:k]})
			raws = raws[k:]
		}
		delete(n.sends, to)
	}
}

// lineWriter collects what the library writes and lets a goroutine write it out,
// so that a slow reader of our stdout does not stall Raft.
type lineWriter struct {
	mu   sync.Mutex
	buf  []byte
	wake chan struct{}
}

func newLineWriter(w io.Writer) *lineWriter {
	l := &lineWriter{wake: make(chan struct{}, 1)}
	go func() {
		var spare []byte
		for range l.wake {
			l.mu.Lock()
			full := l.buf
			l.buf = spare[:0]
			l.mu.Unlock()
			if len(full) > 0 {
				_, _ = w.Write(full)
			}
			spare = full
		}
	}()
	return l
}

// Write buffers p, and wakes the writing goroutine at the end of a line.
func (l *lineWriter) Write(p []byte) (int, error) {
	l.mu.Lock()
	l.buf = append(l.buf, p...)
	l.mu.Unlock()
	if len(p) > 0 && p[len(p)-1] == '\n' {
		select {
		case l.wake <- struct{}{}:
		default:
		}
	}
	return len(p), nil
}
