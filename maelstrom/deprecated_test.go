package maelstrom

import (
	"errors"
	"strings"
	"testing"

	"maelraft/raft/wal"
)

func TestRetiredFlagsWarnOnceAndTheNodeServes(t *testing.T) {
	yes, no := true, false
	for flag, o := range map[string]Options{
		"--no-cas-reads":    {Gone: Gone{CASReads: &no}},
		"--follow-the-load": {Gone: Gone{FollowTheLoad: &yes}},
		"--reads log":       {Reads: "log"},
		"--early-commit":    {Reads: "lease", EarlyCommit: &yes},
	} {
		replies, log, err := converse(o, "n1", initOne, `{"type":"read","key":1,"msg_id":2}`)
		if err != nil || len(replies) != 2 || !strings.Contains(replies[1], `"code":20`) {
			t.Errorf("%s: got %q, %v", flag, replies, err)
		}
		if !strings.Contains(log, flag) || strings.Count(log, "no effect") != 1 {
			t.Errorf("%s: want one warning, got:\n%s", flag, log)
		}
	}
}

func TestRunIDRefusesTheDirectoryOfAnotherRun(t *testing.T) {
	dir := t.TempDir()
	for range 2 {
		_, _, err := converse(Options{DataDir: dir, RunID: "first"}, "n1", initOne)
		must(t, err)
	}
	_, _, err := converse(Options{DataDir: dir, RunID: "second"}, "n1", initOne)
	if !errors.As(err, new(*wal.IdentityError)) {
		t.Errorf("got %v, want an IdentityError", err)
	}
}

func TestDeprecatedInspect(t *testing.T) {
	dir := t.TempDir()
	const write = `{"type":"write","key":"x","value":1,"msg_id":2}`
	if _, _, err := converse(Options{DataDir: dir}, "n1", initOne, write); err != nil {
		t.Fatal(err)
	}
	for _, withEntries := range []bool{false, true} {
		var out strings.Builder
		err := Inspect(dir, &out, withEntries)
		if err != nil || strings.Contains(out.String(), `"key":"x"`) != withEntries {
			t.Errorf("withEntries %v: got %v\n%s", withEntries, err, out.String())
		}
	}
}
