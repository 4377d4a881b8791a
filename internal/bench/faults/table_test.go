package faults

import (
	"log"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/faults/faultplan"
)

// TestMain rejects an incomplete row first, because most tests would panic at it.
func TestMain(m *testing.M) {
	for _, f := range table {
		if f.name != Members && (f.start == nil || f.end == nil) {
			log.Fatalf("table.go: the row %q needs start and end", f.name)
		}
	}
	m.Run()
}

func TestTableRows(t *testing.T) {
	t.Parallel()
	for i, f := range table {
		t.Run(f.name, func(t *testing.T) {
			if !regexp.MustCompile(`^[a-z][a-z0-9-]*$`).MatchString(f.name) {
				t.Error("the name must consist of lowercase letters, digits and hyphens")
			}
			if f.name == None || slices.Index(Names, f.name) != i {
				t.Error("the name is taken")
			}
			if first, _, _ := strings.Cut(f.help, " "); first != f.name {
				t.Errorf("the help must start with the name, got %q", f.help)
			}
			if !strings.Contains(", "+Help()+", ", ", "+f.help+", ") {
				t.Errorf("the help lacks the fault: %s", Help())
			}
			if f.name == Members {
				return // it has no episodes
			}
			checkDraws(t, f.name)
			checkSmallClusters(t, f.name)
		})
	}
}

func checkDraws(t *testing.T, name string) {
	t.Helper()
	nodes := protocol.Names(5)
	twins := []*schedule{newSchedule(name, nodes, time.Second, 1), newSchedule(name, nodes, time.Second, 1)}
	for range 50 {
		checkEpisode(t, drawFor(twins[0], ""), nodes)
		checkEpisode(t, drawFor(twins[1], "n2"), nodes)
		if twins[0].draws.Uint64() != twins[1].draws.Uint64() {
			t.Fatal("later draws depend on whether a leader is known")
		}
	}
}

// checkSmallClusters draws for clusters in which a fault may have no effect, but must not panic.
func checkSmallClusters(t *testing.T, name string) {
	t.Helper()
	for count := 1; count < 5; count++ {
		d := newSchedule(name, protocol.Names(count), time.Second, 1)
		for range 20 {
			checkTargets(t, drawFor(d, ""), d.nodes)
			checkTargets(t, drawFor(d, "n0"), d.nodes)
		}
	}
}

// checkTargets returns the nodes that an episode hits, which must exist.
func checkTargets(t *testing.T, e *episode, nodes []string) []string {
	t.Helper()
	hit := slices.Concat(e.Killed, e.Paused, e.Slow)
	for _, node := range hit {
		if !slices.Contains(nodes, node) {
			t.Fatalf("draw selects %q, which is not in %v; the leader may be unknown", node, nodes)
		}
	}
	return hit
}

func checkEpisode(t *testing.T, e *episode, nodes []string) {
	t.Helper()
	if e.isEmpty() {
		t.Fatalf("the fault has no effect: %+v", e)
	}
	if (len(e.Killed) > 0) != faultplan.Kills(e.Fault) ||
		(len(e.Paused) > 0) != (e.Fault == Pause) {
		t.Fatal("the bench recognizes kills and pauses only by their names")
	}
	hit := checkTargets(t, e, nodes)
	start, end := e.describe(false, nodes, hit, ""), e.describe(true, nodes, hit, "")
	// A text that does not fit the effect has a gap in place of its nodes.
	if start == end || slices.Contains(strings.Split(start+" "+end, " "), "") {
		t.Fatalf("the texts do not describe the fault: %q and %q", start, end)
	}
}

func TestManualListsTheFaults(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../docs/bench/faults.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rows, _ := strings.Cut(string(page), "| `--nemesis` | Effect |")
	rows, _, _ = strings.Cut(rows, "\n\n")
	var listed []string
	for _, row := range regexp.MustCompile("(?m)^\\| `(.+?)` \\|").FindAllStringSubmatch(rows, -1) {
		listed = append(listed, row[1])
	}
	if !slices.Equal(listed, Names) {
		t.Errorf("docs/bench/faults.md lists the faults\n%v, want\n%v", listed, Names)
	}
}

func TestUnknownFaultHasNoEffect(t *testing.T) {
	t.Parallel()
	d := newSchedule(None, protocol.Names(3), time.Second, 1)
	if e := drawFor(d, ""); !e.isEmpty() || e.describe(false, d.nodes, nil, "") != "" {
		t.Errorf("got %+v", e)
	}
}
