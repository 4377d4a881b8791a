package maelstrom

import (
	"testing"
)

// The node's arguments after "serve --" are parsed like those of the node itself.
func TestNodeArgumentsOfServe(t *testing.T) {
	var builtin *program
	a, err := builtin.parseApp([]string{"--seed", "010", "--heartbeat", "010"})
	if err != nil || a.Seed != 10 || a.Heartbeat != 10 {
		t.Errorf("got seed %d and heartbeat %d, %v", a.Seed, a.Heartbeat, err)
	}
	if _, err := builtin.parseApp([]string{"--seed=-1"}); err == nil {
		t.Error("a negative seed was accepted")
	}
	users := &program{name: "queue", newApp: builtinApp}
	if _, err := users.parseApp([]string{"--workload", "lin-kv"}); err == nil {
		t.Error("a user's program accepted --workload")
	}
}
