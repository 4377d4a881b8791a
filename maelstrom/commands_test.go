package maelstrom

import (
	"strings"
	"testing"
	"testing/synctest"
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

// A node must not start empty beside its own data because "/{node}" was left out.
func TestParentOfTheDataDirectoryIsRejected(t *testing.T) {
	const init = `{"src":"c0","dest":"n1","body":` +
		`{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}`
	dir := t.TempDir()
	run := func(dataDir string) error {
		var out, log strings.Builder
		return Serve(strings.NewReader(init), &out, &log, Options{DataDir: dataDir})
	}
	if err := run(dir + "/{node}"); err != nil {
		t.Fatal(err)
	}
	if err := run(dir); err == nil || !strings.Contains(err.Error(), "{node}") {
		t.Errorf("got %v, want an error that names the placeholder", err)
	}
}

// A node without peers executes the requests that were piped into it before it exits.
func TestSingleNodeFinishesAtEndOfInput(t *testing.T) {
	const input = `{"src":"c0","dest":"n1","body":` +
		`{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}` + "\n" +
		`{"src":"c1","dest":"n1","body":{"type":"write","msg_id":1,"key":1,"value":2}}` + "\n"
	synctest.Test(t, func(t *testing.T) {
		var out, log strings.Builder
		err := Serve(strings.NewReader(input), &out, &log, Options{})
		if err != nil || !strings.Contains(out.String(), "write_ok") {
			t.Errorf("got %v and %s", err, out.String())
		}
	})
}
