package judge

import (
	"errors"
	"strings"
	"testing"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/figures"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/process"
)

func TestWhichCrashesAPowerCutMakesInvalid(t *testing.T) {
	lost := figures.Disks{Lost: map[string]int64{"n0/log": 1}}
	wiped := figures.Disks{Lost: lost.Lost, Wiped: []string{"n0"}}
	crash := &process.CrashError{Tail: []string{"bad header"}}
	interrupted := &process.CrashError{Tail: []string{"fsync: Interrupted system call"}}
	other := errors.New("EINTR")
	for name, c := range map[string]struct {
		e                   *Evidence
		isInvalid, getsHint bool
	}{
		"after a loss":    {&Evidence{Watched: true, Disks: lost, Failure: crash}, true, false},
		"without a loss":  {&Evidence{Watched: true, Failure: crash}, false, false},
		"after a wipe":    {&Evidence{Watched: true, Disks: wiped, Failure: crash}, false, false},
		"no crash":        {&Evidence{Watched: true, Disks: lost, Failure: other}, false, false},
		"EINTR":           {&Evidence{Watched: true, Disks: lost, Failure: interrupted}, false, true},
		"unwatched EINTR": {&Evidence{Failure: interrupted}, false, false},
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
		disks         figures.Disks
		service, says string
	}{
		"nothing stored":    {},
		"an empty wipe":     {disks: figures.Disks{Wiped: []string{"n0"}, Empty: []string{"n0"}}},
		"a durable file":    {disks: figures.Disks{Kept: kept}},
		"a doubtful file":   {figures.Disks{Kept: kept, MayHideLoss: "n0/log"}, "", "of O_DSYNC"},
		"and a checked one": {disks: figures.Disks{MayHideLoss: "n0/log", Checked: true}},
		"a file outside":    {figures.Disks{Outside: "/log"}, "", "/log, which is outside"},
		"and timestamps":    {figures.Disks{Outside: "/log"}, "lin-tso", "outside"},
		"and lin-kv":        {figures.Disks{Outside: "/log"}, "lin-kv", ""},
		"and seq-kv":        {figures.Disks{Outside: "/log"}, "seq-kv", ""},
		"and lww-kv":        {figures.Disks{Outside: "/log"}, "lww-kv", ""},
		"an early cut":      {figures.Disks{Unreached: "n0/log"}, "", "had written n0/log"},
		"no delayed write":  {figures.Disks{Undelayed: true}, "", "delayed nothing"},
		"a delayed sync":    {disks: figures.Disks{Undelayed: true, DelayedSyncs: 1}},
	} {
		e := &Evidence{Disks: c.disks, Facts: &figures.Facts{}}
		e.Facts.Net.Services = map[string]network.Uses{c.service: {Requests: 1}}
		found := missedDiskFault(e)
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
