package workbench

import (
	"slices"
	"strings"
	"testing"
)

func TestOwnNodeGetsWorkloadAndDataDirectory(t *testing.T) {
	for _, c := range []struct{ workload, args, wantArgs, wantDataFlag string }{
		{"lin-kv", "--data-dir /data/{node}", "--data-dir /data/{node}", ""},
		{"lin-kv", "--data-dir /shared", "--data-dir /shared", "--data-dir"},
		{"kafka", "--seed 1", "--workload kafka --seed 1", "--data-dir"},
		{"g-counter", "--workload=pn-counter", "--workload=pn-counter", "--data-dir"},
	} {
		command := TestCommand{Options: DefaultOptions()}
		command.Workload, command.NodeArgs = c.workload, strings.Fields(c.args)
		command.Nemesis = "kill"
		if err := command.useOwnNode(); err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(command.NodeArgs, strings.Fields(c.wantArgs)) || command.DataFlag != c.wantDataFlag {
			t.Errorf("%+v: got the arguments %q and the flag %q", c, command.NodeArgs, command.DataFlag)
		}
	}
}
