package testseed

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// recorder keeps what a test would print.
type recorder struct {
	testing.TB
	output string
}

func (r *recorder) Logf(format string, args ...any)   { r.output += fmt.Sprintf(format, args...) }
func (r *recorder) Fatalf(format string, args ...any) { r.Logf(format, args...) }

func TestGet(t *testing.T) {
	t.Setenv(variable, "")
	if seed := Get(t); seed != 1 {
		t.Errorf("the default is %d", seed)
	}

	t.Setenv(variable, "42")
	r := &recorder{TB: t}
	const want = "repeat: MAELRAFT_TEST_SEED=42 go test maelraft/internal/testkit/testseed -run '^TestGet$'"
	if seed := Get(r); seed != 42 || strings.Replace(r.output, " -short", "", 1) != want {
		t.Errorf("got %d and %q, want 42 and %q", seed, r.output, want)
	}

	for _, bad := range []string{"0", "-1", "new"} {
		t.Setenv(variable, bad)
		r := &recorder{TB: t}
		if Get(r); !strings.Contains(r.output, "must be a positive integer") {
			t.Errorf("%q: got %q", bad, r.output)
		}
	}
}

func TestCheckRepeatsItsDraws(t *testing.T) {
	var runs [2][]uint64
	for i := range runs {
		Check(t, func(t *rapid.T) { runs[i] = append(runs[i], rapid.Uint64().Draw(t, "n")) })
	}
	if len(runs[0]) == 0 || !slices.Equal(runs[0], runs[1]) {
		t.Errorf("drew %v, and then %v", runs[0], runs[1])
	}
}
