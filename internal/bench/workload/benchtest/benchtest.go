// Package benchtest helps to test workloads. It checks histories from files and from stubs.
// TestCatalog in package systemtest runs each workload on correct and faulty nodes.
package benchtest

import (
	"bytes"
	"io"
	"maps"
	"testing"
	"testing/synctest"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

// Judge runs a test in virtual time, and returns the result of Record.
func Judge(
	t *testing.T, c load.Cluster, create func(nodes []string) workload.Workload, o load.Options,
) (r checker.Result) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r = Record(t, c.Nodes(), create, func(w workload.Workload, to *history.Recorder) error {
			_, err := load.New(c, w, o, to).Drive(t.Context())
			return err
		})
	})
	return r
}

// Record checks the history that drive records. It also verifies two rules for all workloads:
// every anomaly has a Meaning, and a history gets the same result after a round trip through a
// file.
func Record(
	t *testing.T, nodes []string, create func(nodes []string) workload.Workload,
	drive func(workload.Workload, *history.Recorder) error,
) checker.Result {
	t.Helper()
	var file bytes.Buffer
	header := history.Header{Workload: "test", Nodes: nodes}
	w, recorder := create(nodes), history.NewRecorder(history.NewWriter(&file, header).Write)
	if err := drive(w, recorder); err != nil {
		t.Fatal(err)
	}
	r, again := check(w, recorder.History(header)), Read(t, &file, create)
	compare(t, "official", r.Official, again.Official)
	compare(t, "strict", r.Strict, again.Strict)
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
