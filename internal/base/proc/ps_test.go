package proc

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

// psListing has the formats of macOS, where process 0 is its own parent, and of Linux.
const psListing = `    0     0     0 Rs      0   0:00.00 kernel_task
   12    10    10 T+      1 125:02.25 python3 node.py A=b MAELRAFT_NODE=/x C=d
the second line of a variable
   13    12    13 Z       3 1-02:03:04 [sh] <defunct>
`

func TestParsePS(t *testing.T) {
	t.Parallel()
	want := []entry{{}, {
		pid: 12, parent: 10, group: 10, state: stopped, mark: "/x", memory: 1 << 10,
		cpu: 125*time.Minute + 2250*time.Millisecond,
	}, {
		pid: 13, parent: 12, group: 13, state: exited, memory: 3 << 10,
		cpu: 26*time.Hour + 3*time.Minute + 4*time.Second,
	}}
	if got := parsePS(psListing); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func FuzzParsePS(f *testing.F) {
	f.Add(psListing)
	f.Fuzz(func(t *testing.T, text string) {
		members := family{Mark: "/x"}.members(parsePS(text))
		if len(members) > 0 && !strings.Contains(text, markName+"=/x") {
			t.Errorf("no process has the mark, and the family has %v", members)
		}
	})
}
