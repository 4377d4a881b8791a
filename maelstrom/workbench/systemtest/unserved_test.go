package workbench

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/course"
	"maelraft/maelstrom/workbench/report"
	"maelraft/maelstrom/workbench/workload/kafka"
	"maelraft/maelstrom/workbench/workload/linkv"
)

// failThrice is a node of unique-ids. n0 fails its first three requests.
func failThrice(n *sketch) {
	count := 0
	n.on["generate"] = func(m letter) {
		switch count++; {
		case n.id != "n0" || count > 3:
			n.ok(m, fields{"id": fmt.Sprint(n.id, "-", count)})
		case count == 1:
			n.fail(m, 11)
		default:
			n.answer(m, "error", fields{"code": 13, "text": "disk\nfull"})
		}
	}
}

func TestPassCountsUnservedRequests(t *testing.T) {
	t.Parallel()
	const ofOne, ofTwo = "not served; 2 got error 13", "not served; 4 got error 13"
	node := using(launchSketch(failThrice))
	r, text := mistake{node: failThrice}.run(t, "unique-ids")
	wantInAnswer(t, text, "VALID\n  3 of ", ofOne, `"disk full"`)
	if !strings.Contains(readFile(t, r.Store, report.PageFile), ofOne) {
		t.Error("the report does not count them")
	}
	wantInAnswer(t, outputOfCheck(t, r.Store), "3 of ", ofOne)
	wantInAnswer(t, sketchCampaign(t, "unique-ids", failThrice, failThrice), "6 of ", ofTwo)

	x, out := toyRunner(t, toyOptions(t, 1), nil, node), &strings.Builder{}
	c := challenge{options: Options{Workload: "unique-ids", Rate: 50}, again: partitions}
	report.NewPrinter(out, false).Answer(x.try(t.Context(), c, io.Discard).answer())
	wantInAnswer(t, out.String(), "6 of ", ofTwo)

	out.Reset()
	g := stageGrade{Name: "stage", verdict: checker.Valid}
	g.answer = x.stageAnswer(g, []Result{r, r})
	if err := x.conclude(out, "raft", []stageGrade{g, g}, ""); err != nil {
		t.Fatal(err)
	}
	wantInAnswer(t, out.String(), "stage: 6 of ", ofTwo)

	o := maelstromOptions(t, "-n n0 --concurrency 2 --rate 50 --time-limit 1")
	o.Workload = "unique-ids"
	if _, text, _ := run(t, "none", o, node); !strings.Contains(text, ofOne) {
		t.Error("maelstrom test does not count them")
	}
}

func TestFailureCountsRequestsWithoutReply(t *testing.T) {
	t.Parallel()
	const want = "requests got no reply in time: 1 at n1."
	skipsOne := func(n *sketch) {
		count := 0
		n.on["generate"] = func(m letter) {
			if count++; n.id != "n1" || count > 1 {
				n.ok(m, fields{"id": 1})
			}
		}
	}
	r, text := mistake{node: skipsOne}.run(t, "unique-ids")
	wantInAnswer(t, text, want)
	wantInAnswer(t, outputOfCheck(t, r.Store), want)

	g := stageGrade{verdict: checker.Invalid}
	g.Checks = append(g.Checks, course.Check{})
	for _, a := range []report.Answer{
		score{results: []Result{r, r}}.answer(), challengeRunner{}.stageAnswer(g, []Result{r, r}),
	} {
		if !strings.Contains(strings.Join(a.Notes, " "), want) {
			t.Errorf("the notes of a series are %q", a.Notes)
		}
	}
}

func TestRefusalsAndPlannedCrashesAreNotUnserved(t *testing.T) {
	t.Parallel()
	h := &history.History{Ops: []*history.Op{
		{Operation: &kafka.Crash{}, Outcome: history.Info, Code: history.UnknownError},
		{Operation: &linkv.CAS{}, Outcome: history.Fail, Code: history.Precondition},
		{Operation: &linkv.CAS{}, Outcome: history.Info, Code: history.Stopped},
	}}
	if notes := countUnserved(h).Notes(); notes != nil {
		t.Error(notes)
	}
}
