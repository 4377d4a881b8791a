// Package turns runs the node in virtual time, by the protocol of docs/course/reference/search.md:
// it handles one input at a time, and ends each turn with the time of its next timer.
package turns

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"strconv"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/node"
	"maelraft/raft/wire"
)

const (
	maxLine = 16 << 20 // bytes; the bench takes no more from a node in one turn
	maxNow  = 1 << 53  // microseconds; a later time overflows a time.Duration
)

// Init is what a node learns from an init.
type Init struct {
	Cluster backend.Cluster
	Seed    uint64
	Now     time.Duration
	// Log stamps its lines with the virtual time.
	Log *slog.Logger
}

// Config says how to start a node, and where it logs.
type Config struct {
	// Start is called for each init. It must keep nothing of the previous node but its disk.
	Start    func(Init) (*node.Stepped, error)
	Stderr   io.Writer
	LogLevel slog.Level
}

type server struct {
	Config
	out  *bufio.Writer // it remembers a failed write until Flush
	now  time.Duration
	id   string
	node *node.Stepped
}

// Run takes turns until the end of in. The error is about an invalid input, or a failed node.
func Run(in io.Reader, out io.Writer, cfg Config) error {
	s := &server{Config: cfg, out: bufio.NewWriter(out)}
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, maxLine)
	for lines.Scan() {
		// What the node has sent before a failure belongs to the story.
		if err := cmp.Or(s.turn(lines.Bytes()), s.out.Flush()); err != nil {
			return err
		}
	}
	return lines.Err()
}

func (s *server) turn(line []byte) error {
	input, err := jsonl.ParseObject(line)
	if err != nil {
		return fmt.Errorf("invalid input %s: %w", jsonl.Excerpt(line), err)
	}
	now, ok := input.Int("now")
	if !ok || now < 0 || now > maxNow {
		return fmt.Errorf(`the input %s has no valid "now"`, jsonl.Excerpt(line))
	}
	s.now = time.Duration(now) * time.Microsecond
	if input.Get("body") != nil {
		if err := s.handle(input); err != nil {
			return err
		}
	}
	if s.node == nil {
		return errNoInit
	}
	next, err := s.node.Finish(s.now)
	if err != nil {
		return err
	}
	wake := "null"
	if next != math.MaxInt64 {
		wake = strconv.FormatInt((next + time.Microsecond - 1).Microseconds(), 10) // never early
	}
	_, err = fmt.Fprintf(s.out, `{"wake":%s}`+"\n", wake)
	return err
}

var errNoInit = errors.New("the first input is not init")

func (s *server) handle(input jsonl.Object) error {
	f := jsonl.Fields{Object: input}
	src, body := f.Name("src"), f.Nested("body")
	if f.Err != nil {
		return fmt.Errorf("invalid input %s: %w", jsonl.Excerpt(input.Text()), f.Err)
	}
	id, _ := body.Int("msg_id")
	reply := func(r backend.Reply) { s.send(src, r.Append(nil, strconv.AppendInt(nil, id, 10))) }
	switch {
	case body.Type() == "init":
		if err := s.start(src, body); err != nil {
			return err
		}
		reply(backend.OKValue("init", "virtual_time", "true"))
	case s.node == nil:
		return errNoInit
	case wire.IsType(body.Type()):
		return s.node.Receive(s.now, src, body)
	default:
		s.node.Submit(s.now, backend.Request{Client: src, ID: id, Body: body.Clone()}, reply)
	}
	return nil
}

// firstClient sends the first init to every node. Each restart has a client of its own.
const firstClient = "c0"

func (s *server) start(client string, body jsonl.Object) (err error) {
	var init struct {
		ID      string                `json:"node_id"`
		Nodes   []string              `json:"node_ids"`
		Virtual struct{ Seed uint64 } `json:"virtual_time"`
	}
	if err := json.Unmarshal(body.Text(), &init); err != nil {
		return fmt.Errorf("invalid init: %w", err)
	}
	start := backend.Restart
	if client == firstClient {
		start = backend.FirstStart
	}
	s.id = init.ID
	s.node, err = s.Start(Init{
		Cluster: backend.Cluster{ID: init.ID, Nodes: init.Nodes, Start: start, Send: s.send},
		Seed:    init.Virtual.Seed, Now: s.now,
		Log: slog.New(slog.NewTextHandler(s.Stderr, &slog.HandlerOptions{
			Level: s.LogLevel, ReplaceAttr: s.withVirtualTime,
		})),
	})
	return err
}

func (s *server) withVirtualTime(_ []string, a slog.Attr) slog.Attr {
	if a.Key == slog.TimeKey {
		return slog.Duration("now", s.now)
	}
	return a
}

func (s *server) send(to string, body []byte) bool {
	line := jsonl.AppendMessage(s.out.AvailableBuffer(), s.id, to, body)
	_, err := s.out.Write(append(line, '\n'))
	return err == nil
}
