package replay

import (
	"strings"
	"testing"

	"maelraft/internal/bench/terminal"
	"maelraft/internal/bench/virtual"
)

func TestOnlyTheStoredScheduleShowsThatAFindingIsGone(t *testing.T) {
	unsealed := virtual.Schedule{Nodes: 3, Rule: "one-vote-per-term"}
	longer := unsealed
	longer.Actions = []virtual.Action{{ID: 1, Do: virtual.Wake, Node: "n0"}}
	stored, storedLonger := string(unsealed.Sealed().Encode()), string(longer.Sealed().Encode())
	for _, c := range []struct{ file, want string }{
		{stored, "is gone"},
		{strings.ReplaceAll(stored, ",", ", "), "is gone"},
		{strings.Replace(stored, `"seed":0`, `"seed":1`, 1), "was edited"},
		{strings.Replace(storedLonger, `{"id":1,"do":"wake","node":"n0"}`, "", 1), "was edited"},
		{string(unsealed.Encode()), "cannot tell"},
	} {
		schedule, err := virtual.ParseSchedule([]byte(c.file))
		if err == nil { // a replay stores its schedule again, which must not hide an edit
			schedule, err = virtual.ParseSchedule(schedule.Encode())
		}
		if err != nil {
			t.Fatal(err)
		}
		var b strings.Builder
		r := &Run{schedule: schedule, cluster: &virtual.Cluster{}}
		sayChanges(terminal.NewPrinter(&b, false), r, true)
		if !strings.Contains(b.String(), c.want) {
			t.Errorf("%s: want %q, got %s", c.file, c.want, &b)
		}
	}
}
