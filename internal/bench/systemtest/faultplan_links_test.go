package systemtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/store"
	"maelraft/internal/testkit/short"
)

// linkLine is a line of a plan with a total loss or a delay on some links.
type linkLine struct {
	from, until float64
	delay       time.Duration // 0 for a loss
	sign        string        // between the groups, or "" if there is only the first
	first, rest []string
}

func drawLinkLine(r *rand.Rand) linkLine {
	nodes := protocol.Names(5)
	r.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	split := 1 + r.IntN(2)
	l := linkLine{
		from: float64(r.IntN(2)), sign: []string{"", "|", "->"}[r.IntN(3)],
		first: nodes[:split], delay: time.Duration(r.IntN(4)) * 20 * time.Millisecond,
	}
	l.until = l.from + float64(1+r.IntN(2))
	if l.sign != "" {
		l.rest = nodes[split : split+1+r.IntN(3)]
	}
	return l
}

// String assumes that n4 leads.
func (l linkLine) String() string {
	rest := strings.Join(l.rest, " ")
	if len(l.first)+len(l.rest) == 5 {
		rest = "others"
	}
	links := strings.Replace(strings.Join(l.first, " ")+l.sign+rest, "n4", "leader", 1)
	if l.delay == 0 {
		return fmt.Sprintln(l.from, l.until, "loss", links, "100%")
	}
	return fmt.Sprintln(l.from, l.until, "slow", links, l.delay)
}

func (l linkLine) affects(m ping) bool {
	goes := func(from, to []string) bool {
		return slices.Contains(from, m.Src) && slices.Contains(to, m.Dest)
	}
	switch {
	case !m.in(l.from, l.until):
		return false
	case l.sign == "":
		return slices.ContainsFunc(l.first, m.has)
	case l.sign == "->":
		return goes(l.first, l.rest)
	}
	return goes(l.first, l.rest) || goes(l.rest, l.first)
}

func TestLinkFaultsHitOnlyTheirLinks(t *testing.T) {
	t.Parallel()
	for seed := range max(short.Runs[uint64](12), 3) {
		draws := rand.New(rand.NewPCG(seed, 0))
		lines, plan := make([]linkLine, 4), ""
		for i := range lines {
			lines[i] = drawLinkLine(draws)
			plan += lines[i].String()
		}
		r, _ := typePlan(t, "--time-limit 4", plan, pingers("n4", 230*time.Millisecond))
		for _, m := range pingsOf(t, r) {
			isLost, delay := false, time.Duration(0)
			for _, l := range lines {
				if l.affects(m) {
					isLost, delay = isLost || l.delay == 0, max(delay, l.delay)
				}
			}
			if isLost != (m.Fate == network.FateLost) || !isLost && m.End-m.Sent != delay {
				t.Fatalf("%+v under\n%s", m, plan)
			}
		}
	}
}

func TestResultNamesTheLinks(t *testing.T) {
	t.Parallel()
	const plan = "0 1 slow leader | n0 n2 40ms\n1 2 loss n1 -> n0 100%"
	nodes := pingers("n1", 230*time.Millisecond)
	r, text := mustRun(t, "", withPage(planOptions(t, 2, plan)), using(nodes))
	wantInAnswer(t, text, "Withstood 2 faults (1 loss, 1 slow)")
	for content, wanted := range map[string][]string{
		text: {"line 1: slowed down the links n1 (the leader) | n0, n2"},
		readFile(t, r.Store, store.HistoryFile): {
			`"links":{"n0":["n1"],"n1":["n0","n2"],"n2":["n1"]}`, `"grudge":{"n0":["n1"]}`,
		},
		readFile(t, r.Store, result.PageFile): {
			">links n1 | n0, n2, 40ms<", `"degraded":[[0,1],[1,0],[1,2],[2,1]]`,
		},
	} {
		for _, want := range wanted {
			if !strings.Contains(content, want) {
				t.Errorf("%s is missing from %.200s", want, content)
			}
		}
	}
}
