package workload

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"maelraft/maelstrom/workbench/history"
)

// RoundTrip sends the body of a request to a node and returns the body of the reply. It abstracts
// the transport: a simulated network of local processes, HTTP to a running cluster, or a function
// call. An error means that no reply arrived.
type RoundTrip func(ctx context.Context, request []byte) (reply []byte, err error)

// Client speaks Maelstrom's protocol with one node, one request at a time.
type Client struct {
	Node string
	Name string // the client's name, if it has one
	// Session is state that a workload keeps per client. It starts as nil, and is reset to nil
	// after an operation with an unknown outcome.
	Session any
	// Lenient makes the client accept null for an empty list or a missing value, as Maelstrom's
	// clients do.
	Lenient bool

	roundTrip RoundTrip
	lastID    int
}

// NewClient returns a client of a node.
func NewClient(node string, roundTrip RoundTrip) *Client {
	return &Client{Node: node, roundTrip: roundTrip}
}

// NextID returns the msg_id of the next request.
func (c *Client) NextID() int { return c.lastID + 1 }

// Fields are the fields of a message body other than type, msg_id and in_reply_to. For a request
// they hold values; for a reply, pointers to decode into.
type Fields map[string]any

// Call sends a request of the given type and decodes the reply, which must have exactly the wanted
// fields.
func (c *Client) Call(ctx context.Context, kind string, request, wanted Fields) error {
	c.lastID++
	body := Fields{"type": kind, "msg_id": c.lastID}
	maps.Copy(body, request)
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	reply, err := c.roundTrip(ctx, text)
	if err != nil {
		return err
	}
	return c.read(reply, kind, wanted)
}

// read validates a reply and decodes the wanted fields.
func (c *Client) read(reply []byte, kind string, wanted Fields) error {
	var got map[string]json.RawMessage
	if err := json.Unmarshal(reply, &got); err != nil {
		return malformed(reply, kind, wanted, "its body is not an object")
	}
	switch string(got["type"]) {
	case `"error"`:
		return readError(reply, got["code"])
	case fmt.Sprintf(`"%s_ok"`, kind):
	default:
		return malformed(reply, kind, wanted, "it answers a %s with type %.50s", kind, got["type"])
	}
	for name, text := range got {
		_, known := wanted[name]
		known = known || name == "type" || name == "in_reply_to" ||
			name == "msg_id" && isInteger(text)
		if !known {
			return malformed(reply, kind, wanted,
				"its %s_ok has the extra or malformed field %.50q", kind, name)
		}
	}
	for name, place := range wanted {
		text, given := got[name]
		switch {
		case !given:
			return malformed(reply, kind, wanted, "its %s_ok has no %s", kind, name)
		case string(text) == "null" && !c.Lenient:
			return malformed(reply, kind, wanted, "its %s_ok has null as its %s", kind, name)
		case json.Unmarshal(text, place) != nil:
			return malformed(reply, kind, wanted, "its %s_ok has %.50s as its %s", kind, text, name)
		}
	}
	return nil
}

func isInteger(text json.RawMessage) bool {
	var n int64
	return json.Unmarshal(text, &n) == nil && string(text) != "null"
}

// Malformed is the error for a reply that violates the protocol. One such reply makes a test
// invalid.
type Malformed struct {
	Why   string // what is wrong with it
	Asks  string // what the protocol requires
	Reply []byte
}

func (m *Malformed) Error() string {
	return fmt.Sprintf("%s. The protocol requires: %s. The reply was: %.300s",
		m.Why, m.Asks, m.Reply)
}

func malformed(reply []byte, kind string, wanted Fields, why string, args ...any) error {
	fields := ""
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		fields += fmt.Sprintf(", %q", name)
	}
	return &Malformed{fmt.Sprintf(why, args...), fmt.Sprintf(
		`a %s is answered with "type":"%s_ok"%s and "in_reply_to", `+
			`and optionally an integer "msg_id", and no other field`,
		kind, kind, fields), reply}
}

// Refusal is an error reply from a node.
type Refusal struct {
	Code int
	Text string
}

func (r *Refusal) Error() string { return fmt.Sprintf("error %d: %.200s", r.Code, r.Text) }

// readError decodes an error reply. Its text field is optional.
func readError(reply []byte, code json.RawMessage) error {
	r := &Refusal{}
	if !isInteger(code) || json.Unmarshal(code, &r.Code) != nil {
		return &Malformed{
			"it is an error without an integer code", `an error has "code", an integer from Maelstrom's table`, reply,
		}
	}
	var words struct{ Text string }
	_ = json.Unmarshal(reply, &words)
	r.Text = words.Text
	return r
}

// definite lists the codes that guarantee that the operation had no effect and never will.
var definite = []history.Code{1, 10, 11, 12, 14, 20, 21, 22, 30}

// Outcome classifies the error that an operation's Invoke returned.
func Outcome(op Operation, err error) (history.Outcome, history.Code) {
	code := codeOf(err)
	switch {
	case err == nil:
		return history.OK, 0
	case op.Entry().ReadOnly, slices.Contains(definite, code):
		return history.Fail, code
	default:
		return history.Info, code
	}
}

func codeOf(err error) history.Code {
	var refusal *Refusal
	var bad *Malformed
	switch {
	case errors.As(err, &bad):
		return history.Malformed
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return history.Timeout
	case !errors.As(err, &refusal):
		return history.UnknownError
	case refusal.Code == 0:
		return history.ZeroError
	case refusal.Code < 0 || refusal.Code > math.MaxInt32:
		return history.UnknownError
	default:
		return history.Code(refusal.Code)
	}
}
