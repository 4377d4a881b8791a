package wal

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"

	"maelraft/raft"
)

// The records before the damage in a file are a log that its node once had. No node may continue
// from it, because later votes and acknowledgements are lost, but a new cluster can begin with it.
// The records after the damage are of no use: each entry needs the state of all those before it.

// ErrNoLog means that a directory has no log file.
var ErrNoLog = errors.New("the directory has no log")

// Salvaged is the intact part of a log.
type Salvaged struct {
	raft.Saved
	// Identity is the one that the directory has.
	Identity Identity
	// Report says in a few lines what has been kept, and what dropped.
	Report string
}

// Salvage is ReadStored for a log that may be damaged, and does not check Options.Identity. It
// passes on the snapshot and the entries that precede the damage, from the generation in which they
// reach furthest. The last of them may never have been committed. Salvage changes nothing, and
// fails if the damage precedes the end of the snapshot, or the first entry, in every generation.
func Salvage(o Options, use func(Salvaged) error) error {
	o = o.withDefaults()
	if err := checkUnused(o.FS); err != nil {
		return err
	}
	files, err := list(o.FS)
	if err != nil {
		return err
	}
	if len(files.generations) == 0 {
		return withPath(o.FS.Path(""), ErrNoLog)
	}
	all := readParts(o.FS, files, o.Log)
	defer all.close()
	p := all.best()
	if p == nil {
		return fmt.Errorf("wal: nothing can be rescued from %s, so use the directory of another "+
			"node, or a backup: %s", o.FS.Path(""), strings.Join(all.damages(), "; "))
	}
	if p.version == format2 {
		if err := o.convert(p.contents); err != nil {
			return err
		}
	}
	return use(Salvaged{p.result(), p.identity, all.report(p)})
}

// describeSalvage writes what Salvage would keep and drop.
func describeSalvage(out io.Writer, dir FS, found files) {
	all := readParts(dir, found, slog.New(slog.DiscardHandler))
	defer all.close()
	if p := all.best(); p != nil {
		fmt.Fprintf(out, "salvage     up to entry %d of term %d, from %s\n",
			p.last(), p.lastTerm(), p.name)
		fmt.Fprintf(out, "            drops %s\n", all.dropped(p))
	} else {
		fmt.Fprintln(out, "salvage     nothing can be rescued")
	}
}

// part is the intact part of one generation.
type part struct {
	*contents
	name   string
	file   View       // nil if it cannot be opened
	damage string     // where and why the part ends; empty if it is the whole file
	seen   raft.Index // the last entry that any intact record of the file has
}

// parts are those of all generations of a directory, the newest first. There are several only after
// a crash during a compaction.
type parts []*part

func readParts(dir FS, found files, log *slog.Logger) (all parts) {
	for _, generation := range slices.Backward(found.generations) {
		all = append(all, readPart(dir, generation, log))
	}
	return all
}

func readPart(dir FS, generation uint64, log *slog.Logger) *part {
	p := &part{contents: &contents{}, name: nameOf(generation)}
	path := dir.Path(p.name)
	f, err := dir.View(p.name)
	if err != nil {
		p.damage = err.Error()
		return p
	}
	p.file = f
	p.contents, err = replay(f, path, generation, log)
	if p.sealed < 0 { // the seals are lost, but they hold no data
		p.end += 2 * sealSize
		err = p.readRest(f, path, log)
		p.locateState(f, path)
		if err == nil && p.torn == "" {
			p.damage = p.name + ": neither seal can be read, so a lost end would leave no trace"
		}
	}
	switch damage := (*DamageError)(nil); {
	case errors.As(err, &damage):
		p.damage = fmt.Sprintf("%s at byte %d: %s", p.name, damage.Offset, damage.Why)
	case err != nil:
		p.damage = err.Error()
	case p.torn != "":
		p.damage = fmt.Sprintf("%s at byte %d: %s, as after a crash", p.name, p.end, p.torn)
	}
	p.seen = p.last()
	if p.damage != "" {
		p.searchRest()
	}
	return p
}

// searchRest reads the intact records after the damage, as far as they can be found. They show how
// far the log went, and which entries a later leader has replaced, so that they were not committed.
func (p *part) searchRest() {
	_ = search(p.file, p.size, p.layout, p.end+1, func(_ int64, _ header, body []byte) bool {
		batch := newParser(body)
		if batch.kind() != kindBatch {
			return true
		}
		commit := batch.state(p.version).commit
		index := raft.Index(batch.uvarint())
		if batch.bad {
			return true
		}
		if len(batch.rest) > 0 && index > p.saved.Snapshot.Index {
			p.saved.Entries = p.saved.Entries[:min(index-1, p.last())-p.saved.Snapshot.Index]
			for ; len(batch.rest) > 0; index++ {
				if _, err := parseEntry(batch, index); err != nil {
					break
				}
			}
			p.seen = index - 1
		}
		p.seen = max(p.seen, commit)
		return true
	})
}

// isUsable reports whether the part has a whole state.
func (p *part) isUsable() bool {
	switch {
	case p.damage == "":
		return true
	case p.last() == 0:
		return false
	case p.hasBatch:
		return true
	}
	// The part ends within the snapshot or just after it. Only its last piece is shorter than others.
	first, last := p.pieces[0], p.pieces[len(p.pieces)-1]
	return last.to-last.from < max(pieceBytes, first.to)
}

func (p *part) lastTerm() raft.Term {
	if n := len(p.saved.Entries); n > 0 {
		return p.saved.Entries[n-1].Term
	}
	return p.saved.Snapshot.Term
}

// best returns the usable part whose log is most up to date (§5.4.1), or nil.
func (all parts) best() (best *part) {
	for _, p := range all {
		switch {
		case !p.isUsable():
		case best == nil, p.lastTerm() > best.lastTerm():
			best = p
		case p.lastTerm() == best.lastTerm() && p.last() > best.last():
			best = p
		}
		if p.damage == "" { // it has replaced the older ones
			break
		}
	}
	return best
}

// damages describes the damage that matters, which is that up to the newest whole generation.
func (all parts) damages() (found []string) {
	for _, p := range all {
		if p.damage == "" {
			break
		}
		found = append(found, p.damage)
	}
	return found
}

// dropped describes what the directory has had beyond a part.
func (all parts) dropped(kept *part) string {
	if all[0].damage == "" {
		return "nothing: no damage was found"
	}
	if seen := max(all[0].seen, kept.seen); seen > kept.last() {
		return fmt.Sprintf("entries %d to %d, and any later ones that have left no trace",
			kept.last()+1, seen)
	}
	return fmt.Sprintf("any entries after %d; how many there were cannot be known", kept.last())
}

// report returns Salvaged.Report.
func (all parts) report(kept *part) string {
	var text strings.Builder
	for _, damage := range all.damages() {
		fmt.Fprintf(&text, "damage   %s\n", damage)
	}
	fmt.Fprintf(&text, "kept     up to entry %d of term %d, from %s\n",
		kept.last(), kept.lastTerm(), kept.name)
	if commit := max(kept.saved.Commit, kept.saved.Snapshot.Index); commit < kept.last() {
		fmt.Fprintf(&text, "         those after %d are not known to have been committed\n", commit)
	}
	fmt.Fprintf(&text, "dropped  %s\n", all.dropped(kept))
	return text.String()
}

func (all parts) close() {
	for _, p := range all {
		if p.file != nil {
			_ = p.file.Close() // it was only read
		}
	}
}
