package maelstrom

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"

	"go.uber.org/goleak"

	"maelraft/internal/testkit/short"
	"maelraft/kv"
	"maelraft/maelstrom/internal/backend"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// pipedNode is one node that Serve runs on pipes. Tests of several nodes are in package systemtest.
type pipedNode struct {
	id      string
	stdin   io.WriteCloser
	replies *bufio.Scanner
	ended   chan error
}

func startPiped(id string, log io.Writer, o Options) *pipedNode {
	o.Seed = cmp.Or(o.Seed, 1)
	stdin, toNode := io.Pipe()
	fromNode, stdout := io.Pipe()
	n := &pipedNode{id, toNode, bufio.NewScanner(fromNode), make(chan error, 1)}
	go func() {
		n.ended <- ServeUntil(context.Background(), stdin, stdout, log, o)
		_ = stdout.Close()
		_ = stdin.Close()
	}()
	return n
}

// ask sends a request and returns the line of its reply, or "" if the node has ended.
func (n *pipedNode) ask(body string) string {
	_, err := fmt.Fprintf(n.stdin, `{"src":"c1","dest":"%s","body":%s}`+"\n", n.id, body)
	if err != nil || !n.replies.Scan() {
		return ""
	}
	return n.replies.Text()
}

// stop ends the node's input, and returns the result of Serve.
func (n *pipedNode) stop() error {
	_ = n.stdin.Close()
	for n.replies.Scan() { // to the end
	}
	return <-n.ended
}

// converse runs a node until it has answered each of the bodies. It returns the replies, the log
// and the result of Serve.
func converse(o Options, id string, bodies ...string) (replies []string, logs string, err error) {
	var log strings.Builder
	n := startPiped(id, &log, o)
	for _, body := range bodies {
		if reply := n.ask(body); reply != "" {
			replies = append(replies, reply)
		}
	}
	err = n.stop()
	return replies, log.String(), err
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func mustFail(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("got %v, want %q", err, want)
	}
}

const initOne = `{"type":"init","node_id":"n1","node_ids":["n1"],"msg_id":1}`

func TestReadErrorEndsServe(t *testing.T) {
	broken := errors.New("broken")
	err := ServeUntil(t.Context(), iotest.ErrReader(broken), io.Discard, io.Discard, Options{})
	if !errors.Is(err, broken) {
		t.Errorf("got %v", err)
	}
	if err := ServeUntil(t.Context(), nil, nil, nil, Options{Heartbeat: -1}); err == nil {
		t.Error("invalid options were accepted")
	}
}

// A node without peers executes the requests that were piped into it before it exits.
func TestSingleNodeFinishesAtEndOfInput(t *testing.T) {
	const input = `{"src":"c0","dest":"n1","body":` +
		`{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}` + "\n" +
		`{"src":"c1","dest":"n1","body":{"type":"write","msg_id":1,"key":1,"value":2}}` + "\n"
	synctest.Test(t, func(t *testing.T) {
		var out, log strings.Builder
		err := ServeUntil(t.Context(), strings.NewReader(input), &out, &log, Options{Seed: 1})
		if err != nil || !strings.Contains(out.String(), "write_ok") {
			t.Errorf("got %v and %s", err, out.String())
		}
	})
}

// allocated returns the bytes that f allocates, garbage included.
func allocated(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// A request of the maximum size allocates less than 32 MB, whatever it consists of.
func TestLargeRequestsAreCheap(t *testing.T) {
	elements := []string{`{}`, `0`, `1.5`, `[]`, `{"a":0}`, `"\\\n\u0041"`, " 0 "}
	for _, element := range elements {
		times := backend.MaxRequest/(len(element)+1) - 100
		if members := strings.Count(element, "{") + strings.Count(element, ":"); members > 0 {
			times = kv.MaxMembers / members
		}
		key := "[" + strings.Repeat(element+",", times-1) + element + "]"
		write := `{"type":"write","msg_id":2,"value":1,"key":` + key + "}"
		var replies []string
		var err error
		took := allocated(func() {
			replies, _, err = converse(Options{Seed: 1, ClientTimeout: 60_000}, "n1", initOne, write)
		})
		if took > 32<<20 {
			t.Errorf("%s: %d bytes allocated for a request of %d", element, took, len(write))
		}
		if err != nil || len(replies) != 2 || !strings.Contains(replies[1], "write_ok") {
			t.Errorf("%s: got %q, %v", element, replies, err)
		}
	}
}

// An init with too many nodes, or too long a name, is dropped without using much memory.
func TestInitWithTooManyNodes(t *testing.T) {
	numbered := func(count int) (names string) {
		var list strings.Builder
		for i := range count {
			fmt.Fprintf(&list, `,"x%d"`, i)
		}
		return list.String()
	}
	tooLong := `,"` + strings.Repeat("x", backend.MaxName+1) + `"`
	for _, names := range []string{numbered(200_000 / short.Step()), numbered(2000), tooLong} {
		line := `{"src":"c0","dest":"n1","body":` +
			`{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"` + names + `]}}`
		var out bytes.Buffer
		var err error
		took := allocated(func() { err = ServeUntil(t.Context(), strings.NewReader(line), &out, io.Discard, Options{}) })
		if err != nil || took > 100<<20 || out.Len() > 0 {
			t.Errorf("%.20s: %d bytes allocated, output %.100q, %v", names, took, out.String(), err)
		}
	}
}
