package resultfile

import (
	"reflect"
	"testing"

	"maelraft/internal/bench/checker"
)

// formats holds one result in the form of each release.
var formats = map[string]string{
	"release 1": `{"verdict": "valid", "final_reads": {"served": 3},
		"options": {"Workload": "lin-kv", "Seed": 7, "MaelstromQuirks": true}}`,
	"later": `{"verdict": "valid", "finals": {"served": 3}, "seed": 7, "quirks": true,
		"options": {"Workload": "lin-kv"}}`,
}

func TestParseReadsEveryRelease(t *testing.T) {
	want := Run{
		Verdict: checker.Valid, Quirks: true, Finals: Finals{Served: 3}, Seed: 7,
		Options: Options{Workload: "lin-kv"},
	}
	for release, text := range formats {
		if got, err := Parse([]byte(text)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v; want %+v", release, got, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range formats {
		f.Add([]byte(text))
	}
	f.Add([]byte(`{"verdict": "valid", "seed": "seven"}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		if r, err := Parse(text); err != nil && !reflect.DeepEqual(r, Run{}) {
			t.Errorf("got %+v beside the error %v", r, err)
		}
	})
}
