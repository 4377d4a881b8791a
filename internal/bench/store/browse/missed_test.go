package browse

import (
	"testing"
	"testing/fstest"

	"maelraft/internal/bench/result/resultfile"
)

func TestMissedTargetDecidesVerdict(t *testing.T) {
	for missed, want := range map[string]string{
		"": "valid", "too slow\n": "invalid", "too slow\n" + resultfile.MissedWhileBusy: "unknown",
	} {
		store := fstest.MapFS{"run/" + resultsJSON: {Data: []byte(`{"verdict":"valid"}`)}}
		if missed != "" {
			store["run/"+resultfile.MissedFile] = &fstest.MapFile{Data: []byte(missed)}
		}
		if got := readResult(store, "run"); got.Verdict != want {
			t.Errorf("%q: %+v", missed, got)
		}
	}
}
