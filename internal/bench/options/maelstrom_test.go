package options

import (
	"reflect"
	"strings"
	"testing"

	"maelraft/internal/base/cli"
)

func TestMaelstromDefaults(t *testing.T) {
	var flags MaelstromFlags
	_, err := cli.NewParser("test", &flags).Parse(strings.Fields("--bin node -w echo"))
	if err != nil {
		t.Fatal(err)
	}
	got, err := flags.Request()
	want := maelstromDefaults().With(Flags{Bin: "node", Workload: "echo"})
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("the flags give\n%+v, want\n%+v: %v", got, want, err)
	}
	threads, _ := got.threads()
	nodes := strings.Join(got.nodeNames(), " ")
	if nodes != "n1 n2 n3 n4 n5" || threads != 5 || got.Rate != 5 || got.TimeLimit != 60 {
		t.Errorf("nodes %s, %d threads, rate %v for %v s", nodes, threads, got.Rate, got.TimeLimit)
	}
}
