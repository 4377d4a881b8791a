package broadcast_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"maelraft/internal/bench/workload/broadcast"
)

// links returns the topology that nodes receive, as JSON.
func links(topology string, nodes int) string {
	var names []string
	for i := range nodes {
		names = append(names, fmt.Sprint(i))
	}
	told := broadcast.New(names, topology).Setup()[0].(*broadcast.Topology)
	text, _ := json.Marshal(told.Neighbours)
	return string(text)
}

func TestTopologies(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name  string
		nodes int
		want  string
	}{
		{"line", 3, `{"0":["1"],"1":["0","2"],"2":["1"]}`},
		{"total", 3, `{"0":["1","2"],"1":["0","2"],"2":["0","1"]}`},
		{"grid", 5, `{"0":["3","1"],"1":["4","2","0"],"2":["1"],"3":["0","4"],"4":["1","3"]}`},
		{"tree", 5, `{"0":["1","2"],"1":["0","3","4"],"2":["0"],"3":["1"],"4":["1"]}`},
		{"tree3", 6, `{"0":["1","2","3"],"1":["0","4","5"],"2":["0"],"3":["0"],"4":["1"],"5":["1"]}`},
		{"grid", 1, `{"0":[]}`},
		{"line", 1, `{}`},
	} {
		if got := links(test.name, test.nodes); got != test.want {
			t.Errorf("%s of %d: %s, want %s", test.name, test.nodes, got, test.want)
		}
	}
	if links("tree", 9) != links("tree2", 9) {
		t.Error("tree and tree2 differ")
	}
}

// Every topology is connected, and all its links are bidirectional.
func TestTopologiesAreConnected(t *testing.T) {
	t.Parallel()
	for _, name := range broadcast.Topologies {
		for nodes := 1; nodes <= 26; nodes++ {
			var neighbors map[string][]string
			if err := json.Unmarshal([]byte(links(name, nodes)), &neighbors); err != nil {
				t.Fatal(err)
			}
			reached := []string{"0"}
			for i := 0; i < len(reached); i++ {
				for _, other := range neighbors[reached[i]] {
					if !slices.Contains(neighbors[other], reached[i]) {
						t.Errorf("%s of %d: %s does not know %s", name, nodes, other, reached[i])
					}
					if !slices.Contains(reached, other) {
						reached = append(reached, other)
					}
				}
			}
			if len(reached) != nodes {
				t.Errorf("%s of %d reaches %d", name, nodes, len(reached))
			}
		}
	}
}
