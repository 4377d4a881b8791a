package proc

import (
	"os"
	"slices"
	"testing"
)

func TestFamilyMembers(t *testing.T) {
	t.Parallel()
	self := os.Getpid()
	guard, program, other := self+1, self+2, self+3
	f := family{PIDs: []int{program}, Guard: guard, Mark: "/a", Pipes: []uint64{7}}
	const child = 1 << 30
	for name, c := range map[string]struct {
		entry
		belongs bool
	}{
		"the program":            {entry{pid: program}, true},
		"in the guard's group":   {entry{pid: other, group: guard}, true},
		"in the program's group": {entry{pid: other, group: program}, true},
		"marked":                 {entry{pid: other, mark: "/a"}, true},
		"a node of the node":     {entry{pid: other, mark: "/a/b"}, true},
		"holds a stream":         {entry{pid: other, pipes: []uint64{3, 7}}, true},
		"another node":           {entry{pid: other, mark: "/ab", pipes: []uint64{8}}, false},
		"the guard":              {entry{pid: guard, group: guard}, false},
		"this process":           {entry{pid: self, group: guard}, false},
		"init":                   {entry{pid: 1, pipes: []uint64{7}}, false},
	} {
		// Process ids wrap around, so a listing may have descendants first.
		listing := []entry{{pid: child + 1, group: child}, {pid: child, parent: c.pid}, c.entry}
		var got, want []int
		for _, e := range f.members(listing) {
			got = append(got, e.pid)
		}
		if c.belongs {
			want = []int{c.pid, child, child + 1}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
		if members := (family{}).members(listing); len(members) > 0 {
			t.Errorf("%s: an empty family has %v", name, members)
		}
	}
}
