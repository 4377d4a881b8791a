package search

import (
	"reflect"
	"testing"

	"maelraft/internal/bench/checker/registers"
	"maelraft/internal/bench/virtual"
	"maelraft/scripts/python"
)

// retrying returns a search of one cluster, and then those for retries, of the Raft that retries.
func retrying(t *testing.T, args []string, edits ...string) Config {
	t.Helper()
	program := withSnapshots(t, args...)
	program.Args[2] = python.Edit(t, "../../../../docs/course/solutions/retries.py", edits...)
	return Config{Program: program, Seed: 1, Clusters: 1, Workers: 1, Retries: true}
}

// retryCluster returns the number of a cluster in a search of retrying.
func retryCluster(interlude, round int) int { return 2 + interlude*retryRounds + round }

func TestEachInterludeFindsItsMistake(t *testing.T) {
	skipIfShort(t)
	givesUp := []string{"        request.due, request.term =", `        if self.net.now() > 5:
            self.finish(request, raft.error(11, "no reply"))
        request.due, request.term =`}
	appendsAsNew := []string{"self.append(request.op)", "self.append(self.with_id(request.op))"}
	for _, c := range []struct {
		design, bug      string
		edits            []string
		interlude, round int
	}{
		{"timer", "table-only-on-leader", nil, 0, roundPlain},
		{"one-at-a-time", "result-not-kept", nil, 0, roundRotated},
		{"own-log", "retry-gets-new-id", nil, 0, roundUnaware},
		{"timer", "lower-number-skipped", nil, 0, roundOvertaken},
		{"timer", "", appendsAsNew, 1, roundUnaware},
		{"timer", "checked-before-append", nil, 2, roundPlain},
		{"timer", "refusal-passed-on", nil, 3, roundPlain},
		{"new-leader", "refusal-passed-on", nil, 4, roundPlain},
		{"timer", "", givesUp, 5, roundPlain},
		{"timer", "table-not-installed", nil, 6, roundPlain},
		{"timer", "table-not-restored", nil, 7, roundPlain},
	} {
		args := []string{"--design", c.design}
		if c.bug != "" {
			args = append(args, "--bug", c.bug)
		}
		_, f := playSearch(t, retrying(t, args, c.edits...), retryCluster(c.interlude, c.round))
		if f == nil || f.Rule != registers.NotLinearizable {
			t.Errorf("%+v: got %+v", c, f)
		}
	}
}

// Make course takes every design through the sixth stage.
func TestCorrectRetriesAreValid(t *testing.T) {
	skipIfShort(t)
	o, want := mustRun(t, retrying(t, nil)), retryRounds*len(interludes)
	if !o.Valid() || o.RetryClusters != want || o.Clusters != 1+want || o.Unreached > 0 {
		t.Errorf("%+v %+v", o, o.Finding)
	}
}

func TestDetectsOnlyRepeatedUpdates(t *testing.T) {
	skipIfShort(t)
	only := func(kind virtual.Kind) Config {
		return retrying(t, nil, "and self.is_due(request)", "and self.is_due(request) and "+
			`(request.term is None or request.op["type"] == "`+string(kind)+`")`)
	}
	for name, config := range map[string]Config{
		"after 5 s":        retrying(t, nil, "INTERVAL = 0.3", "INTERVAL = 5"),
		"for a new leader": retrying(t, []string{"--design", "new-leader"}),
		"only cas":         only(virtual.CAS),
		"only reads":       only(virtual.Read),
	} {
		s, err := newSearch(t.Context(), config)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := s.detectRetries(); err != nil || got != (name != "only reads") {
			t.Errorf("%s: got %v, %v", name, got, err)
		}
		s.close()
	}
}

func TestOutcomeWithoutRetriesStaysTheSame(t *testing.T) {
	skipIfShort(t)
	config := Config{Program: raft(t, ""), Seed: 1, Clusters: 1, Workers: 1}
	want := mustRun(t, config)
	config.Retries = true
	if got := mustRun(t, config); !got.Valid() || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
