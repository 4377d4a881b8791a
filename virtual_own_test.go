package main

import (
	"strings"
	"testing"
)

func TestSearchDefaultsToTheBuiltInNode(t *testing.T) {
	t.Parallel()
	r := runVirtual(t, "search", "--seed", "1", "--clusters", "4")
	r.expect(t, 0, "of the built-in node", "Played: 4 clusters", "14 of Raft's 14 rules")
	if c := r.Coverage; c.Elections == 0 || c.Commits == 0 || c.Restarts == 0 {
		t.Errorf("the coverage is %+v", c)
	}
}

func TestReplayDefaultsToTheBuiltInNode(t *testing.T) {
	t.Parallel()
	file := writeTemp(t, "schedule.json", `{"version":1,"seed":1,"nodes":3,"disks":true,"actions":[
{"id":1,"do":"wake","node":"n0"},
{"id":2,"do":"deliver","node":"n1","src":"n0","type":"request_vote","cause":1},
{"id":3,"do":"restart","node":"n1"}]}`)
	r := runVirtual(t, "replay", file, "--", "--reads", "lease")
	r.expect(t, 0, "3. n1 crashes and restarts", " replay "+r.Store+" -- --reads lease\n")
	if log := readFile(t, r.Store, "node-logs/n1.log"); strings.Count(log, "leases=true") != 2 {
		t.Errorf("the flag must reach both starts of the node:\n%s", log)
	}
}
