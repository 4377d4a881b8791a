package series

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"reflect"
	"strings"
	"testing"

	"maelraft/internal/base/cli"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/series/exit"
	"maelraft/internal/bench/store"
)

// runChallenges runs what a name selects, and returns the exit code.
func (x challengeRunner) runChallenges(ctx context.Context, name string, w io.Writer) (int, error) {
	stages, err := x.grade(ctx, name, w)
	return exit.Code(stages.Verdict()), err
}

// printed returns what --json prints for the stages, as an autograder reads it.
func printed(t *testing.T, stages Grades, err error) (doc document) {
	t.Helper()
	out := &bytes.Buffer{}
	if err := stages.WriteJSON(out, exit.Error(stages.Verdict(), err)); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(out.Bytes(), &doc); err != nil ||
		strings.Contains(out.String(), ": null") {
		t.Fatalf("%v in %s", err, out)
	}
	return doc
}

// parser returns a function that reads the words after "maelraft test" into a job, and validates
// it.
func parser() func(words []string) (Job, error) {
	var c struct {
		Challenge, Seeds string
		Parallel         int `default:"1"`
		options.Flags    `embed:""`
	}
	p := cli.NewParser("test", &c)
	return func(words []string) (j Job, err error) {
		reflect.ValueOf(&c).Elem().SetZero()
		parsed, err := p.Parse(words)
		if err != nil {
			return j, err
		}
		j = Job{
			Challenge: c.Challenge, Seeds: c.Seeds, Parallel: c.Parallel,
			Request: options.Request{Flags: c.Flags}.ReadPlan(),
		}
		for _, step := range parsed.Path {
			if step.Flag != nil {
				j.Given = append(j.Given, "--"+step.Flag.Name)
			}
		}
		return j, j.Validate()
	}
}

// scoreOf returns the score of a challenge whose tests have these results.
func scoreOf(c challenge, results ...store.Result) score {
	names := []string{"verdict", "second verdict", "third verdict"}
	return score{challenge: c, results: results, names: names}
}

// conditions returns the header of a test, without its title.
func conditions(o options.Request) string {
	return strings.Join(o.Preview().Output.Header.Conditions, "\n")
}
