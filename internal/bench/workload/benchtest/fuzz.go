package benchtest

import (
	"bytes"
	"testing"

	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

// Fuzz verifies that a workload checks every readable history without a panic.
func Fuzz(f *testing.F, create func(nodes []string) workload.Workload, histories ...string) {
	for _, text := range histories {
		f.Add([]byte(text))
	}
	f.Fuzz(func(_ *testing.T, text []byte) {
		in, err := history.NewReader(bytes.NewReader(text))
		if err != nil {
			return
		}
		w := create(in.Nodes)
		if h, err := in.Read(w.Empty); err == nil {
			w.Check(h)
		}
	})
}
