package benchtest

import (
	"flag"
	"testing"
)

// declaredSeeds is computed before the flags are parsed, where testing.Short panics.
var declaredSeeds = Seeds(2000)

func setFlag(t *testing.T, name, value string) {
	t.Helper()
	before := flag.Lookup(name).Value.String()
	t.Cleanup(func() { _ = flag.Set(name, before) })
	if err := flag.Set(name, value); err != nil {
		t.Fatal(err)
	}
}

// The tests of users get as many seeds with -short as in the releases.
func TestSeedsFollowsOnlyItsOwnFlag(t *testing.T) {
	for _, c := range []struct {
		name, short, all string
		want             uint64
	}{
		{"no flag, as in a declaration", "false", "false", declaredSeeds},
		{"short", "true", "false", declaredSeeds},
		{"all seeds", "true", "true", 2000},
	} {
		t.Run(c.name, func(t *testing.T) {
			setFlag(t, "test.short", c.short)
			setFlag(t, "all-seeds", c.all)
			if got := Seeds(2000); got != c.want {
				t.Errorf("got %d seeds, want %d", got, c.want)
			}
		})
	}
}
