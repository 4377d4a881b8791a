package page

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/result"
	"maelraft/internal/testkit/short"
)

var playerPages = flag.String("player-pages", "", "write the pages for scripts/tools/player here")

const ms = time.Millisecond

// journal builds the text of messages.jsonl.
type journal struct {
	strings.Builder
	lines int
}

// send adds a message that is received after 10 ms, and returns its id.
func (j *journal) send(at time.Duration, src, dest, kind, format string, args ...any) int {
	quoted, _ := json.Marshal(kind) // a string always marshals
	fmt.Fprintf(j, `{"id":%d,"src":%q,"dest":%q,"type":%s,"sent_ns":%d,"received_ns":%d,`+
		`"body":{"type":%s,%s}}`+"\n",
		j.lines, src, dest, quoted, at, at+10*ms, quoted, fmt.Sprintf(format, args...))
	j.lines++
	return j.lines - 1
}

// validStory returns a run of one second without faults or anomalies.
func validStory(nodes int, j *journal) result.Story {
	s := fakeStory(20)
	s.Nodes, s.Phases, s.Samples = protocol.Names(nodes), []faults.Phase{{}}, nil
	for i, o := range s.Ops {
		o.Node = s.Nodes[i%nodes]
	}
	s.Result = result.Result{Verdict: checker.Valid, Figures: s.Result.Figures}
	s.Messages = strings.NewReader(j.String())
	return s
}

// raftStory returns a run in the tutorial's dialect. n0 leads term 1 and then term 2, in which it
// replaces an entry of n1. n2 is cut off and also leads term 2. Then n1 is killed and restarts.
func raftStory() result.Story {
	j := &journal{}
	appendEntries := func(at time.Duration, src, dest string, term, prev int, entries string) int {
		return j.send(at*ms, src, dest, "append_entries", `"msg_id":%d,"term":%d,"prev_log_index":%d,`+
			`"prev_log_term":%[3]d,"leader_commit":%[3]d,"entries":[%s]`, j.lines, term, prev, entries)
	}
	reply := func(at time.Duration, src, dest string, term, request int, success bool) {
		j.send(at*ms, src, dest, "append_entries_res", `"in_reply_to":%d,"term":%d,"success":%t`,
			request, term, success)
	}
	j.send(-10*ms, "c0", "n0", "init", `"msg_id":1`)
	j.send(100*ms, "n0", "n1", "request_vote", `"term":1,"last_log_index":0,"last_log_term":0`)
	j.send(111*ms, "n1", "n0", "request_vote_res", `"term":1,"vote_granted":true`)
	const a, b = `{"term":1,"op":"a"}`, `{"term":1,"op":"b"}`
	reply(211, "n1", "n0", 1, appendEntries(200, "n0", "n1", 1, 0, a+","+b), true)
	reply(231, "n2", "n0", 1, appendEntries(220, "n0", "n2", 1, 0, a), true)
	first := appendEntries(400, "n0", "n1", 2, 1, `{"term":2,"op":"c"}`)
	reply(411, "n1", "n0", 2, first, true)
	second := appendEntries(500, "n2", "n1", 2, 1, `{"term":2,"op":"d"}`)
	reply(600, "n1", "n2", 2, second, false)
	j.send(800*ms, "c1", "n1", "init", `"msg_id":1`)
	s := validStory(3, j)
	s.Phases = []faults.Phase{
		{},
		cutPhase(300*ms, "partition", network.Split(s.Nodes[:2], s.Nodes[2:]), s.Nodes),
		phaseOf(700*ms, onNodes(1, "kill", "n1")),
		{At: 800 * ms, Ends: true},
	}
	s.Result.Raft = &result.Raft{Findings: []result.RaftFinding{{
		Rule: "one-leader-per-term", Section: "§5.2", Text: "n0 and n2 both lead term 2.",
		At: 500 * ms, Nodes: []string{"n2", "n0"}, Messages: []int{first, second},
		Proof: []string{"n0 sends entries", "n2 sends entries"},
	}}}
	s.Result.Scenarios = []result.Scenario{
		{
			Name: "election", Reached: true, To: 250 * ms, Steps: []result.ScenarioStep{
				{At: 200 * ms, Text: "n0 wins."},
			},
		},
	}
	return s
}

// failoverStory returns a valid run. n0 leads and commits a write and two cas, of which one fails.
// Then a fault cuts it off, and n1 takes over. n2 lags behind, and rejects n1's first request.
func failoverStory() result.Story {
	j := &journal{}
	// exchange adds an AppendEntries request, and its reply 11 ms later.
	exchange := func(at time.Duration, src, dest string, term, prev, commit int, ops string,
		ok bool,
	) {
		id := j.send(at*ms, src, dest, "append_entries", `"msg_id":%d,"term":%d,`+
			`"prev_log_index":%d,"prev_log_term":%d,"leader_commit":%d,"entries":[%s]`,
			j.lines, term, prev, min(prev, 1), commit, ops)
		j.send((at+11)*ms, dest, src, "append_entries_res",
			`"in_reply_to":%d,"term":%d,"success":%t`, id, term, ok)
	}
	const (
		write = `{"term":1,"op":{"type":"write","key":"x","value":1}}`
		cas   = `{"term":1,"op":{"type":"cas","key":"x","from":1,"to":2}},` +
			`{"term":1,"op":{"type":"cas","key":"x","from":1,"to":3}}`
	)
	j.send(-10*ms, "c0", "n0", "init", `"msg_id":1`)
	j.send(100*ms, "n0", "n1", "request_vote", `"term":1,"last_log_index":0,"last_log_term":0`)
	j.send(111*ms, "n1", "n0", "request_vote_res", `"term":1,"vote_granted":true`)
	exchange(130, "n0", "n1", 1, 0, 0, write+","+cas, true)
	exchange(160, "n0", "n2", 1, 0, 3, write, true)
	exchange(190, "n0", "n1", 1, 3, 3, "", true)
	j.send(600*ms, "n1", "n2", "request_vote", `"term":2,"last_log_index":3,"last_log_term":1`)
	j.send(611*ms, "n2", "n1", "request_vote_res", `"term":2,"vote_granted":true`)
	exchange(630, "n1", "n2", 2, 3, 3, "", false)
	exchange(660, "n1", "n2", 2, 1, 3, cas, true)
	exchange(700, "n1", "n2", 2, 3, 4, `{"term":2,"op":{"type":"rename","key":"x"}}`, true)
	s := validStory(3, j)
	cut := network.Split(s.Nodes[:1], s.Nodes[1:])
	s.Phases = append(s.Phases, cutPhase(250*ms, "partition", cut, s.Nodes))
	return s
}

func lessonStory() result.Story {
	s := raftStory()
	s.Result.Scenarios[0].Cuts = []result.ScenarioCut{
		{Src: "n2", Dest: "n0", From: 100 * ms, To: 200 * ms},
	}
	s.Lesson = "An election"
	s.Captions = []result.Caption{
		{At: 100 * ms, Text: "n0 campaigns.", Code: "core.campaign"},
		{At: 200 * ms, Text: "n0 leads."},
	}
	return s
}

// hostileStory has markup in every text, and absurd indexes.
func hostileStory() result.Story {
	j := &journal{}
	text := `"` + strings.ReplaceAll(hostile, `"`, `\"`) + `"`
	j.send(0, "n0", "n1", hostile, `"text":%s`, text)
	j.send(20*ms, "n0", "c1", "status_ok", `"role":%s,"voted_for":%[1]s,"last":1e18`, text)
	j.send(40*ms, "n1", "n0", "relay", `"from":%s,"to":%[1]s,"body":{"type":"request_vote","term":1}`,
		text)
	j.send(60*ms, "n1", "n0", "request_vote", `"term":-5,"last_log_index":-9e15`)
	id := j.send(80*ms, "n2", "n1", "append_entries",
		`"term":1,"prev_log_index":9e15,"entries":[{"op":%s}]`, text)
	j.send(100*ms, "n1", "n2", "append_entries_res", `"term":1,"success":true,"match_index":9e15`)
	s := validStory(3, j)
	s.Phases = append(s.Phases, phaseOf(10*ms, onNodes(1, hostile, hostile)))
	s.Captions = []result.Caption{{At: 30 * ms, Text: hostile, Code: hostile}}
	s.Result.Violations = []*protocol.Violation{{Node: "n0", Why: hostile, At: 90 * ms}}
	s.Result.Scenarios = []result.Scenario{
		{Name: hostile, Reached: true, Steps: []result.ScenarioStep{{Text: hostile}}},
	}
	s.Result.Raft = &result.Raft{Findings: []result.RaftFinding{
		{Text: hostile, At: 80 * ms, Messages: []int{99, id}, Proof: []string{hostile}},
	}}
	return s
}

// broadcastStory has 25 nodes that gossip across a partition, and an anomaly.
func broadcastStory() result.Story {
	j, nodes := &journal{}, protocol.Names(25)
	for i := range 1000 {
		j.send(time.Duration(i)*ms, nodes[i%25], nodes[(i*7+1)%25], "gossip", `"message":%d`, i)
	}
	s := validStory(25, j)
	split := network.Split(nodes[:10], nodes[10:])
	s.Phases = append(s.Phases, cutPhase(100*ms, "partition", split, nodes))
	s.Ops[9].Node = "n0"
	s.Result.Checked.Strict.Report("lost", s.Ops[9:10], "it is gone")
	return s
}

// longJournal has n messages in Maelraft's dialect, 0.5 ms apart: n0 replicates to four followers.
func longJournal(n int) *journal {
	const stamp = `"stamp":{"SentAt":%d,"Echo":%[1]d,"RoundTrip":{"Mean":14609659,"Deviation":7340}}`
	j, nodes := &journal{}, protocol.Names(5)
	for i := 0; i < n; i += 2 {
		at, follower, prev := time.Duration(i)*ms/2, nodes[1+i/2%4], i/8
		j.send(at, "n0", follower, "append_entries", `"term":1,"message":{"PrevIndex":%d,"PrevTerm":1,`+
			`"Entries":[{"Index":%d,"Term":1,"By":"n0","Seq":4294967298,"Command":{"client":"c25",`+
			`"id":%[2]d,"op":"cas","key":0,"from":2,"to":3}}],"Commit":%[1]d},%[3]s`,
			prev, prev+1, fmt.Sprintf(stamp, at))
		j.send(at+11*ms, follower, "n0", "append_entries_ok",
			`"term":1,"message":{"Success":true,"PrevIndex":%d,"Match":%d,"MatchTerm":0},%s`,
			prev, prev+1, fmt.Sprintf(stamp, at))
	}
	return j
}

// longStory has more messages than the player holds, a finding near the end, and an earlier one in
// the part that the player lacks.
func longStory() result.Story {
	s := validStory(5, longJournal(160_000))
	s.Result.Raft = &result.Raft{
		Findings: []result.RaftFinding{{At: 78 * time.Second, Messages: []int{156_000}}},
	}
	s.Result.Violations = []*protocol.Violation{{Node: "n0", Why: "too early", At: ms, Mild: true}}
	return s
}

// TestPlayerPages checks the pages that the browser tests of scripts/tools/player open, and writes
// them if -player-pages names a directory.
func TestPlayerPages(t *testing.T) {
	t.Parallel()
	stories := map[string]result.Story{
		"raft": raftStory(), "lesson": lessonStory(), "hostile": hostileStory(),
		"broadcast": broadcastStory(), "failover": failoverStory(), "counter": counterStory(),
		"broken-raft": brokenRaftStory(), "replay": replayStory(),
		"failed-stage": failedStageStory(),
		"crowded-6":    crowdedStory(6), "crowded-25": crowdedStory(25),
		"crowded-replay": crowdedReplay(), "snapshots": snapshotStory(),
		"overlap": overlapStory(), "many-faults": manyFaultsStory(45), "events": eventsStory(),
	}
	if *playerPages != "" {
		stories["long"] = longStory()
		if err := os.MkdirAll(*playerPages, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for name, s := range stories {
		text := pageText(t, s)
		checkPage(t, text)
		if *playerPages == "" {
			continue
		}
		path := filepath.Join(*playerPages, name+".html")
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func TestPlayerOpensAtTheFirstAnomaly(t *testing.T) {
	t.Parallel()
	withoutFinding := raftStory()
	withoutFinding.Result.Raft = nil
	lost, impossible := validStory(3, &journal{}), validStory(3, &journal{})
	lost.Result.Checked.Strict.Add(checker.Anomaly{Ops: lost.Ops[1:2]})
	impossible.Result.Checked.Strict.Add(checker.Anomaly{Ops: lost.Ops[1:3], Page: "<html>"})
	for want, s := range map[string]result.Story{
		"anomaly at 500": raftStory(),
		"anomaly at 80":  hostileStory(),   // the finding precedes the violation
		"anomaly at 460": broadcastStory(), // when the operation completed
		"anomaly at 52":  lost,
		"anomaly at 103": impossible,
		"caption at 100": lessonStory(),
		"step at 200":    withoutFinding,
		"fault at 250":   failoverStory(),
		"nowhere":        validStory(3, &journal{}),
	} {
		got := "nowhere"
		if all, i := listEvents(s, nil, nil); i >= 0 {
			got = fmt.Sprintf("%s at %v", all[i].Kind, all[i].At)
		}
		if got != want {
			t.Errorf("the player opens %s, want %s", got, want)
		}
	}
}

func TestPageOfFailedStage(t *testing.T) {
	s := validStory(3, &journal{})
	s.Challenge = "raft-election"
	s.Result.Scenarios = []result.Scenario{{
		Name: "election", Why: "no leader", From: 10 * ms, To: 90 * ms,
		Steps: []result.ScenarioStep{{At: 20 * ms}},
	}}
	for drop, want := range map[time.Duration]float64{15 * ms: 90, 50 * ms: 50, 95 * ms: 90} {
		b := newPlayerBuilder(s)
		b.add(network.JournalRecord{Src: "n0", Dest: "n1", End: drop, Fate: 1})
		if d, _ := b.finish(s, nil); d.Marks[d.Opening].At != want {
			t.Errorf("last drop at %v: the player opens at %+v, want %v", drop, d.Marks[d.Opening], want)
		}
	}
	var page strings.Builder
	err := fillPage(&page, s)
	for _, want := range []string{"Challenge raft-election", "election: not reached: no leader"} {
		if err != nil || !strings.Contains(page.String(), want) {
			t.Errorf("the page lacks %q (%v)", want, err)
		}
	}
}

// Maelstrom does not check Raft's rules, so a verdict that includes them is not Maelstrom's.
func TestPageSaysWhoseRulesCount(t *testing.T) {
	for _, counts := range []bool{false, true} {
		s := raftStory()
		s.Result.Raft.Counts, s.Result.Official = counts, checker.Valid
		var page strings.Builder
		err := fillPage(&page, s)
		if err != nil || strings.Contains(page.String(), "<dt>as Maelstrom judges") == counts {
			t.Errorf("Raft's rules count: %v; the label does not match (%v)", counts, err)
		}
	}
}

// A recording that is full keeps consecutive messages, and the opening time is among them.
func TestRecordingKeepsTheOpening(t *testing.T) {
	t.Parallel()
	const n, limit = 40_000, 3 * chunkBytes
	for _, opening := range []time.Duration{0, 20 * time.Second, (n - 1) * ms} {
		r := newRecording(nil, opening, limit)
		for i := range n {
			r.add(network.JournalRecord{ID: i, Sent: time.Duration(i) * ms, End: time.Duration(i) * ms},
				&raftmsg.Message{})
		}
		from, to := r.span()
		if from > opening || to < min(opening+afterOpening, (n-1)*ms) || r.size > limit {
			t.Errorf("opening at %v: %d bytes from %v to %v", opening, r.size, from, to)
		}
		if r.dropped != int(from/ms) || r.skipped != n-1-int(to/ms) || r.dropped+r.skipped == 0 {
			t.Errorf("%v to %v: %d messages before, %d after", from, to, r.dropped, r.skipped)
		}
	}
}

// The player reads what the check of Raft's rules reads, such as a reply that only its request
// identifies.
func TestRecordingReadsRepliesByTheirRequests(t *testing.T) {
	t.Parallel()
	r := newRecording(protocol.Names(2), 0, maxRecordingBytes)
	for _, step := range []struct {
		src, dest, body string
		want            raftmsg.Kind
	}{
		{
			"n0", "n1", `{"type":"ask","msg_id":4,"term":1,"lastLogIndex":0,"lastLogTerm":0}`,
			raftmsg.RequestVote,
		},
		{"n1", "n0", `{"type":"answer","in_reply_to":4,"term":1,"ok":true}`, raftmsg.VoteReply},
	} {
		r.addAll([]network.JournalRecord{{Src: step.src, Dest: step.dest, Body: step.body}})
		if got := r.decoded[0].Kind; got != step.want {
			t.Errorf("%s is read as %q, want %q", step.body, got, step.want)
		}
	}
}

// Each body is embedded once, unless it proves a finding and the Lamport diagram truncates it.
func TestBodiesAreNotRepeated(t *testing.T) {
	t.Parallel()
	d := pageData(t, pageText(t, validStory(5, longJournal(maxEmbedded+10))))
	if n, inWindow := len(d.Player.Bodies), len(d.Windows[0].Messages); n != 10 || inWindow != 3000 {
		t.Errorf("the player has %d bodies, and the window %d", n, inWindow)
	}
}

func TestSidesOfAPartition(t *testing.T) {
	t.Parallel()
	nodes := protocol.Names(4)
	split := faults.Phase{Grudge: network.Split(nodes[:1], nodes[1:])}
	if got := sides(split, nodes); !slices.Equal(got, []int{0, 1, 1, 1}) {
		t.Errorf("the sides are %v", got)
	}
	kill := faults.Phase{Grudge: split.Grudge, Down: nodes[:1]}
	if got, cuts := sides(kill, nodes), cutLinks(kill, nodes); got != nil || cuts != nil {
		t.Errorf("a killed node makes the sides %v and cuts %v", got, cuts)
	}
}

// busyStory is a run of 100,000 messages, as many operations as the page shows, and two faults.
func busyStory() (result.Story, string) {
	return fakeStory(maxPoints), longJournal(100_000).String()
}

func TestPageOfManyMessages(t *testing.T) {
	t.Parallel()
	short.Skip(t, "the run has 100,000 messages")
	s, messages := busyStory()
	s.Messages = strings.NewReader(messages)
	text := pageText(t, s)
	if len(text)+maxStderrBytes > 8_000_000 || strings.Contains(text, "too long for one page") {
		t.Errorf("the page has %d bytes, or lacks messages", len(text))
	}
}

// BenchmarkPage writes the page of a run with 100,000 messages.
func BenchmarkPage(b *testing.B) {
	s, messages := busyStory()
	var size byteCounter
	for b.Loop() {
		s.Messages, size = strings.NewReader(messages), 0
		if err := fillPage(&size, s); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(size)/1e6, "MB/page")
}

type byteCounter int

func (c *byteCounter) Write(p []byte) (int, error) {
	*c += byteCounter(len(p))
	return len(p), nil
}

// The player accepts any journal.
func FuzzRecording(f *testing.F) {
	text, _ := io.ReadAll(hostileStory().Messages) // a strings.Reader does not fail
	first, _, _ := strings.Cut(string(text), "\n")
	f.Add(first)
	f.Fuzz(func(t *testing.T, journal string) {
		r := newRecording(protocol.Names(3), 0, maxRecordingBytes)
		add := func(l network.JournalRecord) { r.addAll([]network.JournalRecord{l}) }
		if _, err := network.ReadJournal(strings.NewReader(journal), add); err != nil {
			t.Error(err)
		}
	})
}
