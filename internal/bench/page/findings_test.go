package page

import (
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
)

const staleAdvice = "seq-kv may answer a read with an old value. Before the read, write a new " +
	"value to any key: seq-kv then answers this node from its latest state. The adds are not the " +
	"cause, because n0 and n2 ended with the whole sum, and every cas that seq-kv acknowledged " +
	"belongs to an add that the node acknowledged too."

// failWith makes a story invalid. Its first finding has advice and ten lines of evidence.
func failWith(s *result.Story, anomalies ...checker.Anomaly) {
	var causes result.Causes
	for _, a := range anomalies {
		s.Result.Checked.Strict.Add(a)
		causes = append(causes,
			result.Cause{Text: a.Name + " (1)", Official: checker.Valid, Strict: checker.Invalid})
	}
	s.Result.Conclude(causes)
	first := &s.Result.Findings[0]
	first.Advice = staleAdvice
	for i := range 10 {
		first.Evidence = append(first.Evidence, evidence.Remarkf(
			`line %d: n1 sent seq-kv {"type":"read","key":"sum"}, and got {"type":"read_ok","value":7}`, i))
	}
}

// counterStory is an invalid run on seq-kv. After the load, n1 answers a read with a stale value,
// while n0 and n2 exchange messages that have nothing to do with it.
func counterStory() result.Story {
	j := &journal{}
	j.send(-10*ms, "c0", "n0", "init", `"msg_id":1`)
	j.send(1100*ms, "c9", "n1", "read", `"msg_id":1`)
	j.send(1111*ms, "n1", "seq-kv", "read", `"msg_id":5,"key":"sum"`)
	j.send(1122*ms, "seq-kv", "n1", "read_ok", `"in_reply_to":5,"value":7`)
	j.send(1133*ms, "n1", "c9", "read_ok", `"in_reply_to":1,"value":7`)
	j.send(1135*ms, "n0", "n2", "gossip", `"sum":9`)
	j.send(1136*ms, "n2", "lin-tso", "ts", `"msg_id":2`)
	s := validStory(3, j)
	read := &history.Op{
		Operation: operation{"read", "7"}, Node: "n1", Client: "c9", Outcome: history.OK,
		Invoked:  history.Moment{Index: 100, Time: 1100 * ms},
		Returned: history.Moment{Index: 101, Time: 1147 * ms},
	}
	table := &checker.Table{Head: append([]string{"value"}, s.Nodes...), Rows: []checker.Row{
		{Name: "at the end", Cells: []checker.Cell{{Text: "9"}, {Text: "7", Wrong: true}, {Text: "9"}}},
	}}
	failWith(&s,
		checker.Anomaly{
			Name: "stale-read", Meaning: "A final read lacks adds that had been acknowledged.",
			Ops: []*history.Op{s.Ops[1], read}, Blamed: []*history.Op{read},
		},
		checker.Anomaly{
			Name: "cycle", Ops: s.Ops[1:3], Arrows: []checker.Arrow{{To: 1, Label: "rw key 1"}, {From: 1, Label: "ww key 2"}},
		},
		checker.Anomaly{Name: "disagree", Meaning: "The nodes differ.", Ops: s.Ops[3:5], Table: table})
	return s
}

// brokenRaftStory is an invalid run whose player needs the most room: it has logs.
func brokenRaftStory() result.Story {
	s := validStory(5, longJournal(2000))
	failWith(&s, checker.Anomaly{Name: "not-linearizable", Ops: s.Ops[:10], Page: "<html></html>"})
	return s
}

// replayStory is a run in virtual time.
func replayStory() result.Story {
	s := raftStory()
	s.Virtual, s.Ops[4].Node = true, "n1"
	for i := range 9 {
		s.Captions = append(s.Captions, result.Caption{
			At: time.Duration(i+1) * 100 * ms, Text: "n0 acts.",
		})
	}
	failWith(&s, checker.Anomaly{Name: "lost", Meaning: "A write is gone.", Ops: s.Ops[4:5]})
	return s
}

// failedStageStory has a finding and a hint that are longer than any of the course.
func failedStageStory() result.Story {
	s := replayStory()
	s.Needs = "This run needs: an unreliable network."
	first := &s.Result.Findings[0]
	first.Text = strings.Repeat("A write was answered before its entry was committed. ", 9)
	first.Advice = strings.Repeat("Commit only an entry of the current term by counting. ", 7)
	return s
}

// The page has each finding once and in order, and repeats the first beside the verdict.
func TestPageSaysEachFindingOnce(t *testing.T) {
	t.Parallel()
	s := counterStory()
	// One cause explains the first two, and the checker's anomaly has been given its text.
	first, second := s.Result.Findings[0], &s.Result.Findings[1]
	second.Text, second.Evidence, second.Advice = first.Text, first.Evidence, first.Advice
	s.Result.Checked.Strict.Anomalies[1].Meaning = first.Text
	s.Result.Findings = append(s.Result.Findings,
		result.Finding{Text: "A third.", Evidence: evidence.Remarks("its evidence"), Advice: "Its advice."})
	text, _, _ := strings.Cut(pageText(t, s), "<script")
	header, text, _ := strings.Cut(text, "</header>")
	for _, want := range []string{"A final read lacks", staleAdvice, "line 7:"} {
		if strings.Count(header, want) != 1 {
			t.Errorf("the verdict lacks %q, or repeats it", want)
		}
	}
	at := 0
	for _, want := range []string{
		"<h2>What is wrong", "A final read lacks", "line 7:", staleAdvice,
		"The nodes differ.", "A third.", "its evidence", "Its advice.",
	} {
		if n := strings.Count(text, want); n != 1 || strings.Index(text, want) < at {
			t.Errorf("the page has %q %d times, or too early", want, n)
		}
		at = strings.Index(text, want)
	}
}

func TestPageBlamesWhatTheCheckerBlames(t *testing.T) {
	t.Parallel()
	s := validStory(3, &journal{})
	reads := []*history.Op{s.Ops[0], s.Ops[3], s.Ops[6]}
	failWith(&s, checker.Anomaly{Name: "conflict", Ops: reads, Blamed: reads[:2]},
		checker.Anomaly{Name: "lost", Ops: reads[1:2]})
	if got := shownFindings(s.Result)[0].blamed; !slices.Equal(got, reads[:2]) {
		t.Errorf("the first finding blames %v", got)
	}
	if got := offenders(result.Finding{Anomaly: &checker.Anomaly{}, Wrong: reads}); len(got) != 3 {
		t.Errorf("a finding with the operations of another example blames %v", got)
	}
}

// The order of the findings decides where the player opens, and their times do not.
func TestPlayerOpensAtTheFirstFinding(t *testing.T) {
	t.Parallel()
	all, opening := listEvents(counterStory(), nil, nil)
	if m := all[opening]; m.Title != "stale-read" || m.At != 1147 || opening == 0 {
		t.Errorf("the player opens at mark %d: %+v", opening, m)
	}
}

func TestRefusalsAreNotCalledFailed(t *testing.T) {
	t.Parallel()
	text := pageText(t, fakeStory(6)) // its cas operations get error 22
	if strings.Contains(text, `\": fail`) || !strings.Contains(text, "3 ok, 2 refused, 1 unknown") {
		t.Error("the page calls a refused cas failed, or does not count it as refused")
	}
}
