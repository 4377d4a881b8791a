package httpapi

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"maelraft/internal/base/bounded"
	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
)

// manualNode is a node whose requests the test answers.
type manualNode struct {
	backend.Backend
	calls chan manualCall
}

type manualCall struct {
	backend.Request
	done func(backend.Reply)
}

func (n *manualNode) Submit(r backend.Request, done func(backend.Reply)) {
	n.calls <- manualCall{r, done}
}

func newTestEndpoint(timeout time.Duration) (*Endpoint, *manualNode) {
	node := &manualNode{calls: make(chan manualCall, 1000)}
	return NewEndpoint(EndpointConfig{
		Node: func() backend.Backend { return node }, Timeout: timeout,
		IsReserved: func(string) bool { return false },
	}), node
}

func parse(text string) jsonl.Object {
	body, _ := jsonl.ParseObject([]byte(text))
	return body
}

// Nodes take a client's name and number for one request. So a name is reused only after its last
// request has been answered, and never by another Endpoint, which counts from 1 again.
func TestAnonymousNamesAreUnique(t *testing.T) {
	seen, clients := map[callKey]bool{}, map[string]bool{}
	for range 2 {
		e, node := newTestEndpoint(time.Minute)
		ok := backend.OK("x", nil)
		for _, reply := range []*backend.Reply{&ok, &ok, nil, &ok, &backend.NoReply, &ok} {
			e.submit("", parse(`{"type":"x"}`), func(backend.Reply) {})
			call := <-node.calls
			key := callKey{call.Client, call.ID}
			if seen[key] {
				t.Errorf("%v is used twice", key)
			}
			seen[key], clients[call.Client] = true, true
			if reply != nil {
				call.done(*reply)
			}
		}
	}
	if len(clients) != 6 {
		t.Errorf("%d names, want 3 for each Endpoint", len(clients))
	}
}

// The node sees one of the concurrent retries of a request, and all get its reply.
func TestRetriesShareOneReply(t *testing.T) {
	e, node := newTestEndpoint(time.Minute)
	const retries = 24
	replies := 0
	for range retries {
		e.submit("alice", parse(`{"type":"x","msg_id":1}`), func(r backend.Reply) {
			if r.Type == "x_ok" {
				replies++
			}
		})
	}
	(<-node.calls).done(backend.OK("x", nil))
	if len(node.calls) > 0 || replies != retries {
		t.Errorf("%d retries reached the node, and %d got the reply", len(node.calls), replies)
	}
}

// Parsing a large request is work, so it happens only after admission.
func TestOnlyAdmittedRequestsAreParsed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, _ := newTestEndpoint(time.Second)
		want := func(text string, want error) {
			t.Helper()
			if _, err := e.admit(t.Context(), e.Budget.NewClient(), []byte(text), 0); !errors.Is(err, want) {
				t.Errorf("%.20s: got %v, want %v", text, err, want)
			}
		}
		broken := "{" + strings.Repeat("x", bounded.Small)
		want(broken, backend.ErrNotObject)
		want("{"+strings.Repeat(`"":0,`, bounded.Small)+`"":0}`, jsonl.ErrTooManyFields)
		if !e.Budget.TryAcquire(WorkLimit) {
			t.Error("a rejected request is still charged")
		}
		want(broken, errBusy)
	})
}

// A reply for which there is no memory becomes a definite error only if nothing has changed.
func TestUndeliveredReplyOverPOST(t *testing.T) {
	e, node := newTestEndpoint(time.Minute)
	e.Budget.NewClient().ForceHold(bounded.MaxBuffered)
	for readOnly, want := range map[bool]string{true: `"code":11`, false: `"code":13`} {
		go func() {
			reply := backend.OKValue("x", "value", strings.Repeat("1", 4*bounded.Small))
			reply.ReadOnly = readOnly
			(<-node.calls).done(reply)
		}()
		w := httptest.NewRecorder()
		e.ServeHTTP(w, httptest.NewRequest("POST", "/", strings.NewReader(`{"type":"x"}`)))
		if !strings.Contains(w.Body.String(), want) {
			t.Errorf("read-only %v: got %.100s", readOnly, w.Body)
		}
	}
}

// Clients can neither create labels without limit, nor use up those that exist.
func TestRequestLabelsAreBounded(t *testing.T) {
	m := newRequestMetrics()
	for i := range 100 {
		m.count(fmt.Sprint("nonsense", i), backend.Error(10, ""))
	}
	m.count("read", backend.OK("read", nil))
	m.count("read", backend.Error(123456, ""))
	series := make(chan prometheus.Metric, 200)
	if m.outcomes.Collect(series); len(series) != 3 {
		t.Errorf("%d time series, want 3", len(series))
	}
}

// ParseRequest accepts only JSON objects, and returns them on one line.
func FuzzParseRequest(f *testing.F) {
	for _, text := range []string{`{"type":"read","msg_id":[1, 2]}`, "{\n}", `[{"msg_id":1}]`, `{"msg_id":"`, ""} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if id := peekID(text); id != nil && (!json.Valid(id) || bytes.ContainsAny(id, "\r\n")) {
			t.Errorf("%q has the msg_id %q", text, id)
		}
		body, err := backend.ParseRequest(text)
		if line := body.Text(); err == nil &&
			(!json.Valid(line) || line[0] != '{' || bytes.ContainsAny(line, "\r\n")) {
			t.Errorf("%q has become %q", text, line)
		}
	})
}
