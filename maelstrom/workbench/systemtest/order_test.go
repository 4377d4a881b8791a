package workbench

import (
	"context"
	"encoding/json"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/report"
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

// wantInAnswer requires that the answer that ends an output has the parts, in this order.
func wantInAnswer(t *testing.T, text string, parts ...string) {
	t.Helper()
	_, answer, _ := strings.Cut(text, "Result: ")
	rest, found := answer, false
	for _, part := range parts {
		if _, rest, found = strings.Cut(rest, part); !found {
			t.Errorf("the answer lacks %q:\n%s", part, answer)
			return
		}
	}
}

func outputOfCheck(t *testing.T, files ...string) string {
	t.Helper()
	out := &strings.Builder{}
	if _, err := Check(t.Context(), CheckOptions{Files: files}, out); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// sketchCampaign returns the output of a campaign of two seeds, each with its own node.
func sketchCampaign(t *testing.T, workload string, nodes ...func(*sketch)) string {
	t.Helper()
	o := with(toyOptions(t, 2), Options{Workload: workload, Rate: 50})
	out := &strings.Builder{}
	synctest.Test(t, func(t *testing.T) {
		_, err := TestCommand{Seeds: "1..2", Parallel: 1, Options: o}.runCampaign(t.Context(),
			func(ctx context.Context, o Options, w io.Writer) (Result, error) {
				b, err := newToyBench("none", o, w)
				if err != nil {
					return Result{}, err
				}
				using(launchSketch(nodes[o.Seed-1]))(b)
				return b.run(ctx)
			}, out)
		if err != nil {
			t.Error(err)
		}
	})
	return out.String()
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
		{"kafka", forgetfulLog(nil), "inconsistent-offsets", "poll_ok has null"},
		{"kafka", noSend, "no send operation succeeded", "poll_ok has null"},
		{"broadcast", crashingSet, "status 3", "it answers request"},
	} {
		t.Run(c.workload+"/"+c.first, func(t *testing.T) {
			r, text := mistake{node: c.node, options: Options{NodeCount: 5}}.run(t, c.workload)
			outputs := []string{text, outputOfCheck(t, r.Store)}
			if r.failure == nil && r.Violations[0].Line == "" { // a history records neither
				outputs = append(outputs, outputOfCheck(t, filepath.Join(r.Store, historyFile)))
			}
			for _, text := range outputs {
				wantInAnswer(t, text, "INVALID", c.first, "Only the strict rules reject: "+c.lesser)
			}
			var stored struct {
				Findings []report.Finding
				Reasons  []string
				Causes   report.Causes
			}
			if err := json.Unmarshal([]byte(readFile(t, r.Store, resultsFile)), &stored); err != nil {
				t.Fatal(err)
			}
			if got := gradeTest(r).Findings[0].Name; r.Findings[0].Anomaly != nil && got != c.first {
				t.Errorf("--json starts with %s", got)
			}
			_, page, _ := strings.Cut(readFile(t, r.Store, report.PageFile), `<p class="meaning">`)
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
	for _, o := range []Options{
		{Workload: "kafka"},
		{Workload: "txn-rw-register"},
		{Workload: "g-counter", MaelstromQuirks: true},
	} {
		r, _ := mistake{node: nulls, options: o}.run(t, o.Workload)
		if !slices.ContainsFunc(r.Findings, func(f report.Finding) bool {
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

	var stores []string
	var stages []stageGrade
	for _, node := range []func(*sketch){twice, wrong} {
		r, _ := mistake{node: node}.run(t, "echo")
		answer := score{results: []Result{r}}.answer()
		stores = append(stores, r.Store)
		stages = append(stages, stageGrade{verdict: checker.Invalid, answer: answer})
	}
	wantInAnswer(t, outputOfCheck(t, stores...), "different-echo")
	out := &strings.Builder{}
	if err := (challengeRunner{}).conclude(out, allChallenges, stages, ""); err != nil {
		t.Fatal(err)
	}
	wantInAnswer(t, out.String(), "different-echo")
}

// Polls and final reads are different functions, but send the same request.
func TestOneMalformedReplyIsOneFinding(t *testing.T) {
	t.Parallel()
	r, _ := mistake{node: forgetfulLog(7)}.run(t, "kafka")
	isViolation := func(f report.Finding) bool { return f.Violation != nil }
	if !isViolation(r.Findings[0]) || slices.ContainsFunc(r.Findings[1:], isViolation) {
		t.Errorf("%q", r.Reasons)
	}
}
