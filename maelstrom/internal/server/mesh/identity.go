package mesh

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"maelraft/internal/base/datadir"
)

// Identity distinguishes a node from others of its name. It is a random ID, stored with the node's
// data and the IDs of its peers. A node that loses its data, and with it its votes, also loses its
// ID, so its peers do not accept it again. Nor do two clusters of one name accept each other's
// nodes.
type Identity struct {
	dir         string   // empty if nothing is stored
	isNew       bool     // the directory had none
	isUnchecked bool     // the file has no checksum yet
	companions  []string // the names that Files may have

	saving sync.Mutex // orders the writes of the file

	mu    sync.Mutex
	ID    string            `json:"id"`
	Peers map[string]string `json:"peers"` // by member ID
	// Address is the one by which the peers last knew this node, for a start without --peers.
	Address string `json:"address,omitempty"`
	// Place is the node's index in the last --peers that it was given.
	Place int `json:"place,omitempty"`
	// Started says that the node has created its log. It may since have voted, so it must never run
	// without that log. Earlier releases do not record it, so it is assumed of their directories.
	Started bool `json:"started,omitempty"`
	// Files are the other files that the node has written and never removes. It must not run
	// without them either.
	Files []string `json:"files,omitempty"`
}

// identityFile is in the node's data directory, so that it is deleted together with the data.
const identityFile = "identity.json"

// LoadIdentity returns the Identity in a directory, and writes nothing. It makes a new one if there
// is none, unless the directory has the lineage or one of some other files that are written after
// it. The error is a *datadir.DamageError if the directory has lost the Identity, or one of its
// Files.
func LoadIdentity(dir string, others ...string) (*Identity, error) {
	i, err := ReadIdentity(dir)
	if err != nil {
		return nil, err
	}
	i.companions = append([]string{lineageFile}, others...)
	if name := i.missingFile(); name != "" {
		return nil, &datadir.DamageError{Path: filepath.Join(dir, name)}
	}
	if i.ID == "" {
		i.ID, i.isNew = strings.ToLower(rand.Text()), true
	}
	return i, nil
}

// IsNew reports whether LoadIdentity has made the Identity.
func (i *Identity) IsNew() bool { return i.isNew }

// SaveIfNew stores an Identity that LoadIdentity has made. It must precede any other file.
func (i *Identity) SaveIfNew() error {
	if !i.isNew {
		return nil
	}
	return i.save()
}

// ReadIdentity returns the Identity in a directory, or one without an ID if there is none.
func ReadIdentity(dir string) (*Identity, error) {
	i := &Identity{dir: dir, Peers: map[string]string{}}
	state, err := datadir.Read(dir, identityFile, i)
	if err != nil {
		return nil, err
	}
	if state != datadir.Missing && (i.ID == "" || i.Peers == nil) {
		cause := errors.New("it lacks the id or the peers")
		return nil, &datadir.DamageError{Path: filepath.Join(dir, identityFile), Err: cause}
	}
	i.isUnchecked = state == datadir.Unchecked
	if i.isUnchecked && len(i.Files) > 0 { // no release has written Files without a checksum
		cause := datadir.ErrNoChecksum
		return nil, &datadir.DamageError{Path: filepath.Join(dir, identityFile), Err: cause}
	}
	// A restored node has had a log from the beginning, and sets Started when it first serves.
	isRestored := originOf(i.ID) != ""
	if i.isUnchecked && !isRestored {
		i.Started = true
	}
	return i, nil
}

// existingFiles returns those of the companions that the directory has.
func (i *Identity) existingFiles() []string {
	isMissing := func(name string) bool { return !datadir.Exists(i.dir, name) }
	return slices.DeleteFunc(slices.Clone(i.companions), isMissing)
}

// missingFile returns the name of a file that the directory has lost, or "".
func (i *Identity) missingFile() string {
	if i.ID == "" && len(i.existingFiles()) > 0 {
		return identityFile // which is written before all others
	}
	for _, name := range i.Files {
		if !datadir.Exists(i.dir, name) {
			return name
		}
	}
	return ""
}

// AddPeers stores the IDs of the peers that are not known yet. It does nothing for a program, which
// has no ID because it may keep no data.
func (i *Identity) AddPeers(peers map[string]string) error {
	i.mu.Lock()
	known := len(i.Peers)
	for name, id := range peers {
		if i.ID != "" && i.Peers[name] == "" {
			i.Peers[name] = id
		}
	}
	changed := len(i.Peers) > known
	i.mu.Unlock()
	if !changed {
		return nil
	}
	return i.save()
}

// all returns the IDs of the known peers, and our own under our member ID.
func (i *Identity) all(member string) map[string]string {
	i.mu.Lock()
	defer i.mu.Unlock()
	ids := map[string]string{}
	if i.ID != "" {
		maps.Copy(ids, i.Peers)
		ids[member] = i.ID
	}
	return ids
}

// SetLocation stores the node's Address and Place.
func (i *Identity) SetLocation(address string, place int) error {
	i.mu.Lock()
	changed := i.Address != address || i.Place != place
	i.Address, i.Place = address, place
	i.mu.Unlock()
	if !changed {
		return nil
	}
	return i.save()
}

// MarkStarted sets Started and Files, and stores them.
func (i *Identity) MarkStarted() error {
	files := i.existingFiles()
	i.mu.Lock()
	changed := !i.Started || i.isUnchecked || !slices.Equal(i.Files, files)
	i.Started, i.isUnchecked, i.Files = true, false, files
	i.mu.Unlock()
	if !changed {
		return nil
	}
	return i.save()
}

// HasHadLog reports whether the directory of the identity has, or once had, a log.
func (i *Identity) HasHadLog() bool { return i.Started || originOf(i.ID) != "" }

// PeerID returns the ID of a peer, or "" if it is not known.
func (i *Identity) PeerID(peer string) string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.Peers[peer]
}

// save replaces the file atomically. It does not hold the lock meanwhile, so links never wait for
// the disk.
func (i *Identity) save() error {
	i.saving.Lock()
	defer i.saving.Unlock()
	i.mu.Lock()
	text, _ := json.Marshal(i) // marshaling strings cannot fail
	i.mu.Unlock()
	return datadir.Write(i.dir, identityFile, json.RawMessage(text))
}
