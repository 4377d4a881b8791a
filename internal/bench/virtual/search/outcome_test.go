package search

import (
	"slices"
	"testing"

	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/virtual"
)

func TestInconclusiveOverSeveralClusters(t *testing.T) {
	// cluster returns a result in which a rule was checked, unless there is a reason why not.
	cluster := func(served int, why string) virtual.Result {
		r := virtual.Result{Served: served}
		r.Raft.Rules = []result.RaftRule{{Name: "rule", Checked: why == "", Why: why}}
		r.Raft.Inconclusive, r.Raft.Messages = []string{why}, 1
		return r
	}
	good, leaderless := cluster(1, ""), cluster(1, "no leader")
	optional, withdrawn, undecided := leaderless, cluster(1, "unreadable"), good
	optional.Raft.Unchecked = map[string]raftcheck.Lack{"rule": {Optional: true}}
	withdrawn.Raft.Unchecked = map[string]raftcheck.Lack{"rule": {Refutable: true}}
	undecided.Undecided = []string{"gave up"}
	type results = []virtual.Result
	for name, c := range map[string]struct {
		config   Config
		clusters results
		want     []string
	}{
		"checked once":      {Config{}, results{leaderless, good, cluster(0, "no leader")}, nil},
		"never checked":     {Config{}, results{leaderless, leaderless}, []string{"no leader"}},
		"ignored":           {Config{Ignored: []string{"rule"}}, results{leaderless}, nil},
		"optional":          {Config{}, results{optional}, nil},
		"nothing served":    {Config{}, results{cluster(0, "")}, []string{reasonNothingServed}},
		"nothing requested": {Config{NoRequests: true}, results{cluster(0, "")}, nil},
		"finding withdrawn": {Config{}, results{good, withdrawn, good}, []string{"unreadable"}},
		"checker gave up":   {Config{}, results{good, undecided, good}, []string{"gave up"}},
	} {
		var total tally
		for _, r := range c.clusters {
			total.add(played{result: r})
		}
		if got := total.inconclusive(c.config); !slices.Equal(got, c.want) {
			t.Errorf("%s: got the reasons %q, want %q", name, got, c.want)
		}
	}
}
