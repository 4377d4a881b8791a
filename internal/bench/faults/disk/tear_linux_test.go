package disk

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/testkit/short"
)

// writes runs steps such as "a3@0" (three times a, at offset 0), "size2" and "sync" on a file. Its
// tests are not parallel, because a child of another test would inherit the open file.
func writes(path, steps string) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer f.Close()
	for step := range strings.FieldsSeq(steps) {
		var letter rune
		var count, at int64
		if step == "sync" {
			err = f.Sync()
		} else if _, scanErr := fmt.Sscanf(step, "size%d", &count); scanErr == nil {
			err = f.Truncate(count)
		} else if _, scanErr := fmt.Sscanf(step, "truncate%d", &count); scanErr == nil {
			err = unix.Truncate(path, count)
		} else if _, scanErr := fmt.Sscanf(step, "reserve%d", &count); scanErr == nil {
			err = unix.Fallocate(int(f.Fd()), 0, 0, count)
		} else if _, err = fmt.Sscanf(step, "%c%d@%d", &letter, &count, &at); err == nil {
			_, err = f.WriteAt(bytes.Repeat([]byte{byte(letter)}, int(count)), at)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// runsOf describes a file, so that aab is "a2 b1". An underscore stands for a zero byte.
func runsOf(path string) string {
	var runs []string
	for data, _ := os.ReadFile(path); len(data) > 0; {
		rest := bytes.TrimLeft(data, string(data[:1]))
		runs = append(runs, fmt.Sprintf("%c%d", data[0], len(data)-len(rest)))
		data = rest
	}
	return strings.ReplaceAll(strings.Join(runs, " "), "\x00", "_")
}

// statesAfterTears returns all states in which cuts with many seeds leave some files.
func statesAfterTears(t *testing.T, steps ...string) string {
	d, states := newDisk(t), map[string]bool{}
	for seed := range uint64(16) {
		if _, err := d.Wipe(); err != nil {
			t.Fatal(err)
		}
		path := func(i int) string { return filepath.Join(d.dir, fmt.Sprint(i)) }
		for i := range steps {
			asNode(t, d, func() error { return writes(path(i), steps[i]) })
		}
		if _, err := d.CutPower(faultplan.KeepTorn, rand.New(rand.NewPCG(seed, 0))); err != nil {
			t.Fatal(err)
		}
		var files []string
		for i := range steps {
			files = append(files, runsOf(path(i)))
		}
		states[strings.Join(files, " and ")] = true
	}
	return strings.Join(slices.Sorted(maps.Keys(states)), ", ")
}

func TestFileTearsOnlyBetweenSectors(t *testing.T) {
	short.Skip(t, "each row syncs a file and installs a filter 16 times")
	for steps, want := range map[string]string{
		"a3@0":                              "",
		"a3@0 sync b3@3":                    "a3",
		"a500@0 sync b12@500":               "a500",
		"a512@0 sync b12@512":               "a512",
		"a500@0 sync b13@500":               "a500 b12",
		"a3@0 sync b1100@3":                 "a3 b1021, a3 b509",
		"a900@0 sync b900@0":                "b512 a388",
		"a3@0 sync size0 b3@0":              "",
		"a3@0 sync truncate0 b3@0":          "",
		"a600@0 sync size0 a600@0 b1@600":   ", a512",
		"a3@0 sync size2 b1@2":              "a2",
		"a3@0 sync size2":                   "a2",
		"a3@0 size0 a3@0 sync b3@0":         "a3",
		"reserve2000 b900@0":                "b512 _1488",
		"a3@0 sync b9@3 \x004000@12":        "a3",
		"a900@0 sync b9@0 size800":          "a800",
		"size2000 b900@0":                   "b512 _1488",
		"a9@0 sync size3 size2000 b600@3":   "a3 _1997, a3 b509 _1488",
		"a3@0 size2000 sync b3@3 size90000": "a3 _89997",
	} {
		if got := statesAfterTears(t, steps); got != want {
			t.Errorf("%s: got %q, want %q", steps, got, want)
		}
	}
}

func TestTearSparesAllOtherFiles(t *testing.T) {
	const want = " and b1 and _9, a1 and  and _9"
	if got := statesAfterTears(t, "a1@0", "b1@0", "size9"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOpeningTruncates(t *testing.T) {
	t.Parallel()
	for keeps, want := range map[faultplan.Survivors]string{
		faultplan.KeepNothing: "log=a", faultplan.KeepTorn: "log=", faultplan.KeepEverything: "log=b",
	} {
		d := newDisk(t)
		runScript(t, d, withLog+"printf b >log")
		got, err := d.CutPower(keeps, rand.New(rand.NewPCG(1, 0)))
		isSpared := len(got.Spared) > 0
		if err != nil || contents(d) != want || isSpared != (keeps == faultplan.KeepEverything) {
			t.Errorf("keep=%s: got %s, %+v, %v", keeps, contents(d), got, err)
		}
	}
}

func TestProspectsOfSyncs(t *testing.T) {
	for steps, want := range map[string]prospect{
		"a3@0":                       tearsNever,
		"a3@0 sync b3@0":             tearsNever,
		"a3@0 sync":                  tearsLater,
		"a3@0 sync b3@3":             tearsLater,
		"a3@0 size9000 sync b3@3":    tearsLater,
		"a3@0 sync b510@3":           tearsNow,
		"a3@0 sync size0 b3@0":       tearsNow,
		"a3@0 size9000 sync b3@1022": tearsNow,
	} {
		d := newDisk(t)
		asNode(t, d, func() error { return writes(filepath.Join(d.dir, "log"), steps) })
		copies := d.ledger.beginSync(0, d.ledger.allFiles)
		if got := d.ledger.prospectOf(copies); got != want {
			t.Errorf("%s: got %d, want %d", steps, got, want)
		}
	}
}

func TestTearCountsOnlyTheChangedBytes(t *testing.T) {
	d := newDisk(t)
	asNode(t, d, func() error { return writes(d.dir+"/log", "a3000@0 sync b8@0 b16@3000") })
	got, err := d.CutPower(faultplan.KeepTorn, rand.New(rand.NewPCG(1, 0)))
	if want := []Loss{{"log", 16, true}}; err != nil || !slices.Equal(got.Lost, want) {
		t.Errorf("got %+v, %v", got, err)
	}
}
