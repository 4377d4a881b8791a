package bench

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/check"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/options"
	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testseed"
)

// textChecker checks texts as "maelraft check FILE" does.
type textChecker struct {
	*testing.T
	dir string
}

func (c textChecker) check(text string, opts CheckOptions) (check.Result, error) {
	_ = os.Remove(filepath.Join(c.dir, "history")) // ext4 would flush a file that is overwritten
	opts.Files = []string{writeFile(c.T, c.dir, "history", text)}
	r, err := Check(c.Context(), opts, io.Discard)
	if err != nil {
		return check.Result{}, err
	}
	return r.Histories[0], nil
}

// mustCheck names the workload only if the operations do not identify it.
func (c textChecker) mustCheck(text string, h *drawnHistory) check.Result {
	c.Helper()
	opts := optionsFor(h)
	got, err := c.check(text, opts)
	if err != nil && strings.Contains(err.Error(), "do not identify a workload") {
		opts.Workload = h.workload
		got, err = c.check(text, opts)
	}
	if err != nil {
		c.Fatalf("%v in\n%s", err, text)
	}
	return got
}

// optionsFor names the conventions of registers and transactions. A prefix, or a file without
// times, may lack the evidence of its origin.
func optionsFor(h *drawnHistory) CheckOptions {
	switch {
	case h.origin == fromJepsen:
		return CheckOptions{Conventions: "jepsen"}
	case h.origin == fromMaelstrom &&
		(h.workload == options.LinKV || options.IsTransactional(h.workload)):
		return CheckOptions{Conventions: "maelstrom"}
	}
	return CheckOptions{}
}

// forEachWorkload runs a property once for each workload, with its own draws.
func forEachWorkload(t *testing.T, property func(c textChecker, name string, draws *rand.Rand)) {
	t.Parallel()
	seed := testseed.Get(t)
	for i, name := range options.Workloads {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			property(textChecker{t, t.TempDir()}, name, rand.New(rand.NewPCG(seed, uint64(i))))
		})
	}
}

func TestNoPrefixOfAValidHistoryIsInvalid(t *testing.T) {
	forEachWorkload(t, func(c textChecker, workload string, draws *rand.Rand) {
		for left := short.Runs(4); left > 0; {
			h := drawHistory(draws, workload, false)
			whole := strings.Join(spelling{}.lines(h), "")
			got := c.mustCheck(whole, h)
			if got.Strict == checker.Invalid && !hasOnly(got, "no-success") {
				c.Fatalf("a correct cluster has %v:\n%s", got.Reasons, whole)
			}
			if got.Strict != checker.Valid {
				continue
			}
			left--
			s := spelling{isEDN: draws.IntN(2) == 0, lacksTimes: draws.IntN(3) == 0}
			if draws.IntN(2) == 0 {
				s.isSealed = h.origin == fromBench
				s.isText = s.isEDN && !s.isSealed
			}
			c.checkPrefixes(h, s)
		}
	})
}

// checkPrefixes cuts a history after each line, and within it.
func (c textChecker) checkPrefixes(h *drawnHistory, s spelling) {
	prefix := ""
	for _, line := range s.lines(h) {
		within := prefix + line[:1+h.IntN(len(line)-2)]
		got, _ := c.check(within, optionsFor(h))
		if got.Strict == checker.Invalid && !s.isText { // a cut text line may be a whole event
			c.Fatalf("cut within a line: %v\n%s", got.Reasons, within)
		}
		prefix += line
		got = c.mustCheck(prefix, h)
		if got.Strict == checker.Invalid && (s.isSealed || !hasOnly(got, unnoticedCuts(h)...)) {
			c.Fatalf("cut after a line: %v\n%s", got.Reasons, prefix)
		}
	}
}

// unnoticedCuts returns the rules that a prefix may break if nothing shows the cut. They are the
// exceptions in docs/bench/reference/histories.md.
func unnoticedCuts(h *drawnHistory) []string {
	switch {
	case h.origin == fromJepsen:
		return nil
	case options.IsKeyless(h.workload), h.workload == "kafka" && h.origin == fromBench:
		return []string{checker.SilentNode}
	}
	return []string{checker.SilentNode, "no-success"}
}

// hasOnly reports whether the strict verdict is invalid by no other rules than the named ones. A
// silent node may also be why a function never succeeded.
func hasOnly(got check.Result, rules ...string) bool {
	if got.Checked.Strict.Counts[checker.SilentNode] > 0 {
		rules = append(rules, "no-success")
	}
	for _, cause := range got.Causes {
		about := cause.Subject.OrReleased(cause.Anomaly, cause.Text)
		if cause.Strict == checker.Invalid && !slices.Contains(rules, about.Name) {
			return false
		}
	}
	return true
}

func TestAnotherSpellingGetsTheSameVerdict(t *testing.T) {
	forEachWorkload(t, func(c textChecker, workload string, draws *rand.Rand) {
		seen := map[checker.Verdict]bool{}
		for i := 0; i < short.Runs(20) || !seen[checker.Valid] || !seen[checker.Invalid]; i++ {
			h := drawHistory(draws, workload, i%2 == 0)
			plain := strings.Join(spelling{}.lines(h), "")
			want := c.mustCheck(plain, h)
			if seen[want.Strict] = true; i == 1000 {
				c.Fatalf("the histories have only the verdicts %v", seen)
			}
			for form := range 4 {
				c.checkSpelling(h, want, spelling{
					isEDN: form%2 == 0, lacksTimes: form/2 == 0, lacksIndexes: draws.IntN(2) == 0,
					draws: draws,
				})
			}
			if options.IsTransactional(workload) && h.origin != fromBench {
				c.checkWithoutInvocations(*h, spelling{
					isEDN: draws.IntN(2) == 0, lacksTimes: draws.IntN(2) == 0,
					lacksIndexes: draws.IntN(2) == 0, draws: draws,
				})
			}
		}
	})
}

func (c textChecker) checkSpelling(h *drawnHistory, want check.Result, s spelling) {
	text := strings.Join(s.lines(h), "")
	got := c.mustCheck(text, h)
	// Only their times show which reads of Maelstrom's g-set are final.
	lacksFinals := s.lacksTimes && h.workload == "g-set" && h.origin == fromMaelstrom
	saysSo := strings.Contains(strings.Join(got.Notes, " "), "which reads are final")
	if lacksFinals && saysSo && got.Strict == checker.Unknown {
		got.Strict = want.Strict
	}
	if got.Strict != want.Strict || got.Official != want.Official {
		c.Fatalf("strict %s and official %s, want %s and %s\n%v\n%v\n%s\n%s", got.Strict, got.Official,
			want.Strict, want.Official, got.Reasons, want.Reasons, text, spelling{}.lines(h))
	}
}

// checkWithoutInvocations compares a history that has only completions with one in which all
// transactions are invoked at the start, and so are concurrent.
func (c textChecker) checkWithoutInvocations(h drawnHistory, s spelling) {
	var invocations, completions []drawnEvent
	for i, e := range h.events {
		if e.kind == "invoke" || e.process < 0 {
			continue
		}
		e.process = i
		completions = append(completions, e)
		e.kind, e.cause, e.at = "invoke", "", 0
		invocations = append(invocations, e)
	}
	h.origin = fromJepsen
	s.lacksInvocations = true
	h.events = slices.Concat(invocations, completions)
	want := c.mustCheck(strings.Join(spelling{}.lines(&h), ""), &h)
	if !h.isFaulty && want.Strict != checker.Valid {
		c.Fatalf("a correct cluster has %v:\n%s", want.Reasons, spelling{}.lines(&h))
	}
	c.checkSpelling(&h, want, s)
}

func TestTransactionsWithoutInvocations(t *testing.T) {
	t.Parallel()
	const valid, invalid, unknown = checker.Valid, checker.Invalid, checker.Unknown
	var cases []formCase
	for _, c := range []struct {
		outcome, value, read, model string
		want                        checker.Verdict
		says                        string
	}{
		{"info", "[[:append 1 7]]", "[7]", "serializable", valid, ""},
		{"info", "[[:r 2] [:w 1 7]]", "7", "serializable", valid, ""},
		{"info", "[[:append 1 7]]", "[8]", "serializable", invalid, "phantom-element"},
		{"fail", "[[:w 1 7]]", "7", "read-uncommitted", valid, ""},
		{"fail", "[[:append 1 7]]", "[7]", "read-committed", invalid, "G1a"},
		{"info", ":timeout", "[7]", "serializable", unknown, "correct that value"},
		{"info", "nil", "7", "serializable", unknown, "correct that value"},
		{"info", "[[:append 1 nil]]", "[7]", "serializable", unknown, "correct that value"},
		{"fail", "nil", "[7]", "read-uncommitted", unknown, "correct that value"},
		{"fail", "nil", "[7]", "read-committed", invalid, "phantom-element"},
		{"ok", "[]", "[7]", "serializable", invalid, "satisfies no consistency model"},
		{"info", ":timeout", "nil", "serializable", valid, ""},
		{"info", "[[:append 1 7] [:r 2 :unknown]]", "nil", "serializable", valid, ""},
	} {
		cases = append(cases, formCase{
			name: fmt.Sprint(c.outcome, " ", c.value, " ", c.read, " ", c.model),
			text: fmt.Sprintf("{:process 0 :type :%s :f :txn :value %s}\n"+
				"{:process 1 :type :ok :f :txn :value [[:r 1 %s]]}\n", c.outcome, c.value, c.read),
			opts: CheckOptions{ConsistencyModels: c.model}, want: c.want, says: c.says,
		})
	}
	checkForms(t, append(cases, formCase{
		name: "unknown writes hide no cycle", want: invalid, says: "G1c",
		text: `{:process 0 :type :ok :value [[:append 1 1] [:r 2 [1]]]}
			{:process 1 :type :ok :value [[:append 2 1] [:r 1 [1]]]}
			{:process 2 :type :info}
			{:process 3 :type :ok :value [[:r 3 [1]]]}`,
	}))
}

// The drawn histories seldom or never have these forms.
func TestCheckOfRareCutsAndSpellings(t *testing.T) {
	t.Parallel()
	const (
		valid, invalid, unknown = checker.Valid, checker.Invalid, checker.Unknown

		header   = `{"workload":"g-set","nodes":["n0","n1"]}` + "\n"
		lines    = "0 :invoke :write 12\n0 :ok :write 12\n0 :invoke :read nil\n0 :ok :read "
		timedOut = "add; 1; info; 1 :error :net-timeout"
	)
	lateAdd := strings.Replace(ownHistory(both("add", "'node':'n0','value':1"),
		both("add", "'node':'n0','value':2"), "read; 'node':'n0','phase':'final'; 'value':[2]",
		"read; 'node':'n1','phase':'final'; 'value':[1,2]"), `"ok"`, `"info"`, 1)
	sealed := &strings.Builder{}
	w := history.NewWriter(sealed,
		history.Header{Workload: "g-set", Nodes: []string{"n0"}, Sealed: true})
	w.Write(history.Event{Type: history.Invocation, F: "read"})
	w.Write(history.Event{Index: 1, Type: string(history.Fail), F: "read"})
	w.Seal()
	checkForms(t, []formCase{
		{name: "text without a last line break", text: lines + "12", want: valid},
		{
			name: "a set that converges late", want: valid,
			text: serialEDN(true, "add; 1; ok; 1") +
				strings.ReplaceAll(serialEDN(true, "read; nil; ok; []"), ":time 0", ":time 2e10") +
				strings.ReplaceAll(serialEDN(true, "read; nil; ok; [1]"), ":time 0", ":time 3e10"),
		},
		{name: "text cut in a list", text: lines + "[[1]", want: unknown},
		{name: "text cut in a type", text: lines + "12\n0 :inv", want: unknown},
		{name: "text ends with a bracket", text: lines + "[1]", want: invalid},
		{name: "log ends with a remark", text: "jepsen.util: 0 :invoke :write 1\n" +
			"jepsen.util: 0 :ok :write 1\nDone", want: valid},
		{
			name: "a thread starts late", want: unknown,
			text: serialEDN(true, timedOut) + serialEDN(true, "add; 2; ok; 2") +
				serialEDN(true, "read; nil; ok; 3") + serialEDN(true, timedOut, "read; nil; ok; 0"),
		},
		{name: "a header and no times", text: header + lateAdd, want: valid},
		{
			name: "an add without a time", want: unknown, says: "which reads are final",
			text: serialEDN(false, "add; 1; ok; 1") +
				strings.ReplaceAll(serialEDN(true, "read; nil; ok; []"), ":time 0", ":time 2e10") +
				strings.ReplaceAll(serialEDN(true, "read; nil; ok; [1]"), ":time 0", ":time 3e10"),
		},
		{
			name: "no success and no final read", text: serialEDN(true, timedOut), want: unknown,
			opts: CheckOptions{Workload: "g-counter"}, says: "invalid as Maelstrom judges",
		},
		{
			name: "no success before a final read", want: invalid, says: "no add operation",
			text: serialEDN(true, timedOut, "read :final? true; nil; ok; 0"),
		},
		{name: "no success before a checksum", text: sealed.String(), want: invalid},
	})
}
