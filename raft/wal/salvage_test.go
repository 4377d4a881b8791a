package wal_test

import (
	"errors"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/wal"
)

// salvage salvages a directory that cannot be changed, with the snapshot's state in memory.
func salvage(image map[string][]byte) (got wal.Salvaged, err error) {
	o := wal.Options{FS: &viewOnly{of: simfs.New(image)}, Log: quiet}
	err = wal.Salvage(o, func(s wal.Salvaged) (err error) {
		got = s
		got.Snapshot.State, err = io.ReadAll(s.Snapshot.Reader())
		got.Snapshot.Stored = nil
		return err
	})
	return got, err
}

// closed returns the files of a history after a clean stop, and the name of the log.
func (h history) closed(t *testing.T) (image map[string][]byte, name string) {
	t.Helper()
	fs, s := h.run(t, len(h.updates))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	image = fs.Left()[0]
	return image, slices.Max(slices.Collect(maps.Keys(image)))
}

// After any damage in any format, Salvage returns a beginning of the log, or says that there is
// none. It loses nothing that precedes the damage.
func TestSalvageKeepsWhatPrecedesTheDamage(t *testing.T) {
	for name, h := range histories() {
		t.Run(name, func(t *testing.T) {
			image, file := h.closed(t)
			want, generation := h.states()[len(h.updates)], uint64(file[len(file)-1]-'0')
			for _, version := range []byte{2, 7, 8, wal.FormatVersion} {
				content := image[file]
				if version != wal.FormatVersion {
					content = wal.Downgrade(content, generation, version)
				}
				for how, damaged := range damagesOf(rand.New(rand.NewPCG(1, 2)), content, h.block) {
					got, err := salvage(map[string][]byte{file: damaged})
					if err := checkSalvaged(got, err, want, content, damaged); err != nil {
						t.Fatalf("format %d, %s: %v\n%s", version, how, err, got.Report)
					}
				}
			}
		})
	}
}

func checkSalvaged(got wal.Salvaged, err error, want raft.Saved, content, damaged []byte) error {
	intact := 0
	for intact < len(damaged) && damaged[intact] == content[intact] {
		intact++
	}
	// The last record that is certainly intact ends where another one begins.
	before := string(content[:max(0, strings.LastIndex(string(content[:intact]), "MRL"))])
	if err != nil {
		if !strings.Contains(err.Error(), "nothing can be rescued") ||
			strings.Contains(before, "command") {
			return err
		}
		return nil
	}
	if string(got.Snapshot.State) != string(want.Snapshot.State) {
		return errors.New("the snapshot differs")
	}
	for i, e := range want.Entries {
		switch {
		case i < len(got.Entries) && string(got.Entries[i].Command) != string(e.Command):
			return errors.New("an entry differs")
		case i >= len(got.Entries) && e.Command != nil && strings.Contains(before, string(e.Command)):
			return errors.New("an intact entry is dropped")
		}
	}
	hasSeals := content[3] == wal.FormatVersion
	if hasSeals && len(got.Entries) < len(want.Entries) && strings.Contains(got.Report, "nothing") {
		return errors.New("a loss is not reported")
	}
	return nil
}

// flipped returns a file with a damaged byte in one record. A negative number counts from the end.
func flipped(content []byte, record int) []byte {
	starts := wal.Records(content)
	content = slices.Clone(content)
	content[starts[(record+len(starts))%len(starts)]+32] ^= 0x40
	return content
}

func TestSalvageReport(t *testing.T) {
	image, file := histories()["snapshot"].closed(t)
	older, first := histories()["no snapshot"].closed(t)
	log, starts := image[file], wal.Records(image[file])
	replaced, _ := history{updates: []update{
		{Entries: entries(1, 1, 6)}, {Commit: 2}, {Entries: entries(2, 4, 5)},
	}}.closed(t)
	for name, c := range map[string]struct {
		files map[string][]byte
		want  []string
	}{
		"no damage": {image, []string{"up to entry 12 of term 1", "dropped  nothing"}},
		"middle": {map[string][]byte{file: flipped(log, -11)}, []string{
			"damage   " + file + " at byte",
			"up to entry 8 of term 1", "after 6 are not known", "entries 9 to 12, and any later",
		}},
		"end": {map[string][]byte{file: log[:starts[len(starts)-11]+9]}, []string{
			"up to entry 8", "any entries after 8; how many there were cannot be known",
		}},
		"seals": {map[string][]byte{file: flipped(flipped(log, 1), 2)}, []string{
			"neither seal", "up to entry 12",
		}},
		"just after the snapshot": {map[string][]byte{file: log[:starts[4]]}, []string{"entry 3 "}},
		"snapshot, and an older generation": {
			map[string][]byte{file: flipped(log, 3), first: flipped(older[first], -11)},
			[]string{"up to entry 8 of term 1, from " + first, "entries 9 to 12"},
		},
		"identity, and an older generation": {
			map[string][]byte{file: flipped(log, 0), first: older[first]},
			[]string{"up to entry 12 of term 1, from " + first},
		},
		"replaced entries": {
			map[string][]byte{first: flipped(replaced[first], -2)},
			[]string{"up to entry 3 of term 1", "entries 4 to 5"},
		},
	} {
		got, err := salvage(c.files)
		for _, want := range c.want {
			if !strings.Contains(got.Report, want) || got.Identity.Node != me.Node {
				t.Errorf("%s: no %q in:\n%s%v", name, want, got.Report, err)
			}
		}
	}
	if _, err := salvage(map[string][]byte{"README": {}}); !errors.Is(err, wal.ErrNoLog) {
		t.Errorf("without a log: %v", err)
	}
}

// Inspect shows what is needed to choose among damaged directories, and promises no start.
func TestInspectShowsWhatCanBeSalvaged(t *testing.T) {
	image, file := histories()["snapshot"].closed(t)
	for record, want := range map[int]string{
		-11: "salvage     up to entry 8 of term 1", 3: "salvage     nothing can be rescued",
	} {
		var out strings.Builder
		files := map[string][]byte{file: flipped(image[file], record), wal.NameOf(1): {}}
		err := wal.Inspect(simfs.New(files), &out, false)
		if !strings.Contains(out.String(), want) || strings.Contains(out.String(), "removes") {
			t.Errorf("no %q in:\n%s", want, &out)
		}
		if err == nil || !strings.Contains(err.Error(), "--salvage") {
			t.Errorf("the refusal is %v", err)
		}
	}
}

func FuzzSalvage(f *testing.F) {
	log := whole(f)[wal.NameOf(4)]
	f.Add(log, uint16(200))
	f.Fuzz(func(_ *testing.T, content []byte, at uint16) {
		if content = wal.Reseal(content, 4); int(at) < len(content) {
			content[at] ^= 1
		}
		_, _ = salvage(map[string][]byte{wal.NameOf(4): content})
	})
}

// Among several generations, Salvage takes the most up-to-date log that no whole one has replaced.
func TestSalvageChoosesAGeneration(t *testing.T) {
	for name, c := range map[string]struct {
		older, newer []byte // the terms of the entries
		newerIsWhole bool
		want         uint64
	}{
		"later term":           {[]byte{2}, []byte{1, 1}, false, 1},
		"longer":               {[]byte{1, 1}, []byte{1}, false, 1},
		"equal":                {[]byte{1}, []byte{1}, false, 2},
		"shorter":              {[]byte{1}, []byte{1, 1}, false, 2},
		"longer, but stale":    {[]byte{1, 1}, []byte{2}, false, 2},
		"longer, but replaced": {[]byte{1, 1}, []byte{1}, true, 2},
	} {
		bodies := []string{start, seal, seal, noOps(1, c.newer...)}
		if c.newerIsWhole {
			bodies = append(bodies, complete)
		}
		image := logOf(noOps(1, c.older...))
		image[wal.NameOf(2)] = fileOf(2, bodies...)
		got, err := salvage(image)
		if err != nil || !strings.Contains(got.Report, "from "+wal.NameOf(c.want)) {
			t.Errorf("%s: %s%v", name, got.Report, err)
		}
	}
}

// Only a valid batch after the damage can show that entries have existed, or were replaced.
func TestSalvageReadsPastTheDamage(t *testing.T) {
	const unknown = "any entries after 5;"
	committed := batch{commit: 9}.body()
	for name, c := range map[string]struct{ after, dropped string }{
		"entries":         {noOps(7, 1, 1), "entries 6 to 8,"},
		"replacement":     {noOps(4, 2), "entries 4 to 4,"},
		"commit index":    {committed, "entries 6 to 9,"},
		"short entry":     {noOps(7, 1) + "\x01", "entries 6 to 7,"},
		"short batch":     {committed[:len(committed)-1], unknown},
		"another kind":    {"\x02" + noOps(4, 2)[1:], unknown},
		"no entries":      {batch{first: 4}.body(), unknown},
		"compacted entry": {noOps(3, 2), unknown},
	} {
		got, err := salvage(logAfter([]string{snapshot3}, noOps(4, 1, 1), torn, c.after))
		if err != nil || !strings.Contains(got.Report, "dropped  "+c.dropped) {
			t.Errorf("%s: %s%v", name, got.Report, err)
		}
	}
}

func TestSalvageOfAnEmptyLog(t *testing.T) {
	const want = "kept     up to entry 0 of term 0, from log-0000000001\n" +
		"dropped  nothing: no damage was found\n"
	if got, err := salvage(logOf()); err != nil || got.Report != want {
		t.Errorf("got %s%v", got.Report, err)
	}
}

// If the records end within a snapshot, only a shorter piece shows that its state is whole.
func TestSalvageReturnsNoPartOfAState(t *testing.T) {
	for _, c := range []struct {
		pieces []int
		want   int // bytes, or 0 for a refusal
	}{
		{[]int{64 << 10}, 0},
		{[]int{64 << 10, 1}, 64<<10 + 1},
		{[]int{1 << 20}, 0}, // the length in earlier releases
		{[]int{1 << 20, 64 << 10}, 1<<20 + 64<<10},
	} {
		bodies := []string{start, seal, seal}
		for _, length := range c.pieces {
			bodies = append(bodies, snapshot3+strings.Repeat("x", length))
		}
		got, err := salvage(only(fileOf(1, bodies...)))
		if len(got.Snapshot.State) != c.want || (err != nil) != (c.want == 0) {
			t.Errorf("pieces of %v: %d bytes, %v", c.pieces, len(got.Snapshot.State), err)
		}
	}
}

func TestSalvageKeepsTheStateWithoutSeals(t *testing.T) {
	content := logAfter([]string{snapshot3 + "state"})[wal.NameOf(1)]
	got, err := salvage(only(flipped(flipped(content, 1), 2)))
	if err != nil || string(got.Snapshot.State) != "state" {
		t.Errorf("got %q, %v", got.Snapshot.State, err)
	}
}

func TestSalvageRefusals(t *testing.T) {
	inUse, _ := history{}.run(t, 0)
	refused := errors.New("cannot be converted")
	for want, dir := range map[error]wal.FS{
		wal.ErrLocked: inUse,
		errDisk:       &flaky{FS: simfs.New(logOf()), left: 1},
		refused:       format2With(t, update{Lives: 1}),
	} {
		o := wal.Options{FS: dir, Convert: func(*wal.Format2) error { return refused }}
		if err := wal.Salvage(o, func(wal.Salvaged) error { return nil }); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}
