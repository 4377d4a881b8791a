package workbench

import (
	"path/filepath"
	"strings"
	"testing"
)

// The node is a real process. At rate 0 the challenge is not passed, however fast the machine is:
// its verdict is invalid, or unknown if the machine is busy.
func TestRunChallengeKeepsGivenFlags(t *testing.T) {
	t.Setenv(toyVariable, "none")
	o, out := toyOptions(t, 0.01), &strings.Builder{}
	o.Rate = 0
	code, err := RunChallenge(t.Context(), "1", o, []string{"--rate", "--time-limit"}, out)
	if notPassed := code == ExitInvalid || code == ExitUnknown; !notPassed || err != nil {
		t.Fatalf("got exit code %d and error %v, want 1 or 2:\n%s", code, err, out)
	}
	for _, want := range []string{"--challenge 1", "--time-limit 0.01"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the output lacks %q:\n%s", want, out)
		}
	}
	if runs, _ := filepath.Glob(filepath.Join(o.Store, "echo", "*", resultsFile)); len(runs) != 1 {
		t.Errorf("stored %q, want one run of the challenge's workload", runs)
	}
}
