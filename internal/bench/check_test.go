package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/series/exit"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/terminal"
)

// TestOfficialHistories compares our verdicts with those of the official
// Maelstrom and with what the strict reading must say. Maelstrom wrote each
// history, for a node with the behavior that its name gives.
func TestOfficialHistories(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name             string
		official, strict checker.Verdict
	}{
		{"stale-read", checker.Invalid, checker.Invalid},
		{"right-partition", checker.Valid, checker.Valid},
		{"unknown-writes", checker.Valid, checker.Valid},
		{"lost-write", checker.Invalid, checker.Invalid},
		{"blind-cas", checker.Invalid, checker.Invalid},
		{"definite-lie", checker.Invalid, checker.Invalid},
		{"stale-missing", checker.Valid, checker.Invalid},
		{"spurious-22", checker.Valid, checker.Invalid},
		{"null-read", checker.Valid, checker.Invalid},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			file := filepath.Join("workload", "linkv", "testdata", "lin-kv-"+c.name+".edn.gz")
			start := time.Now()
			got, text := mustCheck(t, CheckOptions{}, file)
			t.Logf("%v\n%s", time.Since(start), text)
			if got.Official != c.official || got.Strict != c.strict || got.Verdict != c.strict {
				t.Errorf("official %s, strict %s; want %s, %s", got.Official, got.Strict, c.official, c.strict)
			}
			if found := got.Histories[0].Checked.Strict.Anomalies; c.strict == checker.Invalid && found[0].Page == "" {
				t.Errorf("there is no picture of %v", found)
			}
		})
	}
}

// script builds a history of key 0 from steps such as "A write 1" and "A ok", where A is a process.
// A read's outcome includes its value: "B ok 1".
func script(t *testing.T, text string) string {
	t.Helper()
	type begun struct{ f, value string }
	open := map[string]begun{}
	var lines strings.Builder
	for i, line := range strings.Split(text, ";") {
		words := append(strings.Fields(line), "null")
		who, kind, code := words[0], words[1], ""
		o, busy := open[who]
		switch {
		case !busy:
			o = begun{kind, words[2]}
			open[who], kind = o, "invoke"
		case kind == "ok" && o.f == "read":
			o.value = words[2]
		case kind != "ok":
			number, _ := strconv.Atoi(kind)
			code, kind = fmt.Sprintf(`,"code":%d,"error":%q`, number, history.Code(number)), "fail"
		}
		if busy {
			delete(open, who)
		}
		fmt.Fprintf(&lines, `{"index":%d,"time":%d,"process":%d,"type":%q,"f":%q,"key":0,"value":%s%s}`+"\n", i, i, who[0], kind, o.f, o.value, code)
	}
	return writeFile(t, t.TempDir(), store.HistoryFile, lines.String())
}

func TestCheckReports(t *testing.T) {
	file := func(text string) string { return script(t, text) }
	valid := file("A write 1;A ok;A read;A ok 1")
	lie := file("A write 1;A ok;A read;A ok 1;A read;A 20")
	stale := file("A write 1;A ok;A write 2;A ok;A read;A ok 1")
	useless := file("A write 1;A ok;A cas [1,4];A 10")
	empty := writeFile(t, t.TempDir(), store.HistoryFile, "")
	for _, c := range []struct {
		name  string
		opts  CheckOptions
		code  int
		last  string
		words []string
	}{
		{"valid", CheckOptions{Files: []string{valid}}, exit.Valid, terminal.LineValid, []string{
			valid + ": 2 operations\n", "Checker: no anomalies found\n", "Verdict: valid\n",
		}},
		{"strictly invalid", CheckOptions{
			Files: []string{lie},
		}, exit.Invalid, terminal.LineInvalid, []string{
			"key-does-not-exist 1", "no anomalies found by Maelstrom's rules, anomalies found by the strict rules\n", "read: no such key",
			"Not valid: not-linearizable (1)",
		}},
		{"strictly invalid, with quirks", CheckOptions{
			Files: []string{lie}, MaelstromQuirks: true,
		}, exit.Valid, terminal.LineValid, []string{
			"read: no such key", "Not valid if judged strictly: ", "Verdict: valid as Maelstrom judges, invalid as judged strictly",
		}},
		{"invalid", CheckOptions{
			Files: []string{stale}, MaelstromQuirks: true,
		}, exit.Invalid, terminal.LineInvalid, []string{
			"Checker: anomalies found\n", "write 2: ok", "read 1: ok",
		}},
		{"no success", CheckOptions{
			Files: []string{useless},
		}, exit.Invalid, terminal.LineInvalid, []string{
			"Checker: no anomalies found\n", "no cas operation succeeded (1 tried)",
		}},
		{
			"nothing",
			CheckOptions{Files: []string{empty}},
			exit.Unknown, terminal.LineUnknown,
			[]string{"no operation was issued"},
		},
		{
			"the worst counts", CheckOptions{
				Files: []string{valid, stale, empty},
			}, exit.Invalid, terminal.LineInvalid, []string{valid, stale, empty},
		},
		{
			"models unknown",
			CheckOptions{Files: []string{"workload/txn/testdata/txn-rw-register-parrot.edn.gz"}},
			exit.Invalid, terminal.LineInvalid,
			[]string{"Note: transactions are checked against strict-serializable because"},
		},
		{
			"quiet", CheckOptions{
				Files: []string{stale, valid}, Quiet: true,
			}, exit.Invalid, terminal.LineInvalid, nil,
		},
	} {
		var out bytes.Buffer
		r, err := Check(t.Context(), c.opts, &out)
		if err != nil || exit.Code(r.Verdict) != c.code || !strings.HasSuffix(out.String(), c.last+"\n") {
			t.Errorf("%s: exit code %d, %v\n%s", c.name, exit.Code(r.Verdict), err, out.String())
		}
		for _, words := range c.words {
			if !strings.Contains(out.String(), words) {
				t.Errorf("%s: %q is missing:\n%s", c.name, words, out.String())
			}
		}
		if c.opts.Quiet && out.String() != c.last+"\n" {
			t.Errorf("quiet is\n%s", out.String())
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Check(ctx, CheckOptions{Files: []string{valid}}, io.Discard); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

// Elle judges every transaction of an EDN history, also after a pause or with a final mark.
func TestLateTransactionsAreJudged(t *testing.T) {
	t.Parallel()
	txn := func(second int, value, more string) string {
		const line = "{:time %d000000000 :type :%s :process 0 :f :txn :value [%s] %s}\n"
		return fmt.Sprintf(line, second, "invoke", value, more) +
			fmt.Sprintf(line, second, "ok", value, more)
	}
	load := txn(1, "[:append 4 1]", "") + txn(2, "[:r 4 [1]]", "") + txn(13, "[:append 4 2]", "")
	for read, want := range map[string]checker.Verdict{
		"[:r 4 [1 2]]": checker.Valid, "[:r 4 [1]]": checker.Invalid,
	} {
		for _, mark := range []string{"", ":final? true"} {
			file := writeFile(t, t.TempDir(), "history.edn", load+txn(24, read, mark))
			if r := checkPath(t, file); r.Official != want || r.Strict != want {
				t.Errorf("%s %s: %s, %s; want %s", read, mark, r.Official, r.Strict, want)
			}
		}
	}
}

func TestCheckNamesCountAndUnknownWorkload(t *testing.T) {
	t.Parallel()
	write := ownHistory(both("write", "'key':0,'value':1"))
	checkForms(t, []formCase{
		{name: "count", text: write, want: checker.Valid, says: ": 1 operation\n"},
		{
			name: "workload", text: write, opts: CheckOptions{Workload: "linkv"},
			says: `unknown workload "linkv"`,
		},
	})
}
