package bench

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"maelraft/internal/bench/cluster/network/services"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/run/inprocess"
	"maelraft/internal/bench/series"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/echo"
	"maelraft/internal/testkit/short"
)

// The help documents exactly the request types that clients send, and clients accept its example
// replies.
func TestHelpHasAllRequests(t *testing.T) {
	for _, name := range options.Workloads {
		h := helpOn(name)
		if _, err := h.Exchanges(); err != nil {
			t.Errorf("%s: an example fails: %v", name, err)
		}
		sent := map[string]bool{}
		client := workload.NewClient("n0", func(_ context.Context, asked []byte) ([]byte, error) {
			var head struct{ Type string }
			err := json.Unmarshal(asked, &head)
			sent[head.Type] = true
			_, answered, _ := h.Answer(asked)
			return answered, err
		})
		w := with(options.Flags{Workload: name}).Preview().Load.New()
		draws := rand.New(rand.NewPCG(1, 2))
		all := w.Setup()
		for range short.Runs[uint64](2000) {
			all = append(all, w.Next(draws))
		}
		for _, operation := range append(all, w.Final()...) {
			_ = operation.Invoke(t.Context(), client) // the example reply may not fit this request
		}
		explained := map[string]bool{}
		for _, r := range h.Requests {
			explained[r.Type] = true
		}
		if !maps.Equal(sent, explained) {
			t.Errorf("%s: clients send %v, but the help explains %v", name, sent, explained)
		}
	}
}

// Nodes receive the init message that the help shows, and its example reply is accepted.
func TestHelpOnInit(t *testing.T) {
	var mu sync.Mutex
	var got []string
	o := with(options.Flags{Workload: "echo", NodeCount: 3, TimeLimit: 0.1, Store: t.TempDir()})
	o.Bin, _ = os.Executable()
	o.Rate = 0
	node := func(_ context.Context, in io.Reader, out, _ io.Writer) error {
		for lines := bufio.NewScanner(in); lines.Scan(); {
			m, _ := protocol.ParseLine(lines.Bytes(), false)
			mu.Lock()
			got = append(got, workload.Readable(m.Body))
			mu.Unlock()
			_, _ = fmt.Fprintf(out, `{"src":%q,"dest":%q,"body":%s}`+"\n",
				m.Dest, m.Src, exampleInitOK)
		}
		return nil
	}
	var err error
	synctest.Test(t, func(t *testing.T) {
		ctx := inprocess.With(t.Context(), inprocess.Machine{Nodes: process.Function(node)})
		_, err = series.Test(ctx, o, io.Discard)
	})
	if err != nil || !slices.Contains(got, exampleInit) {
		t.Errorf("nodes got %q and not %s, and the test ended with %v", got, exampleInit, err)
	}
}

// Clients interpret error codes as the help describes.
func TestHelpOnErrors(t *testing.T) {
	for code, want := range map[int]history.Outcome{10: history.Fail, 11: history.Fail, 12: history.Fail, 13: history.Info} {
		if got, _ := workload.Outcome(&echo.Echo{}, &workload.Refusal{Code: code}); got != want {
			t.Errorf("error %d: %v, want %v", code, got, want)
		}
		if !strings.Contains(errorsText, fmt.Sprint(code, ": ")) {
			t.Errorf("the help does not explain error %d", code)
		}
	}
}

// The services answer each example as its description says.
func TestHelpOnServices(t *testing.T) {
	all := services.New(services.Options{})
	for _, e := range serviceExamples {
		a := all[e.service].Answer("n0", []byte(e.body))
		var reply struct{ Code int }
		if err := json.Unmarshal(a.Reply, &reply); err != nil || a.Violation != "" {
			t.Errorf("%s: %s %v", e.body, a.Violation, err)
		}
		if said := strings.Contains(e.means, "error"); said != (reply.Code != 0) || said && !strings.Contains(e.means, fmt.Sprint("error ", reply.Code)) {
			t.Errorf("%q is answered with %s", e.means, a.Reply)
		}
		if strings.Contains(e.means, "lww-kv cannot") {
			if a := all["lww-kv"].Answer("n0", []byte(e.body)); !strings.Contains(string(a.Reply), `"code":20`) {
				t.Errorf("lww-kv can: %s", a.Reply)
			}
		}
	}
}

// The bench reads the pages' example messages as the messages of Raft that they are meant to be.
func TestCoursePagesShowReadableMessages(t *testing.T) {
	recognized := 0
	for _, name := range course.Names() {
		out := &bytes.Buffer{}
		if err := WriteHelp(out, name); err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(out.String()) {
			if !strings.HasPrefix(line, `  {"src"`) {
				continue
			}
			var m struct {
				Src, Dest string
				Body      json.RawMessage
			}
			if err := json.Unmarshal([]byte(line), &m); err != nil {
				t.Errorf("%s: %v in %s", name, err, line)
			}
			_, isRaft := raftmsg.Decode(m.Src, m.Dest, m.Body)
			want := strings.Contains(line, `"request_vote`) ||
				strings.Contains(line, `"append_entries`) ||
				strings.Contains(line, `"install_snapshot`)
			if isRaft != want {
				t.Errorf("%s: Decode returns %v for %s", name, isRaft, line)
			}
			if isRaft {
				recognized++
			}
		}
	}
	if recognized == 0 {
		t.Error("the pages show no message of Raft")
	}
}
