package systemtest

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"maelraft/internal/bench"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/store"
)

const twoLeaders = `{"id":1,"src":"n0","dest":"n2","sent_ns":1,"body":{"type":"append_entries","term":1}}
{"id":2,"src":"n1","dest":"n2","sent_ns":2,"body":{"type":"append_entries","term":1}}
{"note":"2 messages"}
`

func TestNodeThatIsNoRaft(t *testing.T) {
	o := toyOptions(t, 0.2)
	r, text, err := run(t, "", o)
	if err != nil || r.Verdict != checker.Valid || r.Raft != nil ||
		strings.Contains(text, "Raft:") {
		t.Fatal(err, text)
	}
	writeFile(t, r.Store, network.MessagesFile, twoLeaders)
	checked, text := mustCheck(t, bench.CheckOptions{Raft: true}, r.Store)
	if checked.Verdict != checker.Invalid || !strings.Contains(text, "one-leader-per-term (§5.2)") {
		t.Error(text)
	}
	file := filepath.Join(r.Store, store.HistoryFile)
	onlyHistory := bench.CheckOptions{Files: []string{file}, Raft: true}
	if _, err := bench.Check(t.Context(), onlyHistory, io.Discard); err == nil {
		t.Error("check --raft accepted a history without messages")
	}

	o.Raft = true
	r, text, err = run(t, "", o)
	if err != nil || r.Verdict != checker.Invalid ||
		!strings.Contains(text, "recognizable Raft message") {
		t.Error(err, text)
	}
}
