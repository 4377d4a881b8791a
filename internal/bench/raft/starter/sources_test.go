package starter

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/scripts/python"
)

// running is a starter's process, after its init as n0 of two nodes.
type running struct {
	t      *testing.T
	cmd    *exec.Cmd
	stdin  io.WriteCloser
	stdout *json.Decoder
}

// firstAssignment matches the line that a student replaces in the handler for the start.
var firstAssignment = regexp.MustCompile(`(?m)^.*TODO: see 'maelraft help raft-election'.*$`)

// build writes a starter, puts onStart into its handler for the start, and returns the program.
func build(t *testing.T, s Starter, onStart string) string {
	tool := map[string]string{"python": "python3", "go": "go", "javascript": "node"}[s.Language]
	if _, err := exec.LookPath(tool); err != nil {
		t.Skipf("%s is not installed", tool)
	}
	if s.Language == "python" { // a wrapper in PATH, such as pyenv's, starts slowly
		interpreters := filepath.Dir(python.Require(t))
		t.Setenv("PATH", interpreters+string(filepath.ListSeparator)+os.Getenv("PATH"))
	}
	dir := t.TempDir()
	if err := s.Write(dir); err != nil {
		t.Fatal(err)
	}
	if onStart != "" {
		source := firstAssignment.ReplaceAllLiteralString(readFile(t, dir, s.Source), onStart)
		if err := os.WriteFile(filepath.Join(dir, s.Source), []byte(source), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if build, _, builds := strings.Cut(s.Command(".", ""), " && "); builds {
		words := strings.Fields(build)
		cmd := exec.Command(words[0], words[1:]...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", build, err, out)
		}
	}
	return filepath.Join(dir, s.bin)
}

// start builds a starter and runs it on the wall clock.
func start(t *testing.T, s Starter, onStart string, args ...string) *running {
	bin := build(t, s, onStart)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, bin, args...)
	cmd.Stderr = os.Stderr
	stdin, inErr := cmd.StdinPipe()
	stdout, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	r := &running{t, cmd, stdin, json.NewDecoder(stdout)}
	r.send("n1", `{"type":"request_vote","msg_id":1,"term":1}`) // too early
	r.send("c1", `{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0","n1"]}`)
	r.expect("c1", `{"type":"init_ok","in_reply_to":1}`)
	return r
}

// send writes the messages at once, so that the node finds several lines in one read.
func (r *running) send(src string, bodies ...string) {
	r.t.Helper()
	var lines strings.Builder
	for _, body := range bodies {
		fmt.Fprintf(&lines, `{"src":%q,"dest":"n0","body":%s}`+"\n", src, body)
	}
	if _, err := io.WriteString(r.stdin, lines.String()); err != nil {
		r.t.Fatal(err)
	}
}

// expect checks the next message, apart from an error's text and the msg_id, which it returns.
func (r *running) expect(dest, body string) (msgID int) {
	r.t.Helper()
	var got struct {
		Src, Dest string
		Body      map[string]any
	}
	var want map[string]any
	if err := errors.Join(r.stdout.Decode(&got), json.Unmarshal([]byte(body), &want)); err != nil {
		r.t.Fatalf("want %s: %v", body, err)
	}
	id, _ := got.Body["msg_id"].(float64)
	delete(got.Body, "msg_id")
	delete(got.Body, "text")
	if got.Src != "n0" || got.Dest != dest || !reflect.DeepEqual(got.Body, want) {
		r.t.Fatalf("got %v, want %s for %s", got, body, dest)
	}
	return int(id)
}

// expectEnd closes stdin, and checks that the node exits without another message.
func (r *running) expectEnd() {
	r.t.Helper()
	if err := r.stdin.Close(); err != nil {
		r.t.Fatal(err)
	}
	var extra any
	if err := r.stdout.Decode(&extra); !errors.Is(err, io.EOF) {
		r.t.Errorf("got %v, %v, want the end of the output", extra, err)
	}
	if err := r.cmd.Wait(); err != nil {
		r.t.Error(err)
	}
}

func forEachStarter(t *testing.T, test func(*testing.T, Starter)) {
	for _, s := range starters {
		t.Run(s.Language, func(t *testing.T) {
			if s.Language == "go" || s.Language == "javascript" {
				short.Skip(t, "the compiler or the runtime starts slowly")
			}
			test(t, s)
		})
	}
}

func TestUnchangedStarterRefusesClients(t *testing.T) {
	forEachStarter(t, func(t *testing.T, s Starter) {
		r := start(t, s, "")
		long := strings.Repeat("x", 200_000) // more than one read returns
		r.send("n1", `{"type":"request_vote","msg_id":2,"term":1}`,
			`{"type":"append_entries","msg_id":3,"term":1,"entries":[]}`,
			`{"type":"install_snapshot","msg_id":4,"term":1,"data":{"0":3}}`,
			`{"type":"gossip"}`, `{"type":"error","in_reply_to":4,"code":10}`)
		r.send("c1", `{"type":"read","msg_id":0,"key":0}`,
			`{"type":"write","msg_id":1,"key":0,"value":"`+long+`"}`,
			`{"type":"cas","msg_id":2,"key":0,"from":1,"to":2}`, `{"type":"txn","msg_id":3}`)
		for id, code := range []int{11, 11, 11, 10} {
			r.expect("c1", fmt.Sprintf(`{"type":"error","in_reply_to":%d,"code":%d}`, id, code))
		}
		r.expectEnd()
	})
}

// probes set timers out of order, one of which cancels another that is due at the same time. The
// last sends two requests, whose callbacks pass the replies on. A timer for an hour stays pending.
var probes = map[string]string{
	"python": `
        n = self.node
        n.after(3600000, lambda: n.send("c1", {"type": "late"}))
        def ask() -> None:
            for dest in ("c1", "c2"):
                n.rpc(n.peers[0], {"type": "ask"}, lambda m, dest=dest: n.send(dest, m.body))
        n.after(30, ask)
        n.after(10, lambda: n.send("c1", {"type": "first", "dir": n.data_dir}))
        n.after(20, lambda: doomed.cancel())
        doomed = n.after(20, lambda: n.send("c1", {"type": "canceled"}))
        n.after(10, lambda: n.send("c1", {"type": "second"}))`,
	"go": `
	n, ms := r.node, time.Millisecond
	n.After(time.Hour, func() { n.Send("c1", "late", nil) })
	n.After(30*ms, func() {
		for _, dest := range []string{"c1", "c2"} {
			n.RPC(n.Peers[0], "ask", nil, func(m Message) { n.Send(dest, m.Type, m.Body) })
		}
	})
	n.After(10*ms, func() { n.Send("c1", "first", map[string]any{"dir": n.DataDir}) })
	var doomed *Timer
	n.After(20*ms, func() { doomed.Cancel() })
	doomed = n.After(20*ms, func() { n.Send("c1", "canceled", nil) })
	n.After(10*ms, func() { n.Send("c1", "second", nil) })`,
	"javascript": `
    const n = this.node;
    n.after(3600000, () => n.send('c1', { type: 'late' }));
    n.after(30, () => {
      for (const dest of ['c1', 'c2']) {
        n.rpc(n.peers[0], { type: 'ask' }, (m) => n.send(dest, m.body));
      }
    });
    n.after(10, () => n.send('c1', { type: 'first', dir: n.dataDir }));
    n.after(20, () => doomed.cancel());
    const doomed = n.after(20, () => n.send('c1', { type: 'canceled' }));
    n.after(10, () => n.send('c1', { type: 'second' }));`,
}

func TestTimersAndCallbacks(t *testing.T) {
	forEachStarter(t, func(t *testing.T, s Starter) {
		r := start(t, s, probes[s.Language], "--data-dir", "state")
		r.expect("c1", `{"type":"first","dir":"state"}`)
		r.expect("c1", `{"type":"second"}`)
		answer := func(msgID, value int) string {
			return fmt.Sprintf(`{"type":"answer","in_reply_to":%d,"value":%d}`, msgID, value)
		}
		first, second := r.expect("n1", `{"type":"ask"}`), r.expect("n1", `{"type":"ask"}`)
		r.send("n1", answer(second, 2), answer(second, 3), answer(first, 1))
		r.expect("c2", `{"type":"answer","value":2}`)
		r.expect("c1", `{"type":"answer","value":1}`)
		r.expectEnd()
	})
}
