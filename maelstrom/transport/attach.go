package transport

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"
)

// Attach returns a node that does nothing itself: nodes of a running cluster answer its requests.
// So whoever starts nodes to test them can test machines that run already. Of several such nodes,
// the first one asks the first remote one, and so on.
//
// Their keys are those of one test, as NewTest names it, so that the next one finds none. Without a
// name the nodes agree on one.
func Attach(remotes []*Remote, test string) Node {
	return func(ctx context.Context, in io.Reader, out, logs io.Writer) error {
		ctx, stop := context.WithCancel(ctx)
		a := &attached{remotes: remotes, out: out, named: make(chan struct{})}
		if test != "" {
			a.setTest(test)
		}
		defer func() {
			stop()
			a.requests.Wait()
			if a.remote != nil {
				_ = a.remote.Close()
			}
		}()
		_, err := io.Copy(&lines{
			take: func(line []byte) { a.take(ctx, bytes.Clone(line)) },
			tooLong: func() {
				fmt.Fprintf(logs, "a line is lost: it is longer than %d bytes\n", maxLine)
			},
		}, in)
		return err
	}
}

// attached is a node that asks a remote one.
type attached struct {
	remotes  []*Remote
	sending  sync.Mutex
	out      io.Writer
	requests sync.WaitGroup

	// These are set by init, which comes first.
	name   string
	first  string // of all nodes, if it is another one
	remote *Remote

	test  string // its name, once named is closed
	named chan struct{}
}

func (a *attached) take(ctx context.Context, line []byte) {
	m, err := parseMessage(line)
	id := find(m.body, "msg_id")
	switch kind := text(find(m.body, "type")); {
	case err != nil:
	case kind == "init":
		a.init(m)
		a.send(m.src, set([]byte(`{"type":"init_ok"}`), "in_reply_to", id))
	case kind == "name" && a.test != "":
		a.send(m.src, set([]byte(`{"type":"name_ok"}`), "name", []byte(quote(a.test))))
	case kind == "name_ok":
		a.setTest(text(find(m.body, "name")))
	case id != nil:
		a.requests.Go(func() {
			a.send(m.src, set(withoutCodeZero(a.ask(ctx, kind, m.body)), "in_reply_to", id))
		})
	}
}

func (a *attached) init(m message) {
	var ids []string
	_ = json.Unmarshal(find(m.body, "node_ids"), &ids)
	place := max(0, slices.Index(ids, m.dest))
	a.name, a.remote = m.dest, a.remotes[place%len(a.remotes)]
	if place > 0 {
		a.first = ids[0]
	} else {
		a.setTest(NewTest())
	}
}

func (a *attached) setTest(name string) {
	if a.test == "" {
		a.test = name
		close(a.named)
	}
}

// send writes a line.
func (a *attached) send(to string, body []byte) {
	a.sending.Lock()
	defer a.sending.Unlock()
	_, _ = a.out.Write(append(formatMessage(message{a.name, to, body}), '\n'))
}

// ask has the remote node answer a request, with keys of the test's own.
func (a *attached) ask(ctx context.Context, kind string, body []byte) []byte {
	if !slices.Contains(keyedTypes, kind) {
		return a.remote.Ask(ctx, body)
	}
	test := a.testName(ctx)
	return renameKeys(a.remote.Ask(ctx, renameKeys(body, toCluster(test))), fromCluster(test))
}

// testName returns the name that the first node has given to the test. The others ask for it when
// they need it, as they must not write to a node that may not run yet, and again if a message is
// lost.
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
		case <-time.After(pingEvery):
		case <-ctx.Done():
			return ""
		}
	}
}
