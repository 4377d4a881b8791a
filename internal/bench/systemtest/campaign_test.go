package systemtest

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/series/exit"
)

// toyCampaign runs a campaign in virtual time, with a toy's defect for each seed from 1 on. The
// user interrupts it after limit.
func toyCampaign(t *testing.T, defects string, limit time.Duration) (doc grades, text string) {
	t.Helper()
	var nodes []process.Launcher
	for defect := range strings.FieldsSeq(defects) {
		nodes = append(nodes, launchToy(defect))
	}
	o := toyOptions(t, 1).With(Flags{Rate: 50})
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		defer time.AfterFunc(limit, cancel).Stop()
		stages, output, err := runCampaign(ctx, o, len(nodes), nodes...)
		doc, text = document(t, stages, err), output
	})
	return doc, text
}

func TestCampaignExitCodes(t *testing.T) {
	t.Parallel()
	const outputFile = "output.txt"
	for defects, want := range map[string]int{
		"none none none": exit.Valid, "none exit-0 none": exit.Crashed,
		"garbage exit-0 none": exit.Invalid,
	} {
		doc, text := toyCampaign(t, defects, time.Hour)
		tests := doc.Stages[0].Tests
		if doc.ExitCode != want || doc.Passed != (want == exit.Valid) || len(tests) != 3 {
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
	if doc.ExitCode != exit.Unknown || doc.Campaign.Unfinished != 3 {
		t.Errorf("%+v\n%s", doc, text)
	}
}
