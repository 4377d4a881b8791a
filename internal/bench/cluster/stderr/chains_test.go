package stderr

import (
	"slices"
	"strings"
	"testing"
)

// chained returns what Python prints for an exception that is raised while one is being handled.
func chained(link, line, message string) string {
	return "\n" + link + "\n\nTraceback (most recent call last):\n" +
		"  File \"/app/node.py\", line " + line + ", in echo\n    count(body)\n" + message + "\n"
}

func TestChainCountsAsItsLastException(t *testing.T) {
	caught, lone := threadTrace("4", "KeyError: 1"), threadTrace("5", "KeyError: 2")
	handled := chained(duringHandling, "6", "TypeError: 2")
	wrapped := chained(directCause, "8", "Refused: 3")
	inGroup := "    | " + strings.ReplaceAll(caught+handled, "\n", "\n    | ")
	noise := strings.Repeat(logLine, 50)
	typeError, refused := "node.py:6: TypeError: 2", "node.py:8: Refused: 3"
	for name, c := range map[string]struct {
		log  string
		want []Kind
	}{
		"during handling":       {caught + handled, []Kind{{typeError, 1}}},
		"direct cause":          {caught + wrapped, []Kind{{refused, 1}}},
		"longer":                {strings.Repeat(caught+handled+wrapped, 3), []Kind{{refused, 3}}},
		"amid a log":            {caught + noise + handled, []Kind{{typeError, 1}}},
		"in a group":            {inGroup, []Kind{{typeError, 1}}},
		"cause without a trace": {"ValueError: 1\n" + wrapped, []Kind{{refused, 1}}},
		"same name": {
			caught + chained(duringHandling, "6", "KeyError: 2"),
			[]Kind{{"node.py:6: KeyError: 2", 1}},
		},
		"beside another exception": {
			lone + caught + handled + wrapped + lone,
			[]Kind{{"node.py:5, called from client.py:9: KeyError: 2", 2}, {refused, 1}},
		},
	} {
		if got := Kinds(strings.NewReader(c.log)); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestInterleavedChainsCountOnce(t *testing.T) {
	chain := threadTrace("4", "KeyError: 1") + chained(duringHandling, "6", "TypeError: 2")
	for seed := range uint64(300) {
		threads := []int{2, 3, 20}[seed%3]
		log := interleave(seed, slices.Repeat([]string{chain}, threads)...)
		got := Kinds(strings.NewReader(log))
		if len(got) != 1 || got[0].Count != threads ||
			!strings.Contains(got[0].First, "TypeError") {
			t.Fatalf("seed %d: got %v for\n%s", seed, got, log)
		}
	}
}

// A handled exception is no cause of a crash, but the one that another was raised from is.
func TestQuoteOfAChain(t *testing.T) {
	last := "Its last exception: node.py:6: TypeError: 2"
	for link, want := range map[string][]string{
		duringHandling: {last},
		directCause:    {"Its first exception: " + atLine4 + "KeyError: 1", last},
	} {
		log := threadTrace("4", "KeyError: 1") + chained(link, "6", "TypeError: 2")
		if got := Summary(quote(log, 100)).Strings(); !slices.Equal(got, want) {
			t.Errorf("got %q", got)
		}
	}
}
