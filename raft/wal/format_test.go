package wal_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"runtime"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/wal"
)

// The bodies of records, as FORMAT.md specifies them.
const (
	start     = "\x01\x01\x02n1\x04test\x00" // without initial voters
	snapshot3 = "\x02\x03\x01\x00" + onlyN1  // at index 3 of term 1; the state may follow
	complete  = "\x04"
	seal      = "\x05"

	onlyN1 = "\x01\x02n1\x00\x00\x00" // a configuration
)

// batch is the part of a batch record before its entries. Each number is below 128.
type batch struct {
	term                          byte
	vote                          string
	run, leaseFree, commit, first byte
}

func (b batch) body() string {
	return string([]byte{3, b.term}) + text(b.vote) +
		string([]byte{b.run, b.leaseFree, b.commit, b.first})
}

func text(s string) string { return string(binary.AppendUvarint(nil, uint64(len(s)))) + s }

// noOps returns a batch with one no-op for each term, from an index on.
func noOps(first byte, terms ...byte) string {
	body := batch{term: slices.Max(terms), first: first}.body()
	for _, term := range terms {
		body += string([]byte{term, 0, 0, 0})
	}
	return body
}

// configEntry returns a batch whose entry 1 has an encoded configuration.
func configEntry(config string) string {
	return batch{first: 1}.body() + "\x01\x00\x00" + text(config)
}

// fileOf returns records with correct checksums. None of them declares anything durable.
func fileOf(generation uint64, bodies ...string) (content []byte) {
	for _, body := range bodies {
		header := append([]byte{'M', 'R', 'L', wal.FormatVersion}, make([]byte, 28)...)
		binary.LittleEndian.PutUint32(header[4:], uint32(len(body)))
		content = slices.Concat(content, header, []byte(body))
	}
	return wal.Reseal(content, generation)
}

// only returns a directory with a first generation.
func only(content []byte) map[string][]byte { return map[string][]byte{wal.NameOf(1): content} }

// torn marks the start of a body that logOf and logAfter replace by zeros.
const torn = "torn"

// logOf returns a directory whose log has these records after an empty head.
func logOf(bodies ...string) map[string][]byte { return logAfter(nil, bodies...) }

// logAfter is logOf with the records of a snapshot.
func logAfter(snapshot []string, bodies ...string) map[string][]byte {
	head := slices.Concat([]string{start, seal, seal}, snapshot, []string{batch{}.body(), complete})
	content := fileOf(1, append(head, bodies...)...)
	return only(bytes.ReplaceAll(content, []byte(torn), make([]byte, len(torn))))
}

func TestRecordsAreWrittenAsSpecified(t *testing.T) {
	fs := simfs.New(logOf())
	s, _, err := open(fs, io.Discard)
	must(t, err)
	config := &raft.Configuration{Index: 1, Voters: []raft.NodeID{"n1"}}
	must(t, s.Write(update{Entries: []raft.Entry{{Index: 1, Term: 1, Config: config}}}), s.Close())
	content := fs.Left()[0][logsIn(fs)[0]][:s.Size()]
	starts := wal.Records(content)
	entry, mark := starts[len(starts)-2], starts[len(starts)-1]
	if got := string(content[entry+32 : mark]); got != configEntry(onlyN1) {
		t.Errorf("wrote %q, want %q", got, configEntry(onlyN1))
	}
	if got := string(content[mark+32:]); got != (batch{}).body() {
		t.Errorf("the end mark is %q", got)
	}
}

// Correct checksums do not make a record valid.
func TestMalformedRecordsAreRefused(t *testing.T) {
	const endless = "\xff\xff\xff\xff\xff\xff\xff\xff\x7f"
	empty := batch{}.body()
	head := func(bodies ...string) map[string][]byte {
		return only(fileOf(1, append(bodies, empty, complete)...))
	}
	for name, c := range map[string]struct {
		files map[string][]byte
		why   string
	}{
		"no body":            {logOf("", empty), "kind 0"},
		"unknown kind":       {head(start, seal, seal, "\x06"), "kind 6 is unknown"},
		"no start":           {head(empty, seal, seal), "out of order"},
		"second start":       {head(start, seal, seal, start), "out of order"},
		"late snapshot":      {logOf(snapshot3), "out of order"},
		"unfinished head":    {only(fileOf(1, start, seal, seal, empty)), "ends too early"},
		"seals of a kind":    {head(start, complete, complete), "neither seal"},
		"seals without kind": {head(start, "", ""), "neither seal"},
		"short start":        {head(start[:8], seal, seal), "truncated"},
		"short snapshot":     {head(start, seal, seal, snapshot3[:6]), "truncated"},
		"short batch":        {logOf(empty[:len(empty)-1]), "truncated"},
		"short entry":        {logOf(noOps(1, 1) + "\x01"), "truncated"},
		"short command":      {logOf(noOps(1, 1) + "\x01\x02n1\x01\x02"), "truncated"},
		"overflow":           {logOf("\x03\xff\xff" + endless + empty[2:]), "truncated"},
		"short members":      {logOf(configEntry(onlyN1[:5])), "malformed configuration"},
		"endless addresses":  {logOf(configEntry("\x01\x00" + endless)), "malformed configuration"},
		"gap":                {logOf(noOps(1, 1), noOps(3, 1)), "3 does not follow"},
		"entry 0":            {logOf(noOps(0, 1)), "0 does not follow"},
		"compacted entry":    {logAfter([]string{snapshot3}, noOps(3, 1)), "3 does not follow"},
	} {
		fs := simfs.New(c.files)
		_, _, err := open(fs, io.Discard)
		damage := (*wal.DamageError)(nil)
		if !errors.As(err, &damage) || !strings.Contains(damage.Why, c.why) || fs.Steps > 0 {
			t.Errorf("%s: %d steps, %v", name, fs.Steps, err)
		}
	}
}

func TestFalseCountAllocatesNothing(t *testing.T) {
	const voters = 1 << 22
	fs := simfs.New(logOf(configEntry(string(binary.AppendUvarint(nil, voters)))))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, _, err := open(fs, io.Discard)
	runtime.ReadMemStats(&after)
	if took := after.TotalAlloc - before.TotalAlloc; err == nil || took > voters {
		t.Errorf("allocated %d bytes, %v", took, err)
	}
}

func TestSealsNeedTheirChecksums(t *testing.T) {
	content := fileOf(1, start, "x", "x", batch{}.body(), complete)
	for _, at := range wal.Records(content)[1:3] {
		copy(content[at+32:], seal)
	}
	_, _, err := open(simfs.New(only(content)), io.Discard)
	wantError(t, err, "neither seal")
}

func TestLaterRecordOfAnotherVersion(t *testing.T) {
	content := logOf(noOps(1, 1))[wal.NameOf(1)]
	content[slices.Max(wal.Records(content))+3]++
	_, _, err := open(simfs.New(only(wal.Reseal(content, 1))), io.Discard)
	wantError(t, err, fmt.Sprint("format version ", wal.FormatVersion+1))
}

// Only intact batches after a torn write count, and they take back no vote and no lease promise.
func TestStateAfterATornWrite(t *testing.T) {
	voted, later := batch{term: 2, vote: "n1", run: 2}, batch{term: 3, vote: "n2", run: 3}
	undecided, free := batch{term: 2}, batch{leaseFree: 1}
	for name, c := range map[string]struct {
		before batch
		after  string
		want   batch
	}{
		"later term":      {voted, later.body(), later},
		"earlier term":    {undecided, batch{term: 1, vote: "n2"}.body(), undecided},
		"vote":            {undecided, voted.body(), voted},
		"no vote":         {voted, undecided.body(), voted},
		"earlier run":     {voted, batch{run: 1}.body(), voted},
		"no promise":      {free, free.body(), free},
		"new promise":     {free, voted.body(), voted},
		"earlier promise": {voted, free.body(), voted},
		"wrong checksum":  {voted, later.body() + torn, voted},
		"another kind":    {voted, "\x02" + later.body()[1:], voted},
		"short batch":     {voted, later.body()[:5], voted},
	} {
		want := raft.Saved{
			HardState: *hard(raft.Term(c.want.term), raft.NodeID(c.want.vote)),
			Lives:     uint64(c.want.run), LeaseFree: c.want.leaseFree == 1,
		}
		fs := simfs.New(logOf(c.before.body(), torn, c.after))
		for range 2 {
			if _, got, err := open(fs, io.Discard); err != nil || !same(got, want) {
				t.Errorf("%s: read %+v, %v", name, got, err)
			}
			fs = simfs.New(fs.Left()[0])
		}
	}
}

// The search after a torn write reads 64 KiB at a time, and finds a record across that boundary.
func TestVoteAfterALongTornWrite(t *testing.T) {
	for length := 64<<10 - 40; length < 64<<10-32; length++ {
		fs := simfs.New(logOf(torn+strings.Repeat("x", length), batch{term: 3}.body()))
		if _, got, err := open(fs, io.Discard); err != nil || got.Term != 3 {
			t.Errorf("after %d bytes: term %d, %v", length, got.Term, err)
		}
	}
}

// More zeros than a file preallocates may have been records.
func TestTooManyZerosAreReported(t *testing.T) {
	for zeros, want := range map[int]bool{0: false, 1 << 20: false, 1<<20 + 1: true} {
		content := append(logOf()[wal.NameOf(1)], make([]byte, zeros)...)
		var logs bytes.Buffer
		log := slog.New(slog.NewTextHandler(&logs, nil))
		dir := &flaky{FS: simfs.New(only(content))}
		_, err := wal.Read(wal.Options{FS: dir, Identity: me, Log: log})
		if err != nil || strings.Contains(logs.String(), "TORN END") != want {
			t.Errorf("%d zeros: %v, and the log says: %s", zeros, err, &logs)
		}
	}
}

// vast is a directory whose files claim 4 GiB, of which only their contents can be read.
type vast struct{ wal.FS }

type vastView struct{ wal.View }

func (vastView) Size() (int64, error) { return 4 << 30, nil }

func (d vast) View(name string) (wal.View, error) {
	f, err := d.FS.View(name)
	return vastView{f}, err
}

func TestOversizedRecordIsNotRead(t *testing.T) {
	content := fileOf(1, start)
	binary.LittleEndian.PutUint32(content[4:], 1<<31)
	binary.LittleEndian.PutUint32(content[28:], wal.HeaderSum(content, 1))
	_, err := wal.Whose(vast{simfs.New(only(content))})
	wantError(t, err, "is damaged at byte 0")
}
