package systemtest

import (
	"bufio"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/options/shell"
	"maelraft/internal/bench/series"
	"maelraft/internal/bench/terminal"
)

// The verdict is Maelstrom's, strict findings are warnings, and the output ends as Maelstrom's.
func TestMaelstromVerdict(t *testing.T) {
	t.Parallel()
	const (
		valid   = "\n :valid? true}\n\n\n" + terminal.LineValid + "\n"
		invalid = "\n :valid? false}\n\n\n" + terminal.LineInvalid + "\n"
		warning = "\nWARN by maelraft's strict rules: "
	)
	for _, c := range []struct{ defect, flags, says, never, end string }{
		{"none", "", "\n{:perf {", "WARN", valid},
		{"spoof", "", warning + "node", "Not valid", valid},
		{"null-read", "", warning, "Anomaly", valid},
		{"lost-write", "", "\nAnomaly: ", "Not valid", invalid},
		{"mute", "", "\nNot valid: no ", warning + "no ", invalid},
		{"none", "--availability total", "\nNot valid: 0.", "WARN", invalid},
	} {
		o := maelstromOptions(t, "-n n0 -n n1 --concurrency 2n --rate 100 --time-limit 1 --seed 7 "+c.flags)
		_, text, err := run(t, c.defect, o)
		if err != nil || !strings.HasSuffix(text, c.end) {
			t.Errorf("%s: the output does not end with %q: %v", c.defect, c.end, err)
		}
		if !strings.Contains(text, c.says) || strings.Contains(text, c.never) {
			t.Errorf("%s: the output must have %q and not %q", c.defect, c.says, c.never)
		}
	}
}

// runOnTerminal returns what a terminal of 80x24 and jepsen.log get of a test.
func runOnTerminal(t *testing.T, o Request, nodes process.Launcher) (text, log string) {
	synctest.Test(t, func(t *testing.T) {
		terminal := newScreen()
		r, _ := series.Test(onMachine(t.Context(), nodes), o, terminal) // the output has the error
		text, log = terminal.String(), readFile(t, r.Store, "jepsen.log")
	})
	return text, log
}

// idNode returns nodes of unique-ids that have the given handler.
func idNode(generate func(*sketch, letter)) process.Launcher {
	return launchSketch(func(n *sketch) { n.on["generate"] = func(m letter) { generate(n, m) } })
}

func TestMaelstromExplainsOnlyOnATerminal(t *testing.T) {
	t.Setenv("NO_COLOR", "1")
	const ids = "-w unique-ids --node-count 2 --rate 20 --time-limit 1 --seed 7"
	const keys = "--node-count 2 --concurrency 2n --rate 50 --time-limit 1 --seed 7"
	repeats := idNode(func(n *sketch, m letter) {
		if n.id == "n0" {
			n.ok(m, fields{"id": 1})
		}
	})
	exits := launch(func(_ []string, _ *gate, in io.Reader, out io.WriteCloser, _ io.Writer) int {
		_, _ = bufio.NewReader(in).ReadString('\n')
		fmt.Fprintln(out, `{"src":"c0","dest":"n0","body":{"type":"init_ok","in_reply_to":1}}`)
		_, _ = bufio.NewReader(in).ReadString('\n')
		time.Sleep(time.Millisecond) // in virtual time; the bench judges a line after it routes it
		return 3
	})
	for _, c := range []struct {
		flags   string
		nodes   process.Launcher
		says    []string
		closing string
	}{
		{ids, repeats, []string{"INVALID", "duplicate-id", "time: 1 at n1."}, terminal.LineInvalid},
		{keys, launchToy("spoof"), []string{"VALID", "The reason: node"}, terminal.LineValid},
		{ids + " --node-count 1", exits, []string{"NO VERDICT", "status 3", "Before that"}, ""},
		{
			"-w txn-list-append --rate 0 --time-limit 1 --seed 7", launchToy("none"),
			[]string{"UNKNOWN", "no transaction committed"},
			terminal.LineUnknown,
		},
	} {
		o := maelstromOptions(t, c.flags)
		o.Added.Program = shell.Program{Name: "./maelstrom", Linked: true}
		text, log := runOnTerminal(t, o, c.nodes)
		_, answer, _ := strings.Cut(text, "\nResult: ")
		for _, want := range append(c.says, "Repeat: ./maelstrom test ") {
			if !strings.Contains(strings.Join(strings.Fields(answer), " "), want) {
				t.Errorf("the answer lacks %q:\n%s", want, text)
			}
		}
		if strings.Count(answer, "\n") > 23 || strings.Contains(answer, "--maelstrom-quirks") {
			t.Errorf("the answer is too long, or offers a flag that is refused:\n%s", answer)
		}
		_, piped, _ := run(t, "none", o, using(c.nodes))
		for _, output := range []string{text, log, piped} {
			if !strings.HasSuffix(output, c.closing+"\n") {
				t.Errorf("the output does not end with %q:\n%s", c.closing, output)
			}
		}
		if strings.Contains(log+piped, "Result:") {
			t.Errorf("the log or the pipe has the answer:\n%s\n%s", log, piped)
		}
	}
}

func TestMaelstromEndsWithTheMapIfNothingNeedsExplaining(t *testing.T) {
	t.Setenv("NO_COLOR", "1")
	o := maelstromOptions(t, "-w unique-ids --node-count 1 --time-limit 1 --seed 7")
	text, _ := runOnTerminal(t, o, idNode(func(n *sketch, m letter) {
		n.ok(m, fields{"id": m.int("msg_id")})
	}))
	if !strings.HasSuffix(text, " :valid? true}\n\n\n"+terminal.LineValid+"\n") {
		t.Error(text)
	}
}

// Maelstrom's Raft tutorial watches elections without clients, with any number of threads.
func TestMaelstromRateZero(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]checker.Verdict{
		"lin-kv": checker.Valid, "unique-ids": checker.Valid,
		"txn-list-append": checker.Unknown, "txn-rw-register": checker.Invalid,
	} {
		o := maelstromOptions(t, "--node-count 1 --rate 0 --time-limit 3 -w "+name)
		r, text, err := run(t, "none", o)
		if err != nil || r.Verdict != want || r.Figures.Operations.Total != 0 || r.Figures.Seconds < 3 {
			t.Errorf("%s: %s after %v s, want %s: %v", name, r.Verdict, r.Figures.Seconds, want, err)
		}
		if strings.Contains(text, "no transaction committed") == (want == checker.Valid) {
			t.Errorf("%s: the output does not explain the verdict", name)
		}
	}
}

// Each thread makes one final read, which is not repeated after a timeout.
func TestMaelstromFinalReads(t *testing.T) {
	t.Parallel()
	o := maelstromOptions(t, "-w g-counter --node-count 2 --concurrency 3 --rate 0 --time-limit 1")
	var e *judge.Evidence
	mustRun(t, "mute", o, keeping(&e))
	reads := map[string]int{}
	for _, op := range judge.InPhase(e.History.Ops, history.Final) {
		reads[op.Node]++
	}
	if reads["n0"] != 2 || reads["n1"] != 1 {
		t.Errorf("final reads by node: %v", reads)
	}
}
