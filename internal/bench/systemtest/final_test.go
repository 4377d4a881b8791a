package systemtest

import (
	"strings"
	"testing"
	"time"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/faults"
)

// Final reads heal all faults and read every key at every node. The statistics exclude them.
func TestFinalReads(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		defect, flag string
		strict       checker.Verdict
		says         string
	}{
		{"none", toyData, checker.Valid, ""},
		{"mute", toyData, checker.Invalid, "final operations got no result"},
	} {
		t.Run(c.defect+c.flag, func(t *testing.T) {
			t.Parallel()
			o := toyOptions(t, 5)
			o.Nemesis, o.NemesisInterval, o.DataFlag, o.FinalReads, o.Rate = "kill,partition", 0.7, c.flag, true, 50
			if c.defect != "none" {
				o.Nemesis = faults.None
			}
			r, text, err := run(t, c.defect, o)
			if err != nil || r.Strict != c.strict || !strings.Contains(strings.Join(r.Reasons, "\n"), c.says) {
				t.Fatalf("%v %v %v", r.Strict, r.Reasons, err)
			}
			f := r.Finals
			if f == nil || f.Asked == 0 || f.Asked%3 != 0 || (f.Served == f.Asked) == (c.defect == "mute") || !strings.Contains(text, "Final operations: ") {
				t.Fatalf("%+v", f)
			}
			events := readFile(t, r.Store, "history.jsonl")
			invoked := strings.Count(events, `"invoke"`)
			if tries := invoked - r.Figures.Operations.Total; tries < f.Served {
				t.Errorf("%d operations, %d in the figures, and %d final reads", invoked, r.Figures.Operations.Total, f.Served)
			}
			times, nodes := 0, 0
			for _, k := range r.Figures.Kills {
				times, nodes = times+k.Times, nodes+k.Nodes
			}
			if struck := strings.Count(events, `"start-kill"`); times != struck || nodes < times ||
				(times > 0) != strings.Contains(text, "Kills: ") {
				t.Errorf("%+v, and %d kills", r.Figures.Kills, struck)
			}
		})
	}
}

func TestFinalReadIsRetriedOnlyIfThatCanHelp(t *testing.T) {
	t.Parallel()
	deafFrom := func(from time.Duration) func(*sketch) {
		return func(n *sketch) {
			newSetNode(n)
			n.after(from, func() { n.deaf = true })
		}
	}
	gossiping := func(n *sketch) {
		deafFrom(time.Second)(n)
		n.every(100*time.Millisecond, func() { n.tellPeers("hello", nil) })
	}
	malformed := func(n *sketch) { newSetNode(n).on["read"] = func(m letter) { n.ok(m, nil) } }
	slow := func(n *sketch) {
		newSetNode(n)
		var delay time.Duration
		n.after(time.Second, func() { delay = 2 * replyTimeout })
		n.after(25*time.Second, func() { delay = 0 })
		for kind, handle := range n.on {
			n.on[kind] = func(m letter) { n.after(delay, func() { handle(m) }) }
		}
	}
	one := Flags{NodeCount: 1}
	for _, c := range []struct {
		name    string
		node    func(*sketch)
		options Flags
		retried bool
		want    checker.Verdict
	}{
		{"malformed", malformed, one, false, checker.Invalid},
		{"silent since the load", deafFrom(time.Second), one, false, checker.Invalid},
		{"silent after a fault", gossiping, cutOften, true, checker.Invalid},
		{"partition without effect", deafFrom(time.Second), cutOften, false, checker.Invalid},
		{"served the whole load", deafFrom(settle), one, true, checker.Invalid},
		{"slow", slow, one, true, checker.Valid},
	} {
		r, _ := mistake{node: c.node, options: c.options}.run(t, "broadcast")
		retried := seconds(r.Finals.Seconds) > settle+replyTimeout+time.Second
		if retried != c.retried || r.Verdict != c.want {
			t.Errorf("%s: %s after %.1f s", c.name, r.Verdict, r.Finals.Seconds)
		}
	}
}

// With quirks, a malformed reply fails no test. It must not hide the result of the next read.
func TestQuirksRetryAMalformedFinalReadOnce(t *testing.T) {
	t.Parallel()
	reads := 0
	node := func(n *sketch) {
		newSetNode(n)
		n.after(settle, func() { n.on["read"] = func(m letter) { reads++; n.ok(m, nil) } })
	}
	mistake{node: node, options: Flags{NodeCount: 1, MaelstromQuirks: true}}.run(t, "broadcast")
	if reads != 2 {
		t.Errorf("the node got %d final reads", reads)
	}
}

func TestFinalReadsObeyTheLimits(t *testing.T) {
	t.Parallel()
	for _, o := range []Flags{
		{Workload: "txn-list-append", MaxTxnLength: 2},
		{Workload: "txn-rw-register", KeyCount: 2, MaxWritesPerKey: 1},
	} {
		r, _ := mistake{node: new(lossyDisk).serving(o.Workload), options: o}.run(t, o.Workload)
		longest := 0
		for line := range strings.Lines(readFile(t, r.Store, "history.jsonl")) {
			if e := gjson.Parse(line); e.Get("phase").Str == "final" {
				longest = max(longest, int(e.Get("value.#").Int()))
			}
		}
		if longest != 2 {
			t.Errorf("%s: a final read has %d keys", o.Workload, longest)
		}
	}
}
