package systemtest

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/faults/disk"
	"maelraft/internal/bench/series"
	"maelraft/internal/testkit/short"
)

// journalFlag makes the test binary run as a lin-kv store. Its habit and its directory follow.
const journalFlag = "--journal"

// runJournal is a store of one node that appends each update to a file.
func runJournal(habit, dir string) int {
	path, flags := filepath.Join(dir, "journal"), os.O_CREATE|os.O_WRONLY|os.O_APPEND
	if habit == "stores elsewhere" {
		path = dir + ".journal"
	}
	stored, err := os.ReadFile(path)
	if habit == "needs a header" && err == nil && len(stored) == 0 {
		fmt.Fprintln(os.Stderr, "the journal has no header")
		return 1
	}
	if habit == "is interrupted" && err == nil {
		fmt.Fprintln(os.Stderr, "open: Interrupted system call")
		return 1
	}
	if habit == "needs a ring" {
		askForRing()
		return 1
	}
	if habit == "writes through" {
		flags |= os.O_SYNC
	}
	if habit == "writes through only once" {
		first, _ := os.OpenFile(path, flags|os.O_SYNC, 0o644)
		_ = first.Close()
		_ = os.WriteFile(filepath.Join(dir, "owner"), []byte("1"), 0o644)
	}
	journal, _ := os.OpenFile(path, flags, 0o644)
	if habit == "is huge" {
		ballast, _ := os.OpenFile(path+".big", os.O_CREATE|os.O_WRONLY, 0o644)
		for at := int64(0); at <= disk.MaxBytes; at += 64 << 10 {
			_, _ = ballast.WriteAt([]byte{1}, at)
		}
		_ = ballast.Close()
	}
	values := map[string]string{}
	for line := range strings.Lines(string(stored)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		values[key] = value
	}
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		m := gjson.Parse(in.Text())
		reply, key, update := executeOn(values, m.Get("body"))
		if update != "" {
			values[key] = update
			fmt.Fprintln(journal, key, update)
		}
		if update != "" && habit == "syncs" {
			_ = journal.Sync()
		}
		if update != "" && habit == "syncs later" {
			go func() { _ = journal.Sync() }()
		}
		reply["in_reply_to"] = m.Get("body.msg_id").Int()
		envelope := fields{"src": m.Get("dest").Str, "dest": m.Get("src").Str, "body": reply}
		_ = json.NewEncoder(os.Stdout).Encode(envelope)
	}
	return 0
}

// executeOn returns the reply to a request, and the new value of its key or "".
func executeOn(values map[string]string, body gjson.Result) (reply fields, key, update string) {
	kind, key := body.Get("type").Str, body.Get("key").Raw
	switch reply = (fields{"type": kind + "_ok"}); {
	case kind == "init":
	case kind == "write":
		update = body.Get("value").Raw
	case values[key] == "":
		reply = fields{"type": "error", "code": 20}
	case kind == "read":
		reply["value"] = json.RawMessage(values[key])
	case values[key] != body.Get("from").Raw:
		reply = fields{"type": "error", "code": 22}
	default:
		update = body.Get("to").Raw
	}
	return reply, key, update
}

func journalOptions(t *testing.T, habit, plan string) Request {
	o := toyOptions(t, 1.5)
	o.NodeCount, o.FinalReads, o.NemesisPlan = 1, true, writePlan(t, plan)
	o.NodeArgs, o.DataFlag = []string{journalFlag, habit}, toyData
	return o
}

func TestFaultsOfDisksInRealTime(t *testing.T) {
	short.Skip(t, "each row runs a process for seconds")
	t.Parallel()
	const cut, wipe = "1s end power-cut all", "1s end wipe all"
	for name, c := range map[string]struct {
		habit, plan string
		want        checker.Verdict
		says        []string
	}{
		"a sync": {"syncs", cut, checker.Valid, []string{"1 fault (power-cut)"}},
		"no sync": {"is lazy", cut, checker.Invalid, []string{
			"cut the power of n0 at 1.", "bytes of n0/journal.", "sync the file",
		}},
		"no sync, and only a kill": {"is lazy", "1s end kill all", checker.Valid, nil},
		"a cut after a kill": {"is lazy", "0.8s end kill all\n" + cut, checker.Invalid, []string{
			"cut the power of n0", "sync the file",
		}},
		"a reply before its sync": {
			"syncs later", cut, checker.Invalid, []string{"sync the file"},
		},
		"a sync that would end after the cut": {
			"syncs later", "0s 1.001s slow-disk n0 1m\n" + cut, checker.Invalid, []string{"sync the file"},
		},
		"no sync, and all survives": {"is lazy", cut + " keep=everything", checker.Valid, []string{
			"found unsynced data, which survived",
		}},
		"O_SYNC": {"writes through", cut, checker.Unknown, []string{
			"n0/journal was left unchanged", "O_SYNC",
		}},
		"O_SYNC only at first": {"writes through only once", cut, checker.Unknown, []string{
			"No power cut could check", "n0/journal was left unchanged", "call fsync",
		}},
		"O_SYNC on a slow disk": {
			"writes through", "1s end slow-disk n0 1s", checker.Unknown, []string{"delayed nothing"},
		},
		"an unused directory": {"stores elsewhere", cut, checker.Unknown, []string{
			"n0.journal, which is outside its directory", "--data-flag",
		}},
		"a cut before any write elsewhere": {
			"stores elsewhere", "0s 0.1s power-cut all", checker.Unknown, []string{"is outside"},
		},
		"a cut before any write": {"is lazy", "0s 0.1s power-cut all", checker.Invalid, []string{
			"the bench cut the power of n0",
		}},
		"a wipe of an unused directory": {"stores elsewhere", wipe, checker.Valid, []string{
			"Not checked: a wipe of n0 found no data",
		}},
		"a crash at the restart": {"needs a header", cut, checker.Invalid, []string{
			"no header", "must start from any files", "bytes of n0/journal.",
		}},
		"a wipe": {"syncs", wipe, checker.Invalid, []string{
			"wiped n0 at 1.", "no fault of their storage", "A wipe deleted the data of n0.",
		}},
		"a large directory": {"is huge", cut, checker.Unknown, []string{
			"could not cut the power of n0", "256 MiB",
		}},
		"io_uring": {"needs a ring", cut, checker.Unknown, []string{"got ENOSYS"}},
		"a slow disk": {"syncs", "0.3s 1.2s slow-disk n0 50ms", checker.Valid, []string{
			"1 fault (slow-disk)",
		}},
		"a slow disk without syncs": {"is lazy", "1s end slow-disk n0 1s", checker.Valid, []string{
			"No fault had an effect", "No node called a sync",
		}},
		"a disk that allows no write": {"syncs", "0s end slow-disk n0 3s", checker.Unknown, []string{
			"the plan may have prevented that",
		}},
		"a stalled disk that recovers": {"syncs", "0.2s 0.6s slow-disk n0 1m", checker.Valid, []string{
			"Withstood 1 fault (slow-disk)",
		}},
		"a pause in a slow sync": {
			"syncs", "0.9s 1.3s slow-disk n0 1m\n1s 1.1s pause n0", checker.Valid, []string{"1 pause"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			if err := disk.CanWatch(); err != nil && c.plan != wipe {
				t.Skip(err)
			}
			t.Parallel()
			out, o := &bytes.Buffer{}, journalOptions(t, c.habit, c.plan)
			o.FinalReads = !strings.Contains(c.plan, "slow-disk") || c.want == checker.Invalid
			r, err := series.Test(t.Context(), o, out)
			for attempt := 1; r.Busy != "" && attempt < 3; attempt++ { // that excuses the node
				out.Reset()
				r, err = series.Test(t.Context(), o, out)
			}
			if err != nil || r.Verdict != c.want {
				t.Fatalf("got %s, %v; want %s\n%s", r.Verdict, err, c.want, out)
			}
			wantInAnswer(t, out.String(), c.says...)
			if again := checkPath(t, r.Store).Verdict; again != c.want {
				t.Errorf("maelraft check says %s", again)
			}
		})
	}
}

// A node may refuse to start without its data, and need not expect EINTR from a disk.
func TestCrashThatTheBenchMayHaveCausedHasNoVerdictInRealTime(t *testing.T) {
	short.Skip(t, "it runs processes for seconds")
	if err := disk.CanWatch(); err != nil {
		t.Skip(err)
	}
	t.Parallel()
	const cut = "1s end power-cut all"
	for _, c := range []struct{ habit, plan, says string }{
		{"needs a header", "0.2s 0.2s wipe all\n" + cut, "A wipe deleted the data of n0."},
		{"is interrupted", cut, "SA_RESTART"},
	} {
		out := &bytes.Buffer{}
		_, err := series.Test(t.Context(), journalOptions(t, c.habit, c.plan), out)
		if !errors.As(err, new(*process.CrashError)) {
			t.Fatalf("got %v\n%s", err, out)
		}
		wantInAnswer(t, out.String(), "NO VERDICT", c.says)
	}
}

func TestSomeFaultsOfDisksNeedAPlan(t *testing.T) {
	o := toyOptions(t, 1)
	for _, o.Nemesis = range []string{"wipe", "kill,slow-disk"} {
		if err := o.Validate(); err == nil || !strings.Contains(err.Error(), "--nemesis-plan") {
			t.Errorf("%s: got %v", o.Nemesis, err)
		}
	}
}

func TestFaultsOfDisksAreRefusedEarly(t *testing.T) {
	for _, fault := range []string{"power-cut n0", "wipe n0", "slow-disk n0 1s"} {
		o := journalOptions(t, "syncs", "1s end "+fault)
		cannotWatch := disk.CanWatch()
		if fault == "wipe n0" {
			cannotWatch = nil
		}
		if err := o.Validate(); (err == nil) != (cannotWatch == nil) ||
			(err != nil && !strings.Contains(err.Error(), cannotWatch.Error())) {
			t.Errorf("%s: got %v, want %v", fault, err, cannotWatch)
		}
		o.DataFlag = ""
		if err := o.Validate(); err == nil || !strings.Contains(err.Error(), "--data-flag=") {
			t.Errorf("%s without a directory: got %v", fault, err)
		}
	}
}
