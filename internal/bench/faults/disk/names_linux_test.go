package disk

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"maelraft/internal/bench/faults/faultplan"
)

// contents describes the entries of a disk's directory.
func contents(d *Disk) string {
	var all []string
	for _, path := range paths(d.dir) {
		data, _ := os.ReadFile(path) // a directory has none
		all = append(all, fmt.Sprintf("%s=%s", path[len(d.dir)+1:], data))
	}
	return strings.Join(all, " ")
}

// withLog starts a script with a durable log, and a function that writes and syncs a file.
const withLog = "put() { printf $2 | dd of=$1 conv=fsync; }; put log a; "

func TestRenamesWithoutASync(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ script, want, renames string }{
		{"put new b; mv new log", "log=a new=b", "log"},
		{"put new b; mv new log; sync .", "log=b", ""},
		{"put new b; mv new log; put other c", "log=b other=c", ""},
		{"put new b; rm log", "new=b", ""},
		{"put new b; rm log; mv new x", "new=b", "x"},
		{"put new b; mv new x; rm log; : >y", "log=a new=b", "x"},
		{"printf b >>log; put new c; mv new log", "log=a new=c", "log"},
		{"mkdir d; put d/x b; ln -s x d/y; mv d e", "d= d/x=b d/y=b log=a", "e e/x e/y"},
		{"ln log x; rm log", "log=a", "x"},
		{`: >"$OUTSIDE/x"; mv "$OUTSIDE/x" "$OUTSIDE/y"; rm log`, "", ""},
		{"printf b | dd of=new oflag=sync; mv new x", "log=a x=b", ""},
	} {
		d := newDisk(t)
		runScript(t, d, withLog+c.script)
		outcome, err := d.CutPower(faultplan.KeepNothing, nil)
		if err != nil || contents(d) != c.want || strings.Join(outcome.Renames, " ") != c.renames {
			t.Errorf("%s: got %s, %+v, %v; want %s", c.script, contents(d), outcome, err, c.want)
		}
	}
}

func TestCutSaysThatARenameWasNotSynced(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]bool{"mv log x": true, "mv log x; sync .": false} {
		d := newDisk(t)
		runScript(t, d, withLog+script)
		if got := mustCut(t, d); got.FoundUnsynced != want || contents(d) != "x=a" {
			t.Errorf("%s: got %s, %+v", script, contents(d), got)
		}
	}
}

func TestCutFollowsNoLinkThatReplacesTheDirectory(t *testing.T) {
	t.Parallel()
	d := newDisk(t)
	runScript(t, d, withLog+`d=$PWD; mv log x; mv "$d" "$OUTSIDE/d"; ln -s "$OUTSIDE/d" "$d"`)
	_, err := d.CutPower(faultplan.KeepNothing, nil)
	if entries, _ := os.ReadDir(d.dir); err != nil || len(entries) != 1 || entries[0].Name() != "x" {
		t.Errorf("got %v, %v", entries, err)
	}
}
