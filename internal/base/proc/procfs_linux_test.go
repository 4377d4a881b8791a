package proc

import (
	"os"
	"reflect"
	"testing"
)

const statTail = " T 5 6 7 0 -1 4194304 84 0 0 0 1 2 3 4 20 0 9 0 1234 2564096 11 18446744 0\n"

// A program can give itself any name.
func FuzzParseStat(f *testing.F) {
	f.Add("node")
	f.Add("a) R 1 (b\n")
	want := stat{
		threads: 9, started: 1234,
		pid: 42, parent: 5, group: 6, state: stopped,
		cpu: 10 * tick, memory: 11 * int64(os.Getpagesize()),
	}
	f.Fuzz(func(t *testing.T, name string) {
		parseStat(name)
		if got := parseStat("42 (" + name + ")" + statTail); !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}

// Only a missing file means that a process is gone.
func TestUnreadableStatIsAnError(t *testing.T) {
	t.Parallel()
	if s, err := readStat(t.TempDir()); s.pid != 0 || err != nil {
		t.Errorf("got %+v, %v", s, err)
	}
	if _, err := readStat(os.DevNull); err == nil {
		t.Error("no error")
	}
}
