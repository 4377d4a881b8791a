package stderr

import "testing"

func TestAStackTraceKeepsItsShape(t *testing.T) {
	for line, want := range map[string]string{
		"":             "",
		"\tmain.go:12": "    main.go:12",
		"\x1b[2J":      "\uFFFD[2J",
	} {
		if got := Show([]byte(line)); got != want {
			t.Errorf("Show(%q) = %q, want %q", line, got, want)
		}
	}
}
