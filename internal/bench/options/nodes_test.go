package options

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
		o := plain()
		o.Workload, o.NodeArgs = c.workload, strings.Fields(c.args)
		o.Nemesis = "kill"
		o, err := o.WithDefaultNode()
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(o.NodeArgs, strings.Fields(c.wantArgs)) || o.DataFlag != c.wantDataFlag {
			t.Errorf("%+v: got the arguments %q and the flag %q", c, o.NodeArgs, o.DataFlag)
		}
	}
}

func TestMangledFlag(t *testing.T) {
	for word, want := range map[string]string{
		"–node-count": "--node-count", "—rate": "--rate", "–-rate": "--rate", "–w": "-w",
		"--rate": "", "a–b": "", "–": "", "": "",
	} {
		if got := mangledFlag(word); got != want {
			t.Errorf("%q: got %q, want %q", word, got, want)
		}
	}
}
