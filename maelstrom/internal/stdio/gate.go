package stdio

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"strconv"
	"strings"

	maelstrom "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
)

// maxLine is the length in bytes of the longest line that the node reads. It leaves room for what
// peers add to the largest request (TestAcceptedRequestsFitEverywhere).
const maxLine = 2 * backend.MaxRequest

// handlerFunc handles a message. It owns body. The next message waits for it, so it may block only
// while the Raft driver's inbox is full.
type handlerFunc func(src string, body jsonl.Object)

// delivery is a message that waits for its handler.
type delivery struct {
	handle handlerFunc
	src    string
	body   jsonl.Object
}

// gate is the io.Reader from which the official client's Run reads.
//
// Run starts a goroutine for each message, so handlers would run out of order and without limit. It
// also returns, which would abort a Maelstrom test, at any line that is malformed, has an unknown
// type or is longer than 64 KiB. The gate passes Run one line at a time, once Run has dispatched
// the previous one. It answers or drops invalid lines itself, and takes a valid line that Run
// cannot read directly to its handler.
//
// Run's goroutines only put their message into the gate's inbox, because a new goroutine that did
// more would have to grow its stack. The gate empties the inbox before it waits for input. So the
// lines that arrive together reach Raft together, and share its messages to the other nodes.
type gate struct {
	server   *server
	lines    *jsonl.Reader
	handlers map[string]handlerFunc

	unread     []byte        // the rest of the line that Run is reading
	buffer     []byte        // holds that line
	inDispatch bool          // Run has been given a message, and has not dispatched it yet
	body       jsonl.Object  // of that message; Run makes a copy of its text
	dispatched chan delivery // takes that message
	inbox      []delivery    // at most the lines of one read buffer
	inInit     bool          // Run has been given an init, and its reply has not been seen
	initErr    error         // of the handler of that init
}

func newGate(s *server, in io.Reader) *gate {
	return &gate{
		server: s, lines: jsonl.NewReader(in, maxLine),
		handlers: map[string]handlerFunc{}, dispatched: make(chan delivery, 1),
	}
}

// handler registers the handler of a type with the gate, and adapts it for the client's Handle.
func (g *gate) handler(typ string, handle handlerFunc) maelstrom.HandlerFunc {
	g.handlers[typ] = handle
	return func(m maelstrom.Message) error {
		g.dispatched <- delivery{handle, m.Src, g.body.In(m.Body)}
		return nil
	}
}

// deliver calls the handlers of the messages in the inbox, in order.
func (g *gate) deliver() {
	for _, d := range g.inbox {
		g.call(d.handle, d.src, d.body)
	}
	clear(g.inbox)
	g.inbox = g.inbox[:0]
}

// call runs a handler, and survives its panic: a node that exits aborts the test without a verdict.
func (g *gate) call(handle handlerFunc, src string, body jsonl.Object) {
	defer func() {
		if p := recover(); p != nil {
			g.server.Log.Error("panic in a handler", "panic", fmt.Sprint(p),
				"stack", string(debug.Stack()))
		}
	}()
	handle(src, body)
}

// Read implements io.Reader.
func (g *gate) Read(p []byte) (int, error) {
	for len(g.unread) == 0 {
		if err := g.finishInit(); err != nil {
			return 0, err
		}
		if err := g.nextLine(); err != nil {
			return 0, err
		}
	}
	n := copy(p, g.unread)
	g.unread = g.unread[n:]
	return n, nil
}

// nextLine reads a line, and either deals with it or leaves it in unread for Run.
func (g *gate) nextLine() error {
	if g.inDispatch {
		g.inbox = append(g.inbox, <-g.dispatched)
		g.inDispatch = false
	}
	if !g.lines.HasLine() {
		g.deliver()
	}
	line, err := g.lines.Next()
	if err != nil {
		return g.readFailed(err)
	}
	switch m, malformed := jsonl.Parse(line); {
	case malformed == nil:
		g.route(line, m)
	case len(bytes.TrimSpace(line)) == 0:
		g.server.Drops.Add(drops.BlankLine)
	default:
		g.reject(jsonl.Salvage(line), malformed)
	}
	return nil
}

// readFailed returns the error that ends Run, or nil if the reader has only skipped a line.
func (g *gate) readFailed(err error) error {
	var tooLong *jsonl.TooLongError
	switch {
	case errors.As(err, &tooLong):
		g.reject(tooLong.Origin, tooLong)
		return nil
	case errors.Is(err, io.EOF):
		return err
	}
	return fmt.Errorf("%w: %w", ErrInput, err)
}

// ErrInput wraps the error with which reading the input has failed.
var ErrInput = errors.New("maelstrom: stdin")

// route passes a message to Run, or deals with it.
func (g *gate) route(line []byte, m jsonl.Message) {
	s := g.server
	typ := m.Body.Type()
	switch handle := g.handlers[typ]; {
	case m.Src == "":
		s.Drops.Add(drops.NoSource)
	case typ == "init" && !s.output.isOpen():
		g.beginInit(m)
	case !s.output.isOpen(): // a reply without src would silence the node
		s.Drops.Add(drops.BeforeInit, "src", m.Src, "type", typ)
	case m.Dest != s.client.ID() || m.Src == m.Dest:
		s.Drops.Add(drops.WrongNode, "src", m.Src, "dest", m.Dest)
	case typ == "init": // Run would change the node's ID while Send reads it
		g.deliver()
		s.handleRepeatedInit(m)
	case m.IsReply(): // the node sends no requests, and two nodes must not answer each other's errors
		s.Drops.Add(drops.UnexpectedReply, "src", m.Src, "type", typ)
	case handle == nil: // the node says that it does not know the type
		g.inbox = append(g.inbox, delivery{s.handleRequest, m.Src, m.Body.Clone()})
	case !runCanRead(line, m):
		g.inbox = append(g.inbox, delivery{handle, m.Src, m.Body.Clone()})
	default:
		g.pass(line)
		g.inDispatch = true
		g.body = m.Body
	}
}

func (g *gate) pass(line []byte) {
	g.buffer = append(append(g.buffer[:0], line...), '\n')
	g.unread = g.buffer
}

// reject answers an invalid line, if it is recognizably a request to this node.
func (g *gate) reject(from jsonl.Origin, reason error) {
	g.deliver() // the replies to earlier lines come first
	s := g.server
	isRequest := from.HasMsgID && from.Src != "" && from.Src != from.Dest
	switch {
	case !isRequest || !s.output.isOpen() || from.Dest != s.client.ID():
		s.Drops.Add(drops.Unreadable, "error", reason)
	case s.output.isCongested():
		s.Drops.Add(drops.OutputFull, "error", reason)
	default:
		s.reject(from.Src, from.MsgID, maelstrom.MalformedRequest, reason.Error())
	}
}

// The members that Run decodes, with a test of the values that it accepts.
var (
	envelopeFields = []knownField{{"src", isString}, {"dest", isString}, {"body", isAny}}
	bodyFields     = []knownField{
		{"type", isString},
		{"text", isString},
		{"msg_id", isInt},
		{"in_reply_to", isInt},
		{"code", isInt},
	}
)

type knownField struct {
	name    string
	accepts func(value []byte) bool
}

func isAny([]byte) bool          { return true }
func isString(value []byte) bool { return value[0] == '"' || string(value) == "null" }

func isInt(value []byte) bool {
	_, err := strconv.Atoi(string(value))
	return err == nil || string(value) == "null"
}

// runCanRead reports whether Run reads a valid message, and in the same way as jsonl.Parse.
func runCanRead(line []byte, m jsonl.Message) bool {
	return len(line) < bufio.MaxScanTokenSize-1 &&
		decodesAlike(m.Envelope, envelopeFields) && decodesAlike(m.Body, bodyFields)
}

// decodesAlike reports whether each known member appears at most once, under its exact name and
// with the right type. encoding/json ignores the case of names, and merges duplicates.
func decodesAlike(object jsonl.Object, known []knownField) bool {
	seen := 0 // a bit for each known member
	for name, value := range object.All {
		for i, field := range known {
			if !strings.EqualFold(name, field.name) {
				continue
			}
			if name != field.name || seen&(1<<i) != 0 || !field.accepts(value) {
				return false
			}
			seen |= 1 << i
		}
	}
	return true
}
