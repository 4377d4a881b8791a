package systemtest

import (
	"html"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
	"maelraft/internal/bench/series/exit"
)

func echoAtOnce(n *sketch) { n.on["echo"] = func(m letter) { n.ok(m, payloadOf(m)) } }

// greetEarly makes n0 greet its peers 100 ms of virtual time before they answer init.
func greetEarly(n *sketch) {
	echoAtOnce(n)
	if n.id == "n0" {
		n.tellPeers("hello", nil)
	} else {
		time.Sleep(100 * time.Millisecond)
	}
}

func echoOnceLate(n *sketch) {
	n.on["echo"] = func(m letter) {
		n.after(replyTimeout+time.Second, func() { n.ok(m, payloadOf(m)) })
		echoAtOnce(n)
	}
}

func readLWW(n *sketch) {
	echoAtOnce(n)
	n.call("lww-kv", "read", fields{"key": 1}, func(letter) {})
}

func failFirstFinalRead(n *sketch) {
	sum, fails := 0, false
	n.after(settle, func() { fails = true })
	n.on["add"] = func(m letter) {
		sum += m.int("delta")
		n.ok(m, nil)
	}
	n.on["read"] = func(m letter) {
		if fails {
			n.fail(m, 11)
		} else {
			n.ok(m, fields{"value": sum})
		}
		fails = false
	}
}

func TestLeniencyWithholdsOnlyTheOfficialVerdict(t *testing.T) {
	t.Parallel()
	counter := Flags{Workload: "g-counter", NodeCount: 1}
	for name, m := range map[string]mistake{
		"held-message":    {node: greetEarly},
		"late-reply":      {node: echoOnceLate, options: Flags{TimeLimit: 8}},
		"retried-final":   {node: failFirstFinalRead, options: counter},
		"merged-replicas": {node: readLWW},
	} {
		m.page = true
		r, text := m.run(t, "echo")
		if exit.Code(r.Verdict) != 0 || r.Official != checker.Unknown || len(r.Findings) > 0 {
			t.Errorf("%s: %s, officially %s, with %v", name, r.Verdict, r.Official, r.Findings)
		}
		if len(r.Reasons) != 1 || !r.Causes[0].Subject.Is(subject.Of(subject.Leniency, name)) {
			t.Errorf("%s: the causes are %+v", name, r.Causes)
		}
		page, err := os.ReadFile(filepath.Join(r.Store, result.PageFile))
		note := judge.LeniencyNote(r.Causes)
		if err != nil || !strings.Contains(html.UnescapeString(string(page)), note) {
			t.Errorf("the page lacks %q: %v", note, err)
		}
		if !strings.Contains(text, note) || !strings.Contains(text, "\nVerdict: valid; seed") {
			t.Errorf("the output lacks %q or its verdict", note)
		}
		if len("  "+note) > 80 {
			t.Errorf("%q needs two rows", note)
		}
		again, err := bench.Check(t.Context(), bench.CheckOptions{Files: []string{r.Store}},
			io.Discard)
		if err != nil || again.Verdict != checker.Valid || again.Official != checker.Unknown {
			t.Errorf("%s: check says %s and %s: %v", name, again.Verdict, again.Official, err)
		}
	}
}

func TestMessageDeliveredOnTimeIsNoLeniency(t *testing.T) {
	t.Parallel()
	for _, o := range []Flags{{Latency: 200}, {MaelstromQuirks: true}} {
		r, _ := mistake{node: greetEarly, options: o}.run(t, "echo")
		if r.Official != checker.Valid {
			t.Errorf("officially %s: %q", r.Official, r.Reasons)
		}
	}
}

// On a busy machine the nodes start at different times, and the first greets the others.
func TestOwnNodeGetsMessagesBeforeInit(t *testing.T) {
	t.Parallel()
	o, err := toyOptions(t, 1).With(Flags{Workload: "echo"}).WithDefaultNode()
	if err != nil {
		t.Fatal(err)
	}
	r, text := mustRun(t, "greets", o, using(launchSketch(greetEarly)))
	if r.Official != checker.Valid || strings.Contains(text, saysLenient) {
		t.Errorf("officially %s: %q", r.Official, r.Reasons)
	}
}

func TestLeniencyChangesNoGrade(t *testing.T) {
	t.Parallel()
	nodes := toys(t, using(launchSketch(greetEarly)))
	x := take(t, "1", toyOptions(t, 1), nodes, "--node-count", "--time-limit")
	if x.grades.Verdict() != checker.Valid || !strings.Contains(x.text, "this run. "+saysLenient) {
		t.Errorf("%s: %s", x.grades.Verdict(), x.text)
	}
}
