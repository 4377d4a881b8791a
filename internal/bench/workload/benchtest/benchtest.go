// Package benchtest helps to test workloads. It runs a workload against an in-memory cluster, in
// virtual time, and checks the history.
package benchtest

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"testing"
	"testing/synctest"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

// Judge runs a test and returns the checker's result. It also verifies two rules for all workloads:
// every anomaly has a Meaning, and a history gets the same result after a round trip through a
// file.
func Judge(
	t *testing.T, c load.Cluster, create func(nodes []string) workload.Workload, o load.Options,
) (r checker.Result) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		var file bytes.Buffer
		header := history.Header{Workload: o.Workload, Nodes: c.Nodes(), Seed: o.Seed}
		out := history.NewWriter(&file, header)
		w := create(c.Nodes())
		record := history.NewRecorder(out.Write)
		if memory, ok := c.(*Cluster); ok {
			defer memory.busy.Wait() // virtual time stops when the test function returns
			if memory.OnStart != nil {
				memory.OnStart(record, o.Seed)
			}
		}
		h, err := load.New(c, w, o, record).Drive(t.Context())
		if _, ok := errors.AsType[*workload.Malformed](err); err != nil && !ok {
			t.Fatal(err)
		}
		r = check(w, h)
		again := Read(t, &file, create)
		compare(t, "official", r.Official, again.Official)
		compare(t, "strict", r.Strict, again.Strict)
	})
	return r
}

// Read reads a history from a file and checks it.
func Read(
	t *testing.T, file io.Reader, create func(nodes []string) workload.Workload,
) checker.Result {
	t.Helper()
	in, err := history.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	w := create(in.Nodes)
	h, err := in.Read(w.Empty)
	if err != nil {
		t.Fatal(err)
	}
	return check(w, h)
}

func check(w workload.Workload, h *history.History) checker.Result {
	r := w.Check(h)
	r.Strict.ReportMalformed(h)
	r.Strict.ReportFloods(h)
	return r
}

func compare(t *testing.T, name string, memory, file checker.Reading) {
	t.Helper()
	if memory.Verdict != file.Verdict || !maps.Equal(memory.Counts, file.Counts) {
		t.Errorf("%s: %s %v, but from a file %s %v",
			name, memory.Verdict, memory.Counts, file.Verdict, file.Counts)
	}
	for _, a := range memory.Anomalies {
		if a.Meaning == "" {
			t.Errorf("%s has no meaning", a.Name)
		}
	}
}
