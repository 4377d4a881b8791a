package printable

import "testing"

func TestShortenCountsCharacters(t *testing.T) {
	for text, want := range map[string]string{
		"": "", "äöü": "äöü", "äöüß": "äöü...", "abcd": "abc...",
	} {
		if got := Shorten(text, 3, "..."); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
