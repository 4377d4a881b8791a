package subject

import (
	"strings"
	"testing"
)

// releasedCauses has sentences as releases have stored them. They must never be reworded.
var releasedCauses = []struct {
	anomaly, text string
	want          Subject
}{
	{"", "lost-write (4)", Subject{Kind: History, Name: "lost-write", Count: 4}},
	{"G1a", "G1a (12)", Subject{Kind: History, Name: "G1a", Count: 12}},
	{"", "too-hard (1): key 3 is too contended. Lower --rate.", Of(History, "too-hard")},
	{"lost", "a program's own words", Of(History, "lost")},
	{
		"", "node n0 broke the protocol: it is not JSON, but text. The line was: lost (1)",
		Subject{Kind: Protocol, Gist: "it is not JSON"},
	},
	{
		"", "a final operation was retried, whereas Maelstrom tries it once; " +
			"'maelraft maelstrom test' has no such leniency",
		Subject{Kind: Leniency, Gist: "a final operation was retried"},
	},
	{"", "no cas operation succeeded (5 tried): n0 answered lost (1)", Subject{}},
	{"", "node n0 ended with status 3.\nIts last lines:\n  lost (1)", Subject{}},
}

func TestReleasedCauses(t *testing.T) {
	for _, c := range releasedCauses {
		if got := (Subject{}).OrReleased(c.anomaly, c.text); got != c.want {
			t.Errorf("%q: got %+v, want %+v", c.text, got, c.want)
		}
		if own := Of(Busy, ""); own.OrReleased(c.anomaly, c.text) != own {
			t.Errorf("%q replaces a subject", c.text)
		}
	}
}

func TestReleasedFindings(t *testing.T) {
	for name, want := range map[string]Subject{
		"node n0 broke the protocol": {Kind: Protocol, Gist: "it is odd"},
		"lost-write":                 Of(History, "lost-write"),
		"":                           {},
	} {
		if got := (Subject{}).OrReleasedFinding(name, "it is odd. Very odd."); got != want {
			t.Errorf("%q: got %+v, want %+v", name, got, want)
		}
	}
}

func FuzzReleased(f *testing.F) {
	for _, c := range releasedCauses {
		f.Add(c.anomaly, c.text)
	}
	f.Fuzz(func(t *testing.T, name, text string) {
		s := Subject{}.OrReleased(name, text)
		if s.Count < 0 || !strings.Contains(text, s.Gist) || name != "" && s.Name != name {
			t.Errorf("%q, %q: %+v", name, text, s)
		}
		Subject{}.OrReleasedFinding(name, text)
	})
}
