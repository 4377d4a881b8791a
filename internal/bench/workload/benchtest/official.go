package benchtest

import (
	"maps"
	"os"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/workload"
)

// Official is a history that the official Maelstrom wrote, with Maelstrom's results.
type Official struct {
	File    string // in testdata
	Verdict checker.Verdict
	Figures map[string]float64
	// Found counts the anomalies that Maelstrom reported. If it is nil, they are not compared.
	Found map[string]int
	// Strict counts the anomalies that the strict check must find, by name.
	Strict map[string]int
}

// Agree verifies that a workload reproduces Maelstrom's verdicts and figures.
func Agree(t *testing.T, create func(nodes []string) workload.Workload, all []Official) {
	t.Helper()
	for _, o := range all {
		t.Run(o.File, func(t *testing.T) {
			file, err := os.Open("testdata/" + o.File)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = file.Close() }() // it was only read
			r := Read(t, file, create)
			if r.Official.Verdict != o.Verdict {
				t.Errorf("official: %s", r.Official.Verdict)
			}
			if o.Found != nil && !maps.Equal(r.Official.Counts, o.Found) {
				t.Errorf("official: found %v, want %v", r.Official.Counts, o.Found)
			}
			for name, want := range o.Figures {
				if got, ok := r.Figure(name); !ok || got != want {
					t.Errorf("%s is %v, want %v", name, got, want)
				}
			}
			compare(t, "strict",
				r.Strict, checker.Reading{Verdict: r.Strict.Verdict, Counts: o.Strict})
			if valid := r.Strict.Verdict == checker.Valid; valid != (len(o.Strict) == 0) {
				t.Errorf("strict: %s", r.Strict.Verdict)
			}
		})
	}
}
