package sets_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/history"
	"maelraft/internal/testkit/short"
)

// op returns an operation between two event indexes. Events are one millisecond apart.
func op(node string, phase history.Phase, outcome history.Outcome, from, to int) *history.Op {
	at := func(i int) history.Moment { return history.Moment{Index: i, Time: time.Duration(i) * time.Millisecond} }
	return &history.Op{Node: node, Phase: phase, Outcome: outcome, Invoked: at(from), Returned: at(to)}
}

func setOf(elements ...int) history.Set {
	all, twice := history.NewRanges(elements...)
	return history.Set{Elements: all, Twice: twice, Given: true}
}

// drawHistory draws adds and reads that overlap at random.
func drawHistory(draws *rand.Rand) (adds []sets.Add, reads []sets.Read) {
	places := draws.Perm(40)
	outcomes := []history.Outcome{history.OK, history.OK, history.Fail, history.Info}
	for i := 0; i < len(places); i += 2 {
		from, to := min(places[i], places[i+1]), max(places[i], places[i+1])
		o := op("n0", history.Load, outcomes[draws.IntN(4)], from, to)
		if i < 16 {
			adds = append(adds, sets.Add{Op: o, Element: i / 2})
			continue
		}
		var elements []int
		for e := range 9 {
			if draws.IntN(3) > 0 {
				elements = append(elements, e)
			}
		}
		reads = append(reads, sets.Read{Op: o, Set: setOf(elements...)})
	}
	return adds, reads
}

// byTheBook classifies one element as Jepsen defines it, by examining every read.
func classifyNaively(a sets.Add, reads []sets.Read) string {
	known, present, absent := 1000, -1, -1
	if a.Outcome == history.OK {
		known = a.Returned.Index
	}
	for _, r := range reads {
		switch {
		case r.Outcome != history.OK || r.Returned.Index < a.Invoked.Index:
		case r.Elements.Has(a.Element):
			known, present = min(known, r.Returned.Index), max(present, r.Invoked.Index)
		default:
			absent = max(absent, r.Invoked.Index)
		}
	}
	switch {
	case present > absent:
		return fmt.Sprintf("stable after %d ms", max(0, absent-known)*min(1, absent+1))
	case known < absent:
		return "lost"
	}
	return "never read"
}

func TestOfficialReading(t *testing.T) {
	t.Parallel()
	draws := rand.New(rand.NewPCG(1, 1))
	for range max(short.Runs(2000), 300) {
		adds, reads := drawHistory(draws)
		count := map[string]float64{}
		longest := 0
		for _, a := range adds {
			verdict := classifyNaively(a, reads)
			var latency int
			if _, err := fmt.Sscanf(verdict, "stable after %d ms", &latency); err == nil {
				longest, verdict = max(longest, latency), "stable"
				if latency > 0 {
					count["stale"]++
				}
			}
			count[verdict]++
		}
		r := sets.Check(&history.History{}, "element", adds, reads)
		for name, want := range map[string]float64{
			sets.Attempts: 8, sets.StableCount: count["stable"], sets.LostCount: count["lost"],
			sets.NeverRead: count["never read"], sets.StaleCount: count["stale"], sets.MaxLatency: float64(longest),
		} {
			if got, _ := r.Figure(name); got != want {
				t.Fatalf("%s is %v, want %v", name, got, want)
			}
		}
		want := checker.Valid
		if count["lost"] > 0 {
			want = checker.Invalid
		} else if count["stable"] == 0 {
			want = checker.Unknown
		}
		if r.Official.Verdict != want {
			t.Fatalf("%s with %v", r.Official.Verdict, count)
		}
	}
}

// Each case changes a small valid history so that it breaks at most one rule.
func TestStrictRules(t *testing.T) {
	t.Parallel()
	type parts struct {
		h     history.History
		adds  []sets.Add
		reads []sets.Read
	}
	kill := history.Note{Index: 13, F: "start-kill", Value: []byte(`{"nodes":["n1"]}`)}
	readAgain := func(p *parts) {
		p.reads = append(p.reads, sets.Read{Op: op("n1", history.Load, history.OK, 15, 16)})
	}
	const onlyRead = sets.Lost + " [n1 got element 3 at 6ms " +
		"n1 did not acknowledge it, but n1 returned it in a read at "
	for _, test := range []struct {
		name   string
		change func(*parts)
		want   string // an anomaly and its description
	}{
		{"valid", func(*parts) {}, ""},
		{"a node lacks an element", func(p *parts) { p.reads[3].Set = setOf(1) }, sets.Lost + " [n0 acknowledged element 0 at 1ms n1 did not have it at the end]"},
		{"lost in a partition", func(p *parts) {
			p.h.Notes = []history.Note{{F: "start-partition", Value: []byte(`{"grudge":{"n1":["n0"]}}`)}}
			p.reads[3].Set = setOf(1)
		}, sets.Lost + " [n0 acknowledged element 0 at 1ms, while it was partitioned from n1 n1 did not have it at the end]"},
		{"lost in a kill", func(p *parts) {
			p.h.Notes = []history.Note{{Index: 2, Time: 2e6, F: "start-kill", Value: []byte(`{"nodes":["n0"]}`)}}
			p.reads[0].Set, p.reads[1].Set, p.reads[2].Set, p.reads[3].Set = setOf(1), setOf(1), setOf(1), setOf(1)
		}, sets.Lost + " [n0 acknowledged element 0 at 1ms n0 was killed at 2ms no node had it at the end]"},
		{"a duplicate", func(p *parts) { p.reads[0].Set = setOf(0, 1, 0) }, sets.Duplicate + " [n0 returns element 0 more than once at 11ms]"},
		{"never added", func(p *parts) { p.reads[2].Set = setOf(-1, 0, 1) }, sets.Phantom + " [n0 returns element -1, which no client added]"},
		{"not an integer", func(p *parts) { p.reads[0].Foreign = []string{`"0"`} }, sets.Phantom + ` [n0 returns "0", a string, and not the number 0]`},
		{"it was refused", func(p *parts) { p.reads[2].Set = setOf(0, 1, 2) }, sets.Phantom + " [n1 rejected element 2 at 5ms (temporarily-unavailable), but n0 returns it]"},
		{"it was added later", func(p *parts) {
			p.adds = append(p.adds, sets.Add{Op: op("n0", history.Load, history.OK, 30, 31), Element: 5})
			p.reads[2].Set = setOf(0, 1, 5)
		}, sets.Phantom + " [n0 returns element 5 at 21ms, but no client added it until 30ms]"},
		{"forgotten", readAgain, sets.Forgotten + " [n1 has element 1 at 13ms, but no longer at 15ms]"},
		{
			"read, and lost in a kill",
			func(p *parts) {
				kill := kill
				kill.Index, kill.Time = 14, 14*time.Millisecond
				p.reads[1].Set, p.h.Notes = setOf(1, 3), []history.Note{kill}
			},
			onlyRead + "13ms n1 was killed at 14ms no node had it at the end]",
		},
		{
			"read, and never passed on",
			func(p *parts) { p.reads[1].Set, p.reads[3].Set = setOf(1, 3), setOf(0, 1, 3) },
			onlyRead + "13ms n0 did not have it at the end]",
		},
		{
			"only in the last final read", func(p *parts) { p.reads[3].Set = setOf(0, 1, 3) },
			onlyRead + "23ms n0 did not have it at the end]",
		},
		{"the first of a node's two final reads is stale", func(p *parts) {
			p.reads = append(p.reads,
				sets.Read{Op: op("n1", history.Final, history.OK, 18, 19), Set: setOf(1)})
		}, sets.Lost + " [n0 acknowledged element 0 at 1ms n1 did not have it at the end]"},
		{
			"no final reply", func(p *parts) { p.reads[3].Outcome = history.Fail },
			checker.SilentNode + " [n1 was asked once and gave no result]",
		},
		{"null", func(p *parts) { p.reads[0].Set = history.Set{} }, ""},
	} {
		p := parts{
			h: history.History{Header: history.Header{Nodes: []string{"n0", "n1"}}},
			adds: []sets.Add{
				{Op: op("n0", history.Load, history.OK, 0, 1), Element: 0},
				{Op: op("n0", history.Load, history.OK, 2, 3), Element: 1},
				{Op: op("n1", history.Load, history.Fail, 4, 5), Element: 2},
				{Op: op("n1", history.Load, history.Info, 6, 7), Element: 3},
			},
			reads: []sets.Read{
				{Op: op("n0", history.Load, history.OK, 10, 11), Set: setOf(0, 1)},
				{Op: op("n1", history.Load, history.OK, 12, 13), Set: setOf(1)},
				{Op: op("n0", history.Final, history.OK, 20, 21), Set: setOf(0, 1)},
				{Op: op("n1", history.Final, history.OK, 22, 23), Set: setOf(0, 1)},
			},
		}
		p.adds[2].Code = history.Unavailable
		test.change(&p)
		r := sets.Check(&p.h, "element", p.adds, p.reads).Strict
		var got []string
		for _, a := range r.Anomalies {
			got = append(got, fmt.Sprint(a.Name, " ", a.Story.Strings()))
		}
		if strings.Join(got, "; ") != test.want || (r.Verdict == checker.Valid) != (test.want == "") {
			t.Errorf("%s: %s, %s; want %s", test.name, r.Verdict, strings.Join(got, "; "), test.want)
		}
	}
}

// A forgotten element is reported once, not for every later read.
func TestForgottenElementIsReportedOnce(t *testing.T) {
	t.Parallel()
	h := &history.History{Nodes: []string{"n0"}}
	var reads []sets.Read
	for i, set := range []history.Set{setOf(1, 2), setOf(2), setOf(2), setOf(2), setOf(1), setOf()} {
		reads = append(reads, sets.Read{Op: op("n0", history.Load, history.OK, 2*i, 2*i+1), Set: set})
	}
	if n := sets.Check(h, "element", nil, reads).Strict.Counts[sets.Forgotten]; n != 3 {
		t.Errorf("%d elements were forgotten, not 1, 2 and 1 again", n)
	}
}

// crowded returns a history of many operations at 25 nodes.
func crowded(ops, lag int) (h *history.History, adds []sets.Add, reads []sets.Read) {
	h = &history.History{}
	for i := range 25 {
		h.Nodes = append(h.Nodes, fmt.Sprint("n", i))
	}
	for i := range ops {
		node, phase := h.Nodes[i%25], history.Load
		if i >= ops-25 {
			phase = history.Final
		}
		o := op(node, phase, history.OK, 2*i, 2*i+1)
		if i%2 == 0 && phase == history.Load {
			adds = append(adds, sets.Add{Op: o, Element: len(adds)})
			continue
		}
		all := history.Ranges{{From: 0, To: len(adds) - 1}}
		if i%25 == 7 && lag > 0 { // this node has only one in lag elements
			all = nil
			for e := 0; e < len(adds); e += lag {
				all = append(all, history.Range{From: e, To: e})
			}
		}
		reads = append(reads, sets.Read{Op: o, Elements: all, Given: true})
	}
	return h, adds, reads
}

// A large valid history is checked correctly and quickly.
func TestManyReads(t *testing.T) {
	t.Parallel()
	h, adds, reads := crowded(short.Runs(60_000), 0)
	r := sets.Check(h, "element", adds, reads)
	if median, _ := r.Figure(sets.MedianLatency); r.Official.Verdict != checker.Valid || r.Strict.Verdict != checker.Valid || median != 0 {
		t.Errorf("%+v", r)
	}
}

func BenchmarkCheck(b *testing.B) {
	for _, lag := range []int{0, 2} {
		h, adds, reads := crowded(60_000, lag)
		b.Run(fmt.Sprint("lag ", lag), func(b *testing.B) {
			for b.Loop() {
				sets.Check(h, "element", slices.Clone(adds), slices.Clone(reads))
			}
		})
	}
}

// The story of a lost element tells the nodes that once had it from those that never had it.
func TestStoryOfLoss(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		before, last history.Set // what n1 returns
		own          history.Set // the final read of n0, which acknowledged the add
		want         string
	}{
		{setOf(), setOf(), setOf(7), "n1 did not have it at the end"},
		{setOf(7), setOf(), setOf(7), "n1 had it earlier, but not in the final read"},
		{setOf(), setOf(), setOf(), "n0 and n1 did not have it at the end"},
	} {
		h := &history.History{Nodes: []string{"n0", "n1"}}
		r := sets.Check(h, "element", []sets.Add{{Op: op("n0", history.Load, history.OK, 0, 1), Element: 7}}, []sets.Read{
			{Op: op("n1", history.Load, history.OK, 2, 3), Set: test.before},
			{Op: op("n1", history.Final, history.OK, 20, 21), Set: test.last},
			{Op: op("n0", history.Final, history.OK, 22, 23), Set: test.own},
		}).Strict
		i := slices.IndexFunc(r.Anomalies, func(a checker.Anomaly) bool { return a.Name == sets.Lost })
		if i < 0 || r.Anomalies[i].Story.Strings()[1] != test.want {
			t.Errorf("%+v: %+v", test, r.Anomalies)
		}
	}
}

// If the official and the strict count of lost elements differ, the summary explains why.
func TestSummaryExplainsLostCounts(t *testing.T) {
	t.Parallel()
	h := &history.History{Nodes: []string{"n0", "n1"}}
	add := sets.Add{Op: op("n0", history.Load, history.OK, 0, 1), Element: 7}
	for _, test := range []struct {
		last history.Set // of all reads, at n0
		want string
	}{{setOf(7), "at the end: 1. Maelstrom's lost-count, which considers only the last read of the whole cluster: 0"}, {setOf(), ""}} {
		r := sets.Check(h, "element", []sets.Add{add}, []sets.Read{
			{Op: op("n1", history.Final, history.OK, 20, 21), Set: setOf()},
			{Op: op("n0", history.Final, history.OK, 22, 23), Set: test.last},
		})
		if !strings.HasSuffix(r.Summary, test.want) || (r.Summary == "") != (test.want == "") {
			t.Errorf("%q, want %q", r.Summary, test.want)
		}
	}
}

// The table shows when each node first returned the lost elements, with the nodes that lack the
// most first. The chart shows how many each node lacks.
func TestLostTableAndChart(t *testing.T) {
	t.Parallel()
	h := &history.History{
		Nodes: []string{"n0", "n1", "n2"},
		Notes: []history.Note{{F: "start-partition", Value: []byte(`{"grudge":{"n2":["n0"]}}`)}},
	}
	adds := []sets.Add{{Op: op("n0", history.Load, history.OK, 1, 2), Element: 0}, {Op: op("n1", history.Load, history.OK, 3, 4), Element: 1}}
	read := func(node string, phase history.Phase, at int, elements ...int) sets.Read {
		return sets.Read{Op: op(node, phase, history.OK, at, at+1), Set: setOf(elements...)}
	}
	r := sets.Check(h, "element", adds, []sets.Read{
		read("n1", history.Load, 5, 0, 1), read("n0", history.Final, 10, 0, 1),
		read("n1", history.Final, 12, 0), read("n2", history.Final, 14),
	})
	var lines []string
	for _, row := range r.Strict.Anomalies[slices.IndexFunc(r.Strict.Anomalies, func(a checker.Anomaly) bool { return a.Name == sets.Lost })].Table.Rows {
		line := row.Name
		for _, c := range row.Cells {
			line += ", " + c.Text
		}
		lines = append(lines, line)
	}
	want := "acknowledged at, 2ms, 4ms\nn2, never (partitioned), never\nn1, 6ms, lost it\nn0, acknowledged, 11ms"
	if got := strings.Join(lines, "\n"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	for i, lacks := range []float64{0, 1, 2} {
		points := r.Chart.Lines[i].Points
		if last := points[len(points)-1]; last.High != lacks {
			t.Errorf("%s lacks %v in the end, want %v", r.Chart.Lines[i].Name, last.High, lacks)
		}
	}
}

// A loss without a fault is reported first, even among many losses during faults.
func TestFaultFreeLossIsReportedFirst(t *testing.T) {
	t.Parallel()
	h := &history.History{
		Nodes: []string{"n0", "n1"},
		Notes: []history.Note{{F: "start-partition"}, {Index: 40, F: "stop-partition"}},
	}
	var adds []sets.Add
	for i := range 30 {
		adds = append(adds, sets.Add{Op: op("n0", history.Load, history.OK, 2*i, 2*i+1), Element: i})
	}
	r := sets.Check(h, "element", adds, []sets.Read{{Op: op("n1", history.Final, history.OK, 90, 91), Set: setOf()}}).Strict
	if r.Counts[sets.Lost] != 30 || len(r.Anomalies) != checker.MaxExamples {
		t.Fatalf("%+v", r)
	}
	for i, want := range []string{"element 20 at 41ms", "element 0 at 1ms"} {
		if a := r.Anomalies[i]; !strings.HasSuffix(a.Story.Strings()[0], want) ||
			!strings.Contains(want, "element "+a.Table.Head[1]+" ") {
			t.Errorf("%d: %+v", i, a)
		} else if !strings.Contains(a.Table.Caption, "8 of 30") {
			t.Errorf("the table does not count all lost elements: %s", a.Table.Caption)
		}
	}
}

// A read is wrong about an acknowledged add. About any other, it only contradicts another read.
func TestLossLeadsWithItsSizeAndOffenders(t *testing.T) {
	t.Parallel()
	adds := []sets.Add{
		{Op: op("n0", history.Load, history.OK, 0, 3100), Element: 0},
		{Op: op("n0", history.Load, history.OK, 1, 9400), Element: 1},
		{Op: op("n0", history.Load, history.OK, 2, 9900), Element: 2},
		{Op: op("n0", history.Load, history.Info, 3, 4), Element: 3},
	}
	reads := []sets.Read{
		{Op: op("n0", history.Load, history.OK, 9500, 9501), Set: setOf(0, 1, 3)},
		{Op: op("n0", history.Final, history.OK, 20_000, 20_001), Set: setOf(2)},
	}
	r := sets.Check(&history.History{Nodes: []string{"n0"}}, "element", adds, reads)
	for _, reading := range []checker.Reading{r.Strict, r.Official} {
		const want = "2 of 3 acknowledged elements are lost, between 3.1 and 9.4 s: "
		if got := reading.Anomalies[0].Meaning; !strings.HasPrefix(got, want) {
			t.Errorf("the first anomaly means %q", got)
		}
		for _, a := range reading.Anomalies {
			want := history.Ops(reads[1:])
			if slices.Contains(a.Ops, adds[3].Op) {
				want = history.Ops(reads)
			}
			if !slices.Equal(a.Offenders(), want) {
				t.Errorf("%v blames %d operations, want %d", a.Story, len(a.Offenders()), len(want))
			}
		}
	}
}

func TestNoFinalReadIsTheCause(t *testing.T) {
	h := &history.History{Nodes: []string{"n0"}}
	adds := []sets.Add{{Op: op("n0", history.Load, history.OK, 0, 1), Element: 1}}
	both := sets.Check(h, "element", adds, nil)
	r := both.Strict
	if r.Verdict != checker.Unknown || !strings.Contains(fmt.Sprint(r.Doubts), "no final read") {
		t.Errorf("%+v", r)
	}
	if both.Official.Verdict != checker.Unknown {
		t.Errorf("officially %+v", both.Official)
	}
}

func TestElementThatWasOnlyReadIsNotCalledAcknowledged(t *testing.T) {
	t.Parallel()
	h := &history.History{Nodes: []string{"n0", "n1", "n2"}}
	adds := []sets.Add{{Op: op("n0", history.Load, history.Info, 0, 1), Element: 7}}
	r := sets.Check(h, "element", adds, []sets.Read{
		{Op: op("n0", history.Load, history.OK, 2, 3), Set: setOf(7)},
		{Op: op("n0", history.Final, history.OK, 20, 21), Set: setOf(7)},
		{Op: op("n1", history.Final, history.OK, 22, 23), Set: setOf()},
	}).Explain(map[string]string{sets.Lost: "It was acknowledged."})
	text := fmt.Sprint(r.Official.Anomalies, r.Strict.Anomalies, r.Strict.Anomalies[0].Table)
	if strings.Contains(text, "acknowledged") {
		t.Error(text)
	}
	if rows := r.Strict.Anomalies[0].Table.Rows; rows[0].Name != "first read at" ||
		rows[0].Cells[0].Text != "3ms" || rows[1].Name != "n1" {
		t.Errorf("%+v", rows)
	}
	if points := r.Chart.Lines[1].Points; points[len(points)-1].High != 1 {
		t.Errorf("the chart does not show that n1 lacks it: %+v", points)
	}
}

func TestMoreUnacknowledgedLossesThanExamples(t *testing.T) {
	t.Parallel()
	const n = checker.MaxExamples + 1
	var adds []sets.Add
	for i := range n {
		adds = append(adds, sets.Add{Op: op("n0", history.Load, history.Info, 2*i, 2*i+1), Element: i})
	}
	all := history.Set{Elements: history.Ranges{{From: 0, To: n - 1}}}
	r := sets.Check(&history.History{Nodes: []string{"n0"}}, "element", adds,
		[]sets.Read{
			{Op: op("n0", history.Load, history.OK, 30, 31), Set: all},
			{Op: op("n0", history.Final, history.OK, 32, 33)},
		})
	if r.Official.Counts[sets.Lost] != n || r.Strict.Counts[sets.Lost] != n {
		t.Errorf("official %v, strict %v", r.Official.Counts, r.Strict.Counts)
	}
}

func TestFinalReadOfAnUnlistedNodeProvesNothing(t *testing.T) {
	t.Parallel()
	h := &history.History{Nodes: []string{"n0"}}
	adds := []sets.Add{{Op: op("n0", history.Load, history.OK, 0, 1), Element: 1}}
	reads := []sets.Read{{Op: op("n1", history.Final, history.OK, 2, 3), Set: setOf(1)}}
	if r := sets.Check(h, "element", adds, reads).Strict; r.Verdict != checker.Unknown {
		t.Errorf("%+v", r)
	}
}
