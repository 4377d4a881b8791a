package judge

import (
	"errors"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/figures"
)

func TestWhichCrashesAPowerCutMakesInvalid(t *testing.T) {
	lossy := figures.Losses{Renames: []string{"n0/log"}}
	lost := figures.Disks{Cuts: map[string][]figures.Losses{"n0": {lossy, {}}, "n1": {{}}}}
	wiped := figures.Disks{Cuts: lost.Cuts, Wiped: []string{"n0"}}
	crash := &process.CrashError{Node: "n0", Tail: []string{"bad header"}}
	interrupted := &process.CrashError{Node: "n0", Tail: []string{"fsync: Interrupted system call"}}
	spared, uncut := &process.CrashError{Node: "n1"}, &process.CrashError{Node: "n2"}
	misused := &process.CrashError{Node: "n0", IsMisuse: true}
	other := errors.New("EINTR")
	for name, c := range map[string]struct {
		e                   *Evidence
		isInvalid, getsHint bool
	}{
		"after a loss": {&Evidence{Watched: true, Disks: lost, Failure: crash}, true, false},
		"with code 254": {
			&Evidence{Watched: true, Disks: lost, Failure: misused}, false, false,
		},
		"without a loss":     {&Evidence{Watched: true, Failure: crash}, false, false},
		"at a spared node":   {&Evidence{Watched: true, Disks: lost, Failure: spared}, false, false},
		"at an uncut node":   {&Evidence{Watched: true, Disks: lost, Failure: uncut}, false, false},
		"after a failed cut": {&Evidence{Disks: lost, Failure: crash, DiskFailure: other}, false, false},
		"after a wipe":       {&Evidence{Watched: true, Disks: wiped, Failure: crash}, false, false},
		"no crash":           {&Evidence{Watched: true, Disks: lost, Failure: other}, false, false},
		"EINTR":              {&Evidence{Watched: true, Disks: lost, Failure: interrupted}, false, true},
		"unwatched EINTR":    {&Evidence{Failure: interrupted}, false, false},
	} {
		isInvalid, getsHint := crashAfterLoss(c.e) != nil, interruptedCall(c.e) != nil
		if isInvalid != c.isInvalid || getsHint != c.getsHint {
			t.Errorf("%s: invalid: %v; hint about EINTR: %v", name, isInvalid, getsHint)
		}
	}
}

func TestWhichFaultsOfDisksAreMissed(t *testing.T) {
	kept := map[string]string{"n0/log": "of O_DSYNC"}
	for name, c := range map[string]struct {
		disks figures.Disks
		says  string
	}{
		"nothing stored":      {},
		"an empty wipe":       {disks: figures.Disks{Wiped: []string{"n0"}, Empty: []string{"n0"}}},
		"a file of the start": {disks: figures.Disks{Kept: kept}},
		"a doubtful file":     {figures.Disks{Kept: kept, MayHideLoss: "n0/log"}, "of O_DSYNC"},
		"and a checked one":   {figures.Disks{MayHideLoss: "n0/log", Checked: true}, "n0/log"},
		"a file outside":      {figures.Disks{Outside: "/log"}, "/log, which is outside"},
		"and one inside":      {figures.Disks{Outside: "/log", Checked: true}, "outside"},
		"an early cut":        {figures.Disks{Unreached: "n0/log"}, "had written n0/log"},
		"no delayed write":    {figures.Disks{Undelayed: true}, "delayed nothing"},
		"a delayed sync":      {disks: figures.Disks{Undelayed: true, DelayedSyncs: 1}},
	} {
		found := missedDiskFault(&Evidence{Disks: c.disks})
		if (found == nil) != (c.says == "") {
			t.Errorf("%s: got %+v", name, found)
		}
		for _, got := range found {
			isStrict := got.Official == checker.Valid && got.Strict == checker.Unknown
			if !isStrict || !strings.Contains(got.Text, c.says) {
				t.Errorf("%s: got %+v", name, got)
			}
		}
	}
	if found := missedDiskFault(&Evidence{DiskFailure: errors.New("no")}); len(found) != 1 {
		t.Errorf("a failure: got %+v", found)
	}
}

func TestCutsOfScenariosNeedNotKnowAFile(t *testing.T) {
	for disks, isMissed := range map[*figures.Disks]bool{
		{MayHideLoss: "n0/log"}: false, {MayHideLoss: "n0/log", Outside: "/log"}: true,
		{Checked: true, Outside: "/log"}: false,
	} {
		e := &Evidence{Disks: *disks, Facts: &figures.Facts{}}
		e.Test.Faults.InScenarios = "power-cut"
		if found := missedDiskFault(e); (found != nil) != isMissed {
			t.Errorf("%+v: got %+v", disks, found)
		}
	}
}
