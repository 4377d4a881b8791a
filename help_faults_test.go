package main

import (
	"strings"
	"testing"

	"maelraft/maelstrom/workbench/faults"
)

func TestHelpListsTheFaults(t *testing.T) {
	t.Parallel()
	out, err := maelraft("test", "--help").Output()
	unwrapped := strings.Join(strings.Fields(string(out)), " ")
	if err != nil || !strings.Contains(unwrapped, faults.Help()) {
		t.Errorf("%v; %q is not in\n%s", err, faults.Help(), out)
	}
}
