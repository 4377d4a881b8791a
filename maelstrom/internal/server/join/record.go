package join

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"maelraft/internal/base/datadir"
	"maelraft/maelstrom/internal/backend"
)

// RecordFile is in the data directory of a node that has joined a running cluster.
const RecordFile = "join.json"

// Record is what a node stores about its admission.
type Record struct {
	Cluster     string `json:"cluster"`
	Name        string `json:"name"`
	Incarnation string `json:"incarnation"`
	Admission
	// Started says that the node has created its log. It may since have voted, or acknowledged
	// entries, so it must never run without that log.
	Started bool `json:"started"`
	// Promoted says that the node has been a voter. It then no longer requests a promotion.
	Promoted bool `json:"promoted"`

	isUnchecked bool // the file has no checksum yet
}

// ReadRecord returns the Record in a directory, or nil if there is none.
func ReadRecord(dir string) (*Record, error) {
	r := &Record{}
	state, err := datadir.Read(dir, RecordFile, r)
	if err != nil || state == datadir.Missing {
		return nil, err
	}
	if err := r.validate(); err != nil {
		return nil, &datadir.DamageError{Path: filepath.Join(dir, RecordFile), Err: err}
	}
	r.isUnchecked = state == datadir.Unchecked
	return r, nil
}

// HasChecksum reports whether the Record's file has a checksum.
func (r *Record) HasChecksum() bool { return !r.isUnchecked }

func (r *Record) validate() error {
	if !isIncarnation(r.Incarnation) {
		return fmt.Errorf("%q is not an incarnation", r.Incarnation)
	}
	return r.Admission.validate()
}

func (a Admission) validate() error {
	if len(a.InitialVoters) == 0 {
		return errors.New("the initial voters are missing")
	}
	return nil
}

// Store replaces RecordFile with a text, atomically and durably.
type Store func(text []byte) error

func (r *Record) save(store Store) error { return store(datadir.Encode(r)) }

// MarkStarted sets Started, and stores the Record if that changes it, or adds its checksum.
func (r *Record) MarkStarted(store Store) error {
	if r.Started && !r.isUnchecked {
		return nil
	}
	started := *r
	started.Started, started.isUnchecked = true, false
	if err := started.save(store); err != nil {
		return fmt.Errorf("%s cannot store that it has started; the same command goes on: %w",
			r.Name, err)
	}
	*r = started
	return nil
}

// incarnationDigits is the length of an incarnation, which Raft requires to be hexadecimal.
const incarnationDigits = 16

// Incarnation returns the incarnation of the node that has a random identity.
func Incarnation(identity string) string {
	sum := sha256.Sum256([]byte(identity))
	return hex.EncodeToString(sum[:])[:incarnationDigits]
}

func isIncarnation(s string) bool {
	return len(s) == incarnationDigits && strings.Trim(s, "0123456789abcdef") == "" &&
		s != backend.Reserved
}

// HasJoined reports whether a member ID is that of a node that has joined, and so has a Record.
func HasJoined(member string) bool {
	_, incarnation := backend.SplitID(member)
	return isIncarnation(incarnation)
}
