package uniqueids_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/oracletest"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
	"maelraft/internal/bench/workload/uniqueids"
)

func create([]string) workload.Workload { return uniqueids.New() }

// Ids are compared as JSON values, not as text or as floating-point numbers. Maelstrom rounds
// those that have a fraction.
func TestIDsAreCompared(t *testing.T) {
	for _, test := range []struct {
		a, b            string
		equal, official bool
	}{
		{`{"a":1,"b":2}`, `{"b":2, "a":1}`, true, false},
		{`"a"`, `"\u0061"`, true, true},
		{`1`, `"1"`, false, false},
		{`9007199254740992`, `9007199254740993`, false, false},
		{`1`, `1.0`, false, false},
		{`1735000000.000000001`, `1735000000.000000002`, false, true},
	} {
		file := `{"workload":"unique-ids","nodes":["n0"]}` + "\n"
		for i, id := range []string{test.a, test.b} {
			file += fmt.Sprintf(`{"index":%d,"process":0,"type":"invoke","f":"generate","value":null}`+"\n", 2*i)
			file += fmt.Sprintf(`{"index":%d,"process":0,"type":"ok","f":"generate","value":%s}`+"\n", 2*i+1, id)
		}
		r := benchtest.Read(t, strings.NewReader(file), create)
		if found := r.Strict.Verdict == checker.Invalid; found != test.equal {
			t.Errorf("%s and %s: %+v", test.a, test.b, r.Strict)
		}
		if found := r.Official.Verdict == checker.Invalid; found != test.official {
			t.Errorf("%s and %s, for Maelstrom: %+v", test.a, test.b, r.Official)
		}
	}
}

func TestListedOperationsAreIllegal(t *testing.T) {
	t.Parallel()
	oracletest.CheckListed(t, 100, func(draws *rand.Rand) (oracletest.Case, oracletest.PartOracle) {
		h := &history.History{}
		for range 12 {
			id := &uniqueids.Generate{ID: fmt.Append(nil, draws.IntN(8))}
			h.Ops = append(h.Ops, &history.Op{Operation: id, Outcome: history.OK})
		}
		c := oracletest.Case{Strict: create(nil).Check(h).Strict}
		return c, func(listed []*history.Op) bool {
			ids := map[string]bool{}
			for _, op := range listed {
				ids[string(op.Operation.(*uniqueids.Generate).ID)] = true
			}
			return len(ids) == len(listed)
		}
	})
}

// A request that is in progress during a kill may reach the next run of its node.
func TestDuplicateNamesAKillBetweenItsRequests(t *testing.T) {
	t.Parallel()
	lines := map[rune]string{
		'a': `{"process":0,"node":"n0","type":"invoke","f":"generate","value":null}`,
		'A': `{"process":0,"node":"n0","type":"ok","f":"generate","value":1}`,
		'b': `{"process":1,"node":"n0","type":"invoke","f":"generate","value":null}`,
		'B': `{"process":1,"node":"n0","type":"ok","f":"generate","value":1}`,
		'k': `{"process":"nemesis","type":"info","f":"start-kill","value":{"nodes":["n0"]}}`,
	}
	for events, want := range map[string]bool{
		"aAkbB": true, "aAbkB": true, "akbBA": true, "abBkA": false, "abkAB": false, "kaAbB": false,
	} {
		file := `{"workload":"unique-ids","nodes":["n0"]}` + "\n"
		for _, event := range events {
			file += lines[event] + "\n"
		}
		story := benchtest.Read(t, strings.NewReader(file), create).Strict.Anomalies[0].Story.Strings()
		if strings.HasSuffix(story[1], "after it had been killed") != want {
			t.Errorf("%s: %q", events, story)
		}
	}
}
