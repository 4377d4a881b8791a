package main

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"maelraft/internal/bench"
)

func TestBothCheckersAgreeOnGeneratedHistories(t *testing.T) {
	file := filepath.Join(t.TempDir(), "history.edn")
	for _, r := range []register{
		{ops: 500, clients: 4, values: 5},
		{ops: 300, clients: 3, values: 5, unknown: 0.02},
		{ops: 300, clients: 4, values: 99, stale: true},
	} {
		if err := r.save(file); err != nil {
			t.Fatal(err)
		}
		want := verdict(!r.stale)
		got, err := bench.Check(context.Background(),
			bench.CheckOptions{Files: []string{file}}, io.Discard)
		if err != nil || got.Verdict != want {
			t.Errorf("%v: maelraft says %s, %v", r, got.Verdict, err)
		}
		text, _ := os.ReadFile(file)
		if got, err := peerVerdict(strings.NewReader(string(text))); err != nil || got != want {
			t.Errorf("%v: the peer says %s, %v", r, got, err)
		}
	}
}

func TestBenchmarkRejectsAWrongVerdict(t *testing.T) {
	err := benchmark("false", io.Discard) // exit code 1 means invalid
	if err == nil || !strings.Contains(err.Error(), "the verdict is invalid, not valid") {
		t.Errorf("got %v", err)
	}
}
