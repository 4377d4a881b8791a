package systemtest

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/resultfile"
	"maelraft/internal/bench/store"
)

// repeatingSet is a node of broadcast or g-set that tells no peer, and answers each read twice.
func repeatingSet(field string) func(*sketch) {
	return func(n *sketch) {
		nilSet(field)(n)
		read := n.on["read"]
		n.on["read"] = func(m letter) { read(m); read(m) }
	}
}

func crashingSet(n *sketch) {
	repeatingSet("messages")(n)
	n.after(time.Second, func() { n.status = 3 })
}

// forgetfulLog is a node of kafka that gives each message the same offset.
func forgetfulLog(polled any) func(*sketch) {
	return func(n *sketch) {
		n.on["send"] = func(m letter) { n.ok(m, fields{"offset": 0}) }
		n.on["poll"] = func(m letter) { n.ok(m, fields{"msgs": polled}) }
		n.on["list_committed_offsets"] = func(m letter) { n.ok(m, fields{"offsets": fields{}}) }
	}
}

// sketchCampaign returns the output of a campaign of two seeds, each with its own node.
func sketchCampaign(t *testing.T, workload string, first, second func(*sketch)) (text string) {
	t.Helper()
	o := toyOptions(t, 2).With(Flags{Workload: workload, Rate: 50})
	synctest.Test(t, func(t *testing.T) {
		var err error
		_, text, err = runCampaign(t.Context(), o, 1, launchSketch(first), launchSketch(second))
		if err != nil {
			t.Error(err)
		}
	})
	return text
}

func TestWorstFindingComesFirst(t *testing.T) {
	t.Parallel()
	oneBadRead := func(n *sketch) {
		newSetNode(n)
		read := n.on["read"]
		n.on["read"] = func(m letter) { n.ok(m, nil); n.on["read"] = read }
	}
	surplus := func(n *sketch) {
		newSetNode(n).after(time.Second, func() { n.send("c999", "init_ok", nil) })
	}
	noSend := func(n *sketch) {
		forgetfulLog(nil)(n)
		n.on["send"] = func(m letter) { n.fail(m, 11) }
	}
	for _, c := range []struct {
		workload      string
		node          func(*sketch)
		first, lesser string
	}{
		{"broadcast", repeatingSet("messages"), "lost-element", "it answers request"},
		{"broadcast", surplus, "lost-element", `dest "c999"`},
		{"g-set", repeatingSet("value"), "lost-element", "it answers request"},
		{"broadcast", oneBadRead, "lost-element", "read_ok has no messages"},
		{"kafka", forgetfulLog(nil), "unseen", "poll_ok has null"},
		{"kafka", noSend, "no send operation succeeded", "poll_ok has null"},
		{"broadcast", crashingSet, "status 3", "it answers request"},
	} {
		t.Run(c.workload+"/"+c.first, func(t *testing.T) {
			m := mistake{node: c.node, options: Flags{NodeCount: 5}, page: true}
			r, text := m.run(t, c.workload)
			outputs := []string{text, outputOfCheck(t, r.Store)}
			if r.Failure == nil && r.Violations[0].Line == "" { // a history records neither
				outputs = append(outputs,
					outputOfCheck(t, filepath.Join(r.Store, store.HistoryFile)))
			}
			for _, text := range outputs {
				wantInAnswer(t, text, "INVALID", c.first, "Only the strict rules reject: "+c.lesser)
			}
			var stored struct {
				Findings []result.Finding
				Reasons  []string
				Causes   result.Causes
			}
			decode(t, readFile(t, r.Store, resultfile.Name), &stored)
			if got := gradeOf(t, r).Findings[0].Name; r.Findings[0].Anomaly != nil &&
				got != c.first {
				t.Errorf("--json starts with %s", got)
			}
			_, page, _ := strings.Cut(readFile(t, r.Store, result.PageFile), `<p class="meaning">`)
			page, _, _ = strings.Cut(page, "</p>")
			for _, got := range []string{
				stored.Findings[0].Summary(), stored.Reasons[0], stored.Causes[0].Text, page,
			} {
				if !strings.Contains(got, c.first) {
					t.Errorf("the first is %q", got)
				}
			}
		})
	}
}

func TestMalformedReplyIsQuotedWithItsOperation(t *testing.T) {
	t.Parallel()
	nulls := func(n *sketch) {
		forgetfulLog(nil)(n)
		n.on["read"] = func(m letter) { n.ok(m, fields{"value": nil}) }
		n.on["add"] = func(m letter) { n.ok(m, nil) }
		n.on["txn"] = func(m letter) { n.ok(m, fields{"txn": nil}) }
	}
	for _, o := range []Flags{
		{Workload: "kafka"},
		{Workload: "txn-rw-register"},
		{Workload: "g-counter", MaelstromQuirks: true},
	} {
		r, _ := mistake{node: nulls, options: o}.run(t, o.Workload)
		if !slices.ContainsFunc(r.Findings, func(f result.Finding) bool {
			quotes := strings.Contains(f.Text, `The reply was: {"in_reply_to"`)
			return quotes && f.Violation != nil && len(f.Wrong) == 1
		}) {
			t.Errorf("%s: %q", o.Workload, r.Reasons)
		}
	}
}

func TestSeriesShowsItsWorstFinding(t *testing.T) {
	t.Parallel()
	twice := func(n *sketch) {
		n.on["echo"] = func(m letter) { n.ok(m, payloadOf(m)); n.ok(m, payloadOf(m)) }
	}
	wrong := func(n *sketch) { n.on["echo"] = func(m letter) { n.ok(m, fields{"echo": "?"}) } }
	exits := func(n *sketch) { n.on["echo"] = func(letter) { n.status = 3 } }
	wantInAnswer(t, sketchCampaign(t, "echo", twice, wrong), "with seed 2", "different-echo")
	wantInAnswer(t, sketchCampaign(t, "echo", wrong, exits),
		"INVALID with seed 1", "crashed with seed 2", "status 3")

	lesser, _ := mistake{node: twice}.run(t, "echo")
	worse, _ := mistake{node: wrong}.run(t, "echo")
	wantInAnswer(t, outputOfCheck(t, lesser.Store, worse.Store), "different-echo")
	x := take(t, "all", toyOptions(t, 1), replaying(lesser, worse))
	wantInAnswer(t, x.text, "in --challenge 2", "different-echo")
}

// Polls and final reads are different functions, but send the same request.
func TestOneMalformedReplyIsOneFinding(t *testing.T) {
	t.Parallel()
	r, _ := mistake{node: forgetfulLog(7)}.run(t, "kafka")
	isViolation := func(f result.Finding) bool { return f.Violation != nil }
	if !isViolation(r.Findings[0]) || slices.ContainsFunc(r.Findings[1:], isViolation) {
		t.Errorf("%q", r.Reasons)
	}
}
