package systemtest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"

	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/series"
	"maelraft/internal/bench/series/campaign"
	"maelraft/internal/bench/series/exit"
)

// toys returns a runner whose tests run in virtual time. It prints nothing of them.
func toys(t *testing.T, prepare ...func(*machine)) series.Runner {
	return func(_ context.Context, o Request, _ io.Writer) (Result, error) {
		r, _, err := run(t, "none", o, prepare...)
		return r, err
	}
}

// replaying returns a runner that returns the results in turn, and then repeats the last.
func replaying(results ...Result) series.Runner {
	return func(context.Context, Request, io.Writer) (Result, error) {
		r := results[0]
		results = results[min(1, len(results)-1):]
		return r, nil
	}
}

// taken is what a challenge or the course has left behind.
type taken struct {
	grades  series.Grades
	tests   []Request
	results []Result
	text    string
	err     error
}

// take runs what --challenge selects. The flags in given override its options.
func take(t *testing.T, name string, o Request, run series.Runner, given ...string) (x taken) {
	job, out := series.Job{Request: o, Given: given, Challenge: name}, &strings.Builder{}
	job.Runner = func(ctx context.Context, test Request, w io.Writer) (Result, error) {
		test.Added.SkipsPage = o.Added.SkipsPage
		r, err := run(ctx, test, w)
		x.tests, x.results = append(x.tests, test), append(x.results, r)
		return r, err
	}
	x.grades, x.err = job.RunChallenge(t.Context(), out)
	x.text = out.String()
	return x
}

// testsOf returns the tests of a challenge.
func testsOf(t *testing.T, challenge string, o Request, given ...string) []Request {
	t.Helper()
	var valid Result
	valid.Conclude(nil)
	x := take(t, challenge, o, replaying(valid), given...)
	if x.err != nil {
		t.Fatal(x.err)
	}
	return x.tests
}

// runCampaign runs a campaign from seed 1 on, with the nodes for each seed. It needs synctest.
func runCampaign(
	ctx context.Context, o Request, parallel int, nodes ...process.Launcher,
) (series.Grades, string, error) {
	job := series.Job{Request: o, Seeds: fmt.Sprint("1..", len(nodes)), Parallel: parallel}
	job.Runner = func(ctx context.Context, o Request, w io.Writer) (Result, error) {
		return series.Test(onMachine(ctx, nodes[o.Seed-1]), o, w)
	}
	out := &strings.Builder{}
	grades, err := job.Run(ctx, out)
	return grades, out.String(), err
}

// gradeOf returns the entry of --json for a result.
func gradeOf(t *testing.T, r Result) series.TestGrade {
	r.Store = cmp.Or(r.Store, "store")
	job := series.Job{Request: toyOptions(t, 1), Runner: replaying(r)}
	grades, err := job.Run(t.Context(), io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	return grades[0].Tests[0]
}

// grades is the document of --json.
type grades struct {
	Passed   bool
	ExitCode int `json:"exit_code"`
	Error    string
	Stages   []series.Stage
	Campaign *campaign.Summary
}

// document returns what --json prints for the stages, as an autograder reads it.
func document(t *testing.T, stages series.Grades, err error) grades {
	t.Helper()
	out := &bytes.Buffer{}
	if err := stages.WriteJSON(out, exit.Error(stages.Verdict(), err)); err != nil {
		t.Fatal(err)
	}
	var doc grades
	if err := json.Unmarshal(out.Bytes(), &doc); err != nil ||
		strings.Contains(out.String(), ": null") {
		t.Fatalf("%v in %s", err, out)
	}
	return doc
}
