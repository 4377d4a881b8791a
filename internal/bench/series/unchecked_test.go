package series

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/store"
)

// stderrOf returns what a function prints on stderr. The test must not be parallel.
func stderrOf(t *testing.T, run func()) string {
	file, err := os.Create(filepath.Join(t.TempDir(), "stderr"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	own := os.Stderr
	os.Stderr = file
	defer func() { os.Stderr = own }()
	run()
	text, _ := os.ReadFile(file.Name())
	return string(text)
}

func TestQuietAndJSONSayWhatWasNotChecked(t *testing.T) {
	const note = "found no file"
	for _, args := range []string{"--seeds 1..2", "--challenge 3b", "--challenge all"} {
		words := []string{"--quiet", "--bin", os.Args[0], "--store", t.TempDir()}
		j, err := parser()(append(words, strings.Fields(args)...))
		if err != nil {
			t.Fatal(err)
		}
		j.Runner = func(context.Context, options.Request, io.Writer) (store.Result, error) {
			r := store.Result{}
			r.Official, r.Strict, r.Verdict = checker.Valid, checker.Valid, checker.Valid
			r.Faults.Effective, r.Store = map[string]int{"power-cut": 1}, t.TempDir()
			return r, nil
		}
		var stages Grades
		stdout := &bytes.Buffer{}
		stderr := stderrOf(t, func() { stages, err = j.Run(t.Context(), stdout) })
		if !strings.Contains(stderr, note) || strings.Count(stdout.String(), "\n") != 1 {
			t.Fatalf("%s: %v; stdout has %q, and stderr %q", args, err, stdout, stderr)
		}
		stage := printed(t, stages, err).Stages[0]
		if len(stage.Unchecked) != 1 || !strings.Contains(stage.Tests[0].Unchecked[0].Text, note) {
			t.Errorf("%s: the document has %+v", args, stage)
		}
	}
}
