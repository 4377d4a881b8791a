package run

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/summary"
	"maelraft/internal/bench/workload/linkv"
	"maelraft/maelstrom/transport"
)

// The files of a running cluster's test come from the bench's proxies, and not from the nodes.
func TestDiagnosisReadsOnlyTheFilesOfTheBenchsOwnNodes(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const exception = "Traceback (most recent call last):\n  File \"n.py\", line 1\nKeyError: 7\n"
	err := os.CopyFS(filepath.Join(dir, store.LogsDir),
		fstest.MapFS{"n0.log": {Data: []byte(exception)}})
	if err != nil {
		t.Fatal(err)
	}
	for _, cluster := range [][]*transport.Remote{nil, {{}}} {
		op := &history.Op{
			Operation: &linkv.Read{}, Node: "n0", Outcome: history.Info, Code: history.Timeout,
		}
		e := &judge.Evidence{Dir: dir, History: &history.History{Ops: []*history.Op{op}}}
		e.Test.Nodes.Cluster = cluster
		var r store.Result
		r.Conclude(result.Causes{{Text: "no reply", Strict: checker.Invalid, Op: op}})
		Explain(&r, e)
		evidence := fmt.Sprint(summary.FirstFinding(r.Result).Evidence)
		if strings.Contains(evidence, "KeyError") != (cluster == nil) {
			t.Errorf("the cluster %v has the evidence %s", cluster, evidence)
		}
	}
}
