package jepsenstore

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/counters"
	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/checker/registers"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result/wording"
)

// findings holds what the :workload part of the results is made from.
type findings struct {
	checker.Reading // the official one
	result          checker.Result
	ops             []*history.Op
	format          format
}

// workloadResults returns the :workload part of the results, with the keys of the Jepsen checker
// that Maelstrom uses for the workload.
func workloadResults(r Run, ops []*history.Op) table {
	f := findings{r.Checked.Official, r.Checked, ops, newFormat(r.History)}
	switch r.History.Workload {
	case "echo":
		return valid(f.Verdict).with("errors", f.examples(""))
	case "unique-ids":
		return f.uniqueIDs()
	case "broadcast", "g-set":
		return f.set()
	case "g-counter", "pn-counter":
		return f.counter()
	case "lin-kv":
		return f.registers()
	case "kafka":
		return f.logs()
	}
	return f.transactions(r)
}

func (f findings) count(name string) int {
	value, _ := f.result.Figure(name)
	return int(value)
}

// examples describes the anomalies of one name, or all of them if the name is "".
func (f findings) examples(name string) (all list) {
	for _, a := range f.Anomalies {
		if name != "" && a.Name != name {
			continue
		}
		var ops vector
		for _, o := range a.Ops[:min(len(a.Ops), maxExampleOps)] {
			ops = append(ops, literal(f.format.appendEDN(nil, completion(o))))
		}
		all = append(all, table{}.with("type", literal(":"+a.Name)).
			with("explanation", vector(listOf(a.Story.Strings()))).with("ops", ops))
	}
	return all
}

// maxExampleOps limits the operations that are listed for one anomaly.
const maxExampleOps = 32

// kinds returns the names of the anomalies as sorted keywords.
func (f findings) kinds() list {
	return list(keywords(slices.Collect(maps.Keys(f.Counts))))
}

// value returns the value of an operation's completion.
func value(o *history.Op) gjson.Result {
	text, _ := json.Marshal(o.Entry().Value) // the recorder has marshaled it before
	return gjson.ParseBytes(text)
}

// maxDuplicates is how many duplicated ids Jepsen lists.
const maxDuplicates = 48

func (f findings) uniqueIDs() table {
	var ids []gjson.Result
	times := map[string]int{}
	for _, o := range f.ops {
		if o.Outcome == history.OK {
			id := value(o)
			ids = append(ids, id)
			times[id.Raw]++
		}
	}
	edn := func(id gjson.Result) literal { return literal(appendJSON(nil, id)) }
	duplicated, span := table{}, vector{nil, nil}
	for _, id := range ids {
		if times[id.Raw] > 1 && len(duplicated) < maxDuplicates {
			duplicated = append(duplicated, entry{edn(id), times[id.Raw]})
			delete(times, id.Raw)
		}
	}
	if len(ids) > 0 {
		span = vector{edn(slices.MinFunc(ids, compareIDs)), edn(slices.MaxFunc(ids, compareIDs))}
	}
	t := valid(f.Verdict)
	for _, name := range []string{"attempted-count", "acknowledged-count", "duplicated-count"} {
		t = t.with(name, f.count(name))
	}
	return t.with("duplicated", duplicated).with("range", span)
}

// compareIDs orders numbers and strings by value, and arrays by length and then by their elements.
func compareIDs(a, b gjson.Result) int {
	if a.IsArray() && b.IsArray() {
		as, bs := a.Array(), b.Array()
		return cmp.Or(cmp.Compare(len(as), len(bs)), slices.CompareFunc(as, bs, compareIDs))
	}
	return cmp.Or(cmp.Compare(a.Num, b.Num), cmp.Compare(a.Str, b.Str), cmp.Compare(a.Raw, b.Raw))
}

// set has the results of Jepsen's set-full checker, which never finds duplicates.
func (f findings) set() table {
	t := table{}.with("worst-stale", f.worstStale()).with("duplicated-count", 0).
		with("valid?", validity(f.Verdict)).
		with(sets.LostCount, f.count(sets.LostCount)).with("lost", listOf(f.Lists["lost"])).
		with(sets.StableCount, f.count(sets.StableCount)).
		with(sets.StaleCount, f.count(sets.StaleCount)).with("stale", listOf(f.Lists["stale"])).
		with(sets.NeverRead, f.count(sets.NeverRead))
	if stable := f.quantiles("stable-latency"); stable != nil {
		t = t.with("stable-latencies", stable)
	}
	if lost := f.quantiles("lost-latency"); lost != nil {
		t = t.with("lost-latencies", lost)
	}
	return t.with(sets.Attempts, f.count(sets.Attempts)).
		with("never-read", listOf(f.Lists["never-read"])).with("duplicated", table{})
}

// quantiles returns the figures that are quantiles of the named latency.
func (f findings) quantiles(name string) (t table) {
	for _, figure := range f.result.Figures {
		if of, q, ok := wording.ParseQuantileName(figure.Name); ok && of == name {
			t = append(t, entry{literal(fmt.Sprint(q)), int(figure.Value)})
		}
	}
	return t
}

// worstStale lists the elements with the highest stable latencies.
func (f findings) worstStale() (worst list) {
	elements, latencies := f.Lists["stale"], f.Lists["stale-latencies"]
	order := make([]int, len(elements))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return latencies[b] - latencies[a] })
	for _, i := range order[:min(len(order), checker.MaxExamples)] {
		worst = append(worst, table{}.with("element", elements[i]).
			with("outcome", literal(":stable")).with("stable-latency", latencies[i]).
			with("lost-latency", nil))
	}
	return worst
}

func (f findings) counter() table {
	var finals, wrong, acceptable list
	for _, o := range history.ByReturn(f.ops) {
		if o.Phase == history.Final && o.Outcome == history.OK {
			finals = append(finals, literal(appendJSON(nil, value(o))))
		}
	}
	for _, a := range f.Anomalies {
		if a.Name == counters.WrongSum {
			wrong = append(wrong, literal(f.format.appendEDN(nil, completion(a.Ops[0]))))
		}
	}
	for bounds := range slices.Chunk(f.Lists["acceptable"], 2) {
		acceptable = append(acceptable, vector(listOf(bounds)))
	}
	var errors any
	if wrong != nil {
		errors = wrong
	}
	return valid(f.Verdict).with("errors", errors).with("final-reads", finals).
		with("acceptable", acceptable)
}

// registers has one result for each key. The first key that fails has an explanation.
func (f findings) registers() table {
	verdicts := map[int]checker.Verdict{}
	for _, v := range []checker.Verdict{checker.Valid, checker.Invalid, checker.Unknown} {
		for _, key := range f.Lists[string(v)+"-keys"] {
			verdicts[key] = v
		}
	}
	results, failures := table{}, vector{}
	for _, key := range slices.Sorted(maps.Keys(verdicts)) {
		v := verdicts[key]
		linearizable := valid(v)
		if v == checker.Invalid {
			if failures = append(failures, key); len(failures) == 1 {
				linearizable = linearizable.with("anomaly", f.examples(registers.NotLinearizable)[0])
			}
		}
		results = append(results, entry{key, table{}.with("linearizable", linearizable).
			with("timeline", valid(checker.Valid)).with("valid?", validity(v))})
	}
	return valid(f.Verdict).with("results", results).with("failures", failures)
}

func (f findings) logs() table {
	t := valid(f.Verdict)
	for _, name := range f.Kinds() {
		t = t.with(name, table{}.with("count", f.Counts[name]).with("errs", f.examples(name)))
	}
	causes := map[literal]bool{}
	for _, o := range f.ops {
		if o.Outcome == history.Info && o.Code != 0 && o.Entry().F != "crash" {
			causes[literal(appendError(nil, completion(o), appendString))] = true
		}
	}
	lag, _ := f.result.Figure(logs.WorstLag)
	return t.with("worst-realtime-lag", table{}.with("lag", lag)).
		with("bad-error-types", f.kinds()).with("error-types", f.kinds()).
		with("info-txn-causes", listOf(slices.Sorted(maps.Keys(causes))))
}

func (f findings) transactions(r Run) table {
	t := valid(f.Verdict)
	if len(f.Counts) == 0 {
		if r.History.Workload == "txn-rw-register" { // Maelstrom adds these keys to Elle's result
			t = t.with("anomaly-types", list{}).with("anomalies", nil)
		}
		return t
	}
	var anomalies table
	for _, name := range f.Kinds() {
		anomalies = anomalies.with(name, vector(f.examples(name)))
	}
	return t.with("anomaly-types", f.kinds()).with("anomalies", anomalies).
		with("not", keywords(r.Not)).with("also-not", keywords(r.AlsoNot))
}

func keywords(names []string) (all set) {
	for _, name := range slices.Sorted(slices.Values(names)) {
		all = append(all, literal(":"+name))
	}
	return all
}
