package minimal

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	maelstrom "github.com/jepsen-io/maelstrom/demo/go"
)

func TestMain(m *testing.M) {
	log.SetOutput(io.Discard) // the official client logs every message
	os.Exit(m.Run())
}

// harness runs node n1 in virtual time. The test plays its clients and its peers.
type harness struct {
	*testing.T
	node   *node
	stdin  io.WriteCloser
	exited chan error

	mu     sync.Mutex
	stdout bytes.Buffer
}

type body = map[string]any

func launch(t *testing.T, dataDir string) *harness {
	return launchWith(t, Command{DataDir: dataDir})
}

func launchWith(t *testing.T, flags Command) *harness {
	h := &harness{T: t, exited: make(chan error, 1)}
	client := maelstrom.NewNode()
	client.Stdin, h.stdin = io.Pipe()
	client.Stdout = h
	h.node = newNode(client, flags, 1)
	go func() { h.exited <- h.node.run() }()
	t.Cleanup(h.close)
	return h
}

const initThree = `{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2","n3"]}`

// follower returns a node of a cluster of three, just after init.
func follower(t *testing.T, dataDir string) *harness {
	h := launch(t, dataDir)
	h.call("c0", initThree, `{"type":"init_ok"}`)
	return h
}

// leader returns the leader of term 1 in a cluster of three. No follower has its no-op yet.
func leader(t *testing.T, dataDir string) *harness {
	h := follower(t, dataDir)
	h.wait(2 * electionTimeout)
	request := h.expect("n2", `{"type":"request_vote","term":1,"candidate_id":"n1"}`)
	h.answer("n2", request, `"type":"request_vote_res","term":1,"vote_granted":true`)
	h.expect("n2", `{"type":"append_entries","term":1,"leader_id":"n1","entries":[{"term":1}]}`)
	return h
}

// single returns the leader of a cluster of one.
func single(t *testing.T, dataDir string) *harness {
	h := launch(t, dataDir)
	h.call("c0", `{"type":"init","node_id":"n1","node_ids":["n1"]}`, `{"type":"init_ok"}`)
	h.wait(2*electionTimeout + 2*tickInterval)
	return h
}

func (h *harness) Write(p []byte) (int, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.stdout.Write(p)
}

// close ends stdin, and lets the pending requests time out.
func (h *harness) close() {
	_ = h.stdin.Close()
	h.wait(requestTimeout)
}

func (h *harness) wait(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// deliver forgets the output so far, and has the node handle a message.
func (h *harness) deliver(src, text string) {
	h.mu.Lock()
	h.stdout.Reset()
	h.mu.Unlock()
	fmt.Fprintf(h.stdin, `{"src":%q,"dest":"n1","body":%s}`+"\n", src, text)
	synctest.Wait()
}

func (h *harness) answer(src string, request body, fields string) {
	h.deliver(src, fmt.Sprintf(`{"in_reply_to":%v,%s}`, request["msg_id"], fields))
}

func (h *harness) call(src, request, want string) {
	h.Helper()
	h.deliver(src, request)
	h.expect(src, want)
}

// sent returns the messages to dest since the last delivery.
func (h *harness) sent(dest string) (bodies []body) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for line := range bytes.Lines(h.stdout.Bytes()) {
		var m struct {
			Src, Dest string
			Body      body
		}
		if err := json.Unmarshal(line, &m); err != nil || m.Src != "n1" {
			h.Fatalf("not a message from n1: %s", line)
		}
		if m.Dest == dest {
			bodies = append(bodies, m.Body)
		}
	}
	return bodies
}

// expect returns the last message to dest, which must have the fields of want.
func (h *harness) expect(dest, want string) body {
	h.Helper()
	var fields body
	if err := json.Unmarshal([]byte(want), &fields); err != nil {
		h.Fatal(err)
	}
	sent := h.sent(dest)
	if len(sent) == 0 {
		h.Fatalf("%s got nothing, want %s", dest, want)
	}
	got := sent[len(sent)-1]
	for name, value := range fields {
		if !reflect.DeepEqual(got[name], value) {
			h.Fatalf("%s got %.300v, want %s", dest, got, want)
		}
	}
	return got
}

func (h *harness) expectNothing(dest string) {
	h.Helper()
	if sent := h.sent(dest); len(sent) > 0 {
		h.Fatalf("%s got %v, want nothing", dest, sent)
	}
}

// appendEntries returns a request that starts at index 1.
func appendEntries(term, commit int, entries ...string) string {
	return fmt.Sprintf(
		`{"type":"append_entries","msg_id":1,"term":%d,"leader_commit":%d,"entries":[%s]}`,
		term, commit, strings.Join(entries, ","))
}

const (
	write = `{"type":"write","msg_id":7,"key":"x","value":1}`
	read  = `{"type":"read","msg_id":8,"key":"x"}`
)

func TestRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := single(t, "")
		tooLong := strings.Repeat("<", 11<<10) // each < takes six bytes on the way to a follower
		for _, step := range [][2]string{
			{read, `{"type":"error","code":20,"in_reply_to":8}`},
			{write, `{"type":"write_ok","in_reply_to":7}`},
			{`{"type":"cas","key":"x","from":2,"to":3}`, `{"code":22}`},
			{`{"type":"cas","key":"x","from":1,"to":[0.5,"<"]}`, `{"type":"cas_ok"}`},
			{`{"type":"read","key":"x","op":"delete"}`, `{"type":"read_ok"}`},
			{`{"type":"write","key":"x"}`, `{"code":12}`},
			{`{"type":"cas","key":"x","create_if_not_exists":1}`, `{"code":12}`},
			{`{"type":"write","key":"x","value":2,"create_if_not_exists":1}`, `{"code":12}`},
			{`{"type":"write","key":"x","value":9007199254740993}`, `{"code":12}`},
			{`{"type":"write","key":"x","value":1e400}`, `{"code":12}`},
			{`{"type":"write","key":"x","value":"` + tooLong + `"}`, `{"code":12}`},
			{read, `{"type":"read_ok","value":[0.5,"<"]}`},
		} {
			h.call("c1", step[0], step[1])
		}
	})
}

func TestReplyToAWriteHasNoValue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := single(t, "")
		h.deliver("c1", write)
		if value, has := h.expect("c1", `{"type":"write_ok"}`)["value"]; has {
			t.Errorf("the reply has the value %v", value)
		}
	})
}

func TestCandidateRefusesRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := follower(t, "")
		h.wait(2 * electionTimeout)
		h.expect("n2", `{"type":"request_vote"}`)
		h.call("c1", write, `{"type":"error","code":11}`)
	})
}

// The decoder fills the other fields of an operation in which one has the wrong type.
func TestMalformedEntryIsNotExecuted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := single(t, "")
		h.deliver("n1", `{"type":"forward","op":{"id":"a","op":"write","key":"x","value":1}}`)
		h.deliver("n1", `{"type":"forward","op":{"id":"b","op":"write","key":"x","value":2,`+
			`"create_if_not_exists":1}}`)
		h.call("c1", read, `{"type":"read_ok","value":1}`)
	})
}

func TestWriteWaitsForMajority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := leader(t, "")
		h.deliver("c1", write)
		h.expectNothing("c1")
		request := h.expect("n3", `{"type":"append_entries","prev_log_index":1,"prev_log_term":1}`)
		h.answer("n3", request,
			`"type":"append_entries_res","term":1,"success":true,"match_index":2`)
		h.expect("c1", `{"type":"write_ok","in_reply_to":7}`)
	})
}

func TestIsolatedLeaderServesNothing(t *testing.T) {
	for _, request := range []string{write, read} {
		synctest.Test(t, func(t *testing.T) {
			h := leader(t, "")
			h.deliver("c1", request)
			h.wait(requestTimeout)
			h.expect("c1", `{"type":"error","code":13}`)
		})
	}
}

// Another node may still have the overwritten entry, and commit it later.
func TestOverwrittenWriteIsIndefinite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := leader(t, "")
		h.deliver("c1", write)
		other := `{"term":2,"op":{"id":"other","op":"write","key":"x","value":2}}`
		h.call("n2", appendEntries(2, 2, `{"term":2}`, other), `{"success":true}`)
		h.expectNothing("c1")
		h.wait(requestTimeout)
		h.expect("c1", `{"type":"error","code":13}`)
	})
}

func TestFollowerForwards(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := follower(t, "")
		h.call("c1", write, `{"type":"error","code":11}`)
		h.call("n2", appendEntries(1, 0), `{"type":"append_entries_res","success":true}`)
		forward := func(client, request string) string {
			h.deliver(client, request)
			op := h.expect("n2", `{"type":"forward"}`)["op"]
			text, _ := json.Marshal(body{"term": 1, "op": op})
			return string(text)
		}
		first := forward("c1", write)
		h.deliver("n2", appendEntries(1, 0, first))
		h.expectNothing("c1")
		h.deliver("n2", appendEntries(1, 1, first))
		h.expect("c1", `{"type":"write_ok","in_reply_to":7}`)

		// The leader appends a duplicate of the first forward, which must not undo the second.
		second := forward("c2", `{"type":"write","key":"x","value":2}`)
		third := forward("c1", read)
		h.deliver("n2", appendEntries(1, 4, first, second, first, third))
		h.expect("c1", `{"type":"read_ok","value":2}`)
	})
}

func TestLeaderAppendsForward(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := leader(t, "")
		h.deliver("n2", `{"type":"forward","op":{"id":"a"}}`)
		h.expect("n3", `{"entries":[{"term":1,"op":{"id":"a"}}]}`)
	})
}

// The official client ends a node that gets a line of more than 64 KiB.
func TestCatchUpFitsInLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := leader(t, "")
		for range 20 {
			h.deliver("c1", `{"type":"write","key":1,"value":"`+strings.Repeat("<", 1000)+`"}`)
		}
		request := h.expect("n3", `{"type":"append_entries"}`)
		h.answer("n3", request, `"type":"append_entries_res","term":1,"prev_log_index":20`)
		text, _ := json.Marshal(h.expect("n3", `{"type":"append_entries","prev_log_index":0}`))
		if len(text) < 32<<10 || len(text) > 60<<10 {
			t.Errorf("the request has %d bytes, want 32 to 60 KiB", len(text))
		}
	})
}

func TestStaleTerms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := follower(t, "")
		h.wait(2 * electionTimeout)
		request := h.expect("n3", `{"type":"request_vote"}`)
		h.call("n2", appendEntries(5, 0), `{"success":true}`)
		h.answer("n3", request, `"type":"request_vote_res","term":1,"vote_granted":true`)
		h.expectNothing("n3")
		h.call("n3", appendEntries(4, 0), `{"type":"append_entries_res","term":5,"success":false}`)
		h.call("n3", `{"type":"request_vote","msg_id":3,"term":4}`,
			`{"type":"request_vote_res","in_reply_to":3,"term":5,"vote_granted":false}`)
	})
}

func TestUnexpectedMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := launch(t, "")
		for _, early := range []string{
			write, `{"type":"write","key":1e400}`,
			appendEntries(9, 0), `{"type":"request_vote","term":"9"}`,
		} {
			h.deliver("n2", early)
			h.expectNothing("n2")
		}
		h.call("c0", initThree, `{"type":"init_ok"}`)
		h.call("c0", initThree, `{"code":12}`)
		h.call("c1", appendEntries(9, 0), `{"code":12}`)
		h.call("n2", `{"type":"request_vote","term":"9"}`, `{"code":12}`)
		h.call("n2", appendEntries(1, 0), `{"term":1,"success":true}`)
	})
}

func TestRestartKeepsTermVoteAndLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const vote = `{"type":"request_vote","term":3,"last_log_index":9,"last_log_term":2}`
		dir := t.TempDir()
		h := follower(t, dir)
		const first, second = `{"term":1}`, `{"term":2}`
		h.call("n2", appendEntries(1, 0, first, first, first), `{"success":true}`)
		h.call("n3", appendEntries(2, 0, first, second), `{"success":true}`)
		h.call("n2", vote, `{"vote_granted":true}`)
		h.close()

		h = follower(t, dir)
		h.call("n3", vote, `{"term":3,"vote_granted":false}`)
		h.wait(2*electionTimeout + tickInterval)
		h.expect("n2", `{"type":"request_vote","last_log_index":2,"last_log_term":2}`)
	})
}

func TestRestartDropsIncompleteRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := journal(t, `{"Term":1}`+"\n"+`{"Term":2,"Ent`)
		h := single(t, dir)
		h.call("c1", write, `{"type":"write_ok"}`)
		h.close()

		h = single(t, dir)
		h.expectNothing("c1")
		h.call("c1", read, `{"value":1}`)
	})
}

func TestDamagedJournalStopsNode(t *testing.T) {
	for _, line := range []string{`{`, `{"Entries":[{"Index":2}]}`, `{"Entries":[{"Index":0}]}`} {
		text := line + "\n{}\n"
		synctest.Test(t, func(t *testing.T) {
			dir := journal(t, text)
			h := launch(t, dir)
			h.call("c0", initThree, `{"type":"error"}`)
			if err := <-h.exited; err == nil || !strings.Contains(err.Error(), "is damaged") {
				t.Errorf("journal %q: got %v", text, err)
			}
			if kept, _ := os.ReadFile(filepath.Join(dir, "n1.jsonl")); string(kept) != text {
				t.Errorf("journal %q became %q", text, kept)
			}
		})
	}
}

func TestNothingIsAcknowledgedUnlessSaved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := follower(t, t.TempDir())
		_ = h.node.journal.Close()
		for range 2 { // the retry finds the entry in memory, and would need no write
			h.deliver("n2", appendEntries(1, 0, `{"term":1}`))
			h.expectNothing("n2")
		}
		if err := <-h.exited; err == nil || !strings.Contains(err.Error(), "cannot save") {
			t.Errorf("got %v", err)
		}
	})
}

// As on a full disk, the write fails, although a sync would succeed.
func TestFailedWriteIsNotAcknowledged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := follower(t, t.TempDir())
		readOnly, err := os.Open(h.node.journal.Name())
		if err != nil {
			t.Fatal(err)
		}
		_ = h.node.journal.Close()
		h.node.journal = readOnly
		h.deliver("n2", appendEntries(1, 0, `{"term":1}`))
		h.expectNothing("n2")
	})
}

func TestUnusableDataDirectoryStopsNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := filepath.Join(journal(t, ""), "n1.jsonl")
		h := launch(t, file)
		h.call("c0", initThree, `{"type":"error"}`)
		if err := <-h.exited; err == nil || !strings.Contains(err.Error(), file) {
			t.Errorf("got %v, want an error that names %s", err, file)
		}
	})
}

// journal returns a data directory in which the journal of n1 has the given text.
func journal(t *testing.T, text string) string {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "n1.jsonl"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

// Whatever load accepts must be a log without gaps, and must load again as the same state.
func FuzzLoad(f *testing.F) {
	f.Add(`{"Term":1,"VotedFor":"n2","Entries":[{"Index":1,"Term":1},{"Index":2,"Term":1}]}` +
		"\n" + `{"Term":2,"Entries":[{"Index":2,"Term":2,"Command":"e30="}]}` + "\n" + `{"Te`)
	f.Fuzz(func(t *testing.T, text string) {
		n := newNode(maelstrom.NewNode(), Command{DataDir: journal(t, text)}, 1)
		n.client.Init("n1", nil)
		first, err := n.load(false)
		n.stop(nil)
		if err != nil {
			return
		}
		for i, e := range first.Entries {
			if int(e.Index) != i+1 {
				t.Fatalf("entry %d has index %d", i+1, e.Index)
			}
		}
		second, err := n.load(false)
		n.stop(nil)
		if err != nil || !reflect.DeepEqual(first, second) {
			t.Fatalf("loaded %v, and then %v, %v", first, second, err)
		}
	})
}

func TestSlowNodeTimesOutLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := launchWith(t, Command{Slow: true})
		h.call("c0", initThree, `{"type":"init_ok"}`)
		h.wait(time.Second)
		if early := h.sent("n2"); len(early) > 0 {
			t.Errorf("sent %v within the shortest timeout", early)
		}
		h.wait(time.Second + 2*tickInterval)
		h.expect("n2", `{"type":"request_vote","term":1}`)
	})
}

func TestOneEntrySendsAnOldEntryWithoutTheNoOp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := launchWith(t, Command{OneEntry: true})
		h.call("c0", initThree, `{"type":"init_ok"}`)
		h.deliver("n3", `{"type":"append_entries","msg_id":1,"term":1,"entries":[{"term":1}]}`)
		h.wait(2 * electionTimeout)
		request := h.expect("n2", `{"type":"request_vote","term":2}`)
		h.answer("n2", request, `"type":"request_vote_res","term":2,"vote_granted":true`)
		request = h.expect("n2", `{"prev_log_index":1,"entries":[{"term":2}]}`)
		h.answer("n2", request, `"type":"append_entries_res","term":2,"prev_log_index":1`)
		request = h.expect("n2", `{"prev_log_index":0,"entries":[{"term":1}]}`)
		h.answer("n2", request,
			`"type":"append_entries_res","term":2,"success":true,"match_index":1`)
		h.expect("n2", `{"prev_log_index":1,"entries":[{"term":2}],"leader_commit":0}`)
		h.wait(electionTimeout)
		h.expect("n2", `{"type":"append_entries","entries":[]}`)
	})
}

func TestRestartWithoutADirectoryIsRefused(t *testing.T) {
	for _, c := range []struct {
		envelope          string
		hasDir, isRefused bool
	}{
		{envelope: `"id":6,"src":"c3"`, isRefused: true},
		{envelope: `"id":6,"src":"c3"`, hasDir: true},
		{envelope: `"id":5,"src":"c3"`},
		{envelope: `"id":6,"src":"c2"`},
		{envelope: `"src":"c3"`},
	} {
		synctest.Test(t, func(t *testing.T) {
			var dir string
			if c.hasDir {
				dir = t.TempDir()
			}
			h := launch(t, dir)
			fmt.Fprintf(h.stdin, `{%s,"dest":"n1","body":%s}`+"\n", c.envelope, initThree)
			h.close()
			err := <-h.exited
			namesFlag := err != nil && strings.Contains(err.Error(), "--data-dir")
			if namesFlag != c.isRefused {
				t.Errorf("%+v: got %v", c, err)
			}
		})
	}
}

func TestNewTestRefusesAnEarlierJournal(t *testing.T) {
	for envelope, isRefused := range map[string]bool{
		`"id":0,"src":"c0"`: true, `"id":6,"src":"c3"`: false, `"src":"c0"`: false,
	} {
		synctest.Test(t, func(t *testing.T) {
			dir := journal(t, `{"Term":1}`+"\n")
			h := launch(t, dir)
			fmt.Fprintf(h.stdin, `{%s,"dest":"n1","body":%s}`+"\n", envelope, initThree)
			h.close()
			if err := <-h.exited; strings.Contains(fmt.Sprint(err), dir) != isRefused {
				t.Errorf("%s: got %v", envelope, err)
			}
		})
	}
}
