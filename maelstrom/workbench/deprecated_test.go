package workbench

import "testing"

// The deprecated names are the types of the fields of a result.
var _ = func(r *Result) {
	r.Violations = []*Violation{}
	r.Figures = Figures{
		Latency: map[string]Quantiles{}, Outages: Outages{}, Membership: &Membership{},
		Kills: map[string]Kills{}, Messages: NetStats{All: Traffic{}}, Operations: Counts{},
	}
}

func TestDeprecatedVerdictsMatchThoseOfCheck(t *testing.T) {
	const write = "{:type :invoke :process 0 :f :write :value [0 1]}\n" +
		"{:type :ok :process 0 :f :write :value [0 1]}\n"
	const wrongRead = "{:type :invoke :process 0 :f :read :value [0 nil]}\n" +
		"{:type :ok :process 0 :f :read :value [0 2]}\n"
	histories := map[Verdict]string{Valid: write, Invalid: write + wrongRead, Unknown: ""}
	for want, text := range histories {
		if got := checkPath(t, writeFile(t, t.TempDir(), "history.edn", text)).Verdict; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
