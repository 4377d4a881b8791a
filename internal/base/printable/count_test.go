package printable

import "testing"

func TestCount(t *testing.T) {
	for n, want := range []string{"0 replies", "1 reply", "2 replies"} {
		if got := Count(n, "reply", "replies"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
