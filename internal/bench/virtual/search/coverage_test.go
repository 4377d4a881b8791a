package search

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/history"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/virtual"
	"maelraft/internal/bench/workload/linkv"
)

// withRules returns a cluster in which the rules a and b were checked, unless there is a reason why
// not.
func withRules(a, b raftcheck.Lack) played {
	var p played
	p.result.Raft.Rules = []result.RaftRule{
		{Name: "a", Checked: a.Reason == "", Why: a.String()},
		{Name: "b", Checked: b.Reason == "", Why: b.String()},
	}
	p.result.Raft.Unchecked = map[string]raftcheck.Lack{"a": a, "b": b}
	return p
}

func TestCoverageNamesRulesThatWereOff(t *testing.T) {
	var none raftcheck.Lack
	leaderless := raftcheck.Lack{Reason: "no leader", NoOccasion: true}
	members := raftcheck.Lack{Reason: "members"}
	unreadable := raftcheck.Lack{Reason: "no leader", Example: "n1 sent x"}
	another := raftcheck.Lack{Reason: "no leader", Example: "n2 sent y"}
	good, a, b := withRules(none, none), []string{"a"}, []string{"b"}
	for name, c := range map[string]struct {
		clusters       []played
		ignored, rules []string
		gaps           []Gap
	}{
		"no occasion in one": {
			[]played{withRules(none, leaderless), good}, nil, []string{"a", "b"}, nil,
		},
		"no occasion in any": {
			[]played{withRules(none, leaderless), withRules(leaderless, leaderless)},
			nil, a,
			[]Gap{{b, 2, "no leader", "no leader"}},
		},
		"off in some": {
			[]played{good, withRules(none, members), withRules(members, members)},
			nil, nil,
			[]Gap{{[]string{"b", "a"}, 2, "members", "members"}},
		},
		"unreadable, with two examples": {
			[]played{good, withRules(unreadable, none), withRules(another, none)},
			nil, b,
			[]Gap{{a, 2, "no leader (n1 sent x)", "no leader"}},
		},
		"ignored": {[]played{withRules(none, members)}, b, a, nil},
	} {
		var total tally
		for _, p := range c.clusters {
			total.add(p)
		}
		got := total.Coverage(Config{Ignored: c.ignored})
		sameGaps := reflect.DeepEqual(got.Gaps, append([]Gap{}, c.gaps...))
		if !slices.Equal(got.Rules, c.rules) || !sameGaps {
			t.Errorf("%s: got %v and %v, want %v and %v", name, got.Rules, got.Gaps, c.rules, c.gaps)
		}
		if strings.Contains(got.Line(), "not checked") != (c.gaps != nil) {
			t.Errorf("%s: the line is %q", name, got.Line())
		}
	}
}

func TestCoverageSaysWhatNeverHappened(t *testing.T) {
	disks := Config{Program: virtual.Config{DataFlag: virtual.DefaultDataFlag}}
	for _, c := range []struct {
		config Config
		events Events
		want   string // in the only sentence
	}{
		{disks, Events{1, 1, 1, 1, 1, 0, true}, ""},
		{disks, Events{}, "no leader"},
		{disks, Events{1, 0, 0, 1, 0, 0, false}, "as committed"},
		{disks, Events{1, 1, 0, 1, 1, 0, true}, "truncated: play more"},
		{disks, Events{1, 1, 1, 0, 1, 0, true}, "restarted: play more"},
		{disks, Events{1, 1, 1, 1, 0, 0, true}, "some were sent"},
		{disks, Events{1, 1, 1, 1, 0, 0, false}, "lower your threshold to 3 entries"},
		{Config{NoRequests: true}, Events{Elections: 1}, "pass --data-flag"},
	} {
		never := Outcome{Events: c.events}.Coverage(c.config).Never
		if len(never) != min(len(c.want), 1) || !strings.Contains(strings.Join(never, ""), c.want) {
			t.Errorf("%s: got %q, want %q", c.events.List(), never, c.want)
		}
	}
}

func TestCoverageNamesAFunctionThatWasNeverServed(t *testing.T) {
	var total tally
	events := Events{1, 1, 1, 1, 1, 0, true}
	total.add(played{events: events, result: virtual.Result{Ops: []*history.Op{
		{Operation: &linkv.Read{}, Outcome: history.OK},
		{Operation: &linkv.Read{}, Outcome: history.Info, Code: history.Timeout},
		{Operation: &linkv.CAS{}, Outcome: history.Fail, Code: history.NotSupported},
	}}})
	never := total.Coverage(Config{Program: virtual.Config{DataFlag: virtual.DefaultDataFlag}}).Never
	if !reflect.DeepEqual(never, []string{"no cas was served"}) || total.Unserved.Count != 2 {
		t.Errorf("got %q and %+v", never, total.Unserved)
	}
}

func TestWhatCannotBeReadMayHaveHappened(t *testing.T) {
	disks := Config{Program: virtual.Config{DataFlag: virtual.DefaultDataFlag}}
	unreadable := raftcheck.Result{Unreadable: "a message lacks term"}
	for _, p := range []played{
		{result: virtual.Result{Raft: unreadable}},
		{
			result: virtual.Result{Raft: raftcheck.Result{HidesSnapshots: true}},
			events: Events{1, 1, 1, 1, 0, 0, false},
		},
	} {
		var total tally
		total.add(p)
		if never := total.Coverage(disks).Never; len(never) > 0 {
			t.Errorf("%+v: got %q", p.result.Raft, never)
		}
	}
}

func TestCoverageCountsCalmPhases(t *testing.T) {
	var total tally
	for _, calm := range []virtual.CalmResult{
		{Passed: true},
		{},
		{Skipped: "members"},
		{Skipped: "members"},
		{Skipped: "unreadable: x", Reason: "unreadable"},
		{Skipped: "unreadable: y", Reason: "unreadable"},
	} {
		total.addCalm(calm)
	}
	got, want := total.Coverage(Config{}), []Gap{
		{[]string{GapProgress}, 2, "members", "members"},
		{[]string{GapProgress}, 2, "unreadable: x", "unreadable"},
	}
	if got.CalmPassed != 1 || got.CalmSkipped != 4 || !reflect.DeepEqual(got.Gaps, want) {
		t.Errorf("got %+v", got)
	}
}
