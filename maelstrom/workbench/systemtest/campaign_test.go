package workbench

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/cli"
)

// toyCampaign runs a campaign in virtual time, with a toy's defect for each seed from 1 on. The
// user interrupts it after limit.
func toyCampaign(t *testing.T, defects string, limit time.Duration) (doc grades, text string) {
	t.Helper()
	list := strings.Fields(defects)
	command := TestCommand{Seeds: "1..3", Parallel: 3, Options: toyOptions(t, 1)}
	command.Rate = 50
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		defer time.AfterFunc(limit, cancel).Stop()
		out := &strings.Builder{}
		stages, err := command.runCampaign(ctx,
			func(ctx context.Context, o Options, w io.Writer) (Result, error) {
				b, err := newToyBench(list[o.Seed-1], o, w)
				if err != nil {
					return Result{}, err
				}
				return b.run(ctx)
			}, out)
		doc, text = document(t, stages, err), out.String()
	})
	return doc, text
}

func TestCampaignExitCodes(t *testing.T) {
	t.Parallel()
	for defects, want := range map[string]int{
		"none none none": ExitValid, "none exit-0 none": ExitCrashed, "garbage exit-0 none": ExitInvalid,
	} {
		doc, text := toyCampaign(t, defects, time.Hour)
		tests := doc.Stages[0].Tests
		if doc.ExitCode != want || doc.Passed != (want == ExitValid) || len(tests) != 3 {
			t.Fatalf("%s: %+v\n%s", defects, doc, text)
		}
		stores := map[string]bool{} // in virtual time, all tests start in the same millisecond
		for i, test := range tests {
			stores[test.Store] = true
			repeated := strings.Contains(text, "  repeat  "+test.Command+"\n")
			if test.Seed != uint64(i+1) || repeated == (test.Verdict == "valid") {
				t.Errorf("%s: %+v\n%s", defects, test, text)
			}
			if output, _ := os.ReadFile(filepath.Join(test.Store, outputFile)); len(output) == 0 {
				t.Errorf("%s: seed %d has no %s", defects, test.Seed, outputFile)
			}
		}
		if len(stores) != 3 || (tests[1].Error != "") != (doc.Campaign.NoVerdict == 1) {
			t.Errorf("%s: %+v, %+v", defects, tests, doc.Campaign)
		}
	}
}

// A test that is cut short before an operation has succeeded is unfinished, not invalid.
func TestInterruptedCampaignBlamesNoNode(t *testing.T) {
	t.Parallel()
	doc, text := toyCampaign(t, "none mute none", time.Second/2)
	if doc.ExitCode != ExitUnknown || doc.Campaign.Unfinished != 3 {
		t.Errorf("%+v\n%s", doc, text)
	}
}

func TestCampaignRefusesOptions(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"--parallel 2":                                    "needs a range",
		"--seeds 1..2 --parallel 0":                       "between 1 and",
		"--seeds 1..2 --seed 4":                           "combined with --seed",
		"--seeds 1..2 --test-count 4":                     "combined with --test-count",
		"--seeds 1..2 --challenge 1":                      "combined with --challenge",
		"--seeds 1..2 --parallel 2 --cluster a:1":         "disturb each other",
		"--seeds 1..2 -w g-set --cluster a:1":             "new --cluster",
		"--seeds 1..2 -- --state=/data/{node}":            "share the data directory",
		"--seeds 1..2 --parallel 2 -- --data-dir /shared": "share the data directory",
	} {
		var command TestCommand
		parsed, err := cli.NewParser("test", &command).Parse(strings.Fields(args))
		if err == nil {
			err = command.validateCampaign(given(parsed))
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", args, err)
		}
	}
}

// A shell and the parser turn the command back into the same options.
func TestCommandRepeatsOptions(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip(err)
	}
	want := DefaultOptions()
	want.Seed, want.DataFlag, want.RunFlag, want.Store = 9, "--data-dir", "-r", "it's $HOME/*"
	want.NodeArgs = []string{"--x", "a  b", `"\`, "~", "`id`"}
	line := caller{program: programName("my bin/maelraft")}.pasteable(commandLine(want))
	out, err := exec.Command("sh", "-c", `printf '%s\n' `+line).Output()
	words := strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
	if err != nil || words[0] != "my bin/maelraft" {
		t.Fatalf("%s: %q, %v", line, words, err)
	}
	var got TestCommand
	_, err = cli.NewParser("test", &got).Parse(words[2:])
	if err != nil || !reflect.DeepEqual(got.Options, want) {
		t.Errorf("%s: %v\n got %+v\nwant %+v", line, err, got.Options, want)
	}
}
