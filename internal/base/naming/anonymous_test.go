package naming

import "testing"

func TestIsAnonymous(t *testing.T) {
	for name, want := range map[string]bool{
		"c1-abcdefghijkl": true, "c907-az27az27az27": true,
		"": false, "c1": false, "alice": false, "1-abcdefghijkl": false, "c-abcdefghijkl": false,
		"cx-abcdefghijkl": false, "c1-abcdefghijk": false, "c1-0123456789ab": false,
	} {
		if IsAnonymous(name) != want {
			t.Errorf("%q: want %v", name, want)
		}
	}
}
