package mesh

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
)

// Identity distinguishes a node from others of its name. It is a random ID, stored with the node's
// data and the IDs of its peers. A node that loses its data, and with it its votes, also loses its
// ID, so its peers do not accept it again. Nor do two clusters of one name accept each other's
// nodes.
type Identity struct {
	dir string // empty if nothing is stored

	mu    sync.Mutex
	ID    string            `json:"id"`
	Peers map[string]string `json:"peers"` // by member ID
	// Address is the one by which the peers last knew this node, for a start without --peers.
	Address string `json:"address,omitempty"`
	// Place is the node's index in the last --peers that it was given.
	Place int `json:"place,omitempty"`
}

// identityFile is in the node's data directory, so that it is deleted together with the data.
const identityFile = "identity.json"

// OpenIdentity returns the Identity in a directory. It creates and stores one if there is none.
func OpenIdentity(dir string) (*Identity, error) {
	i, err := ReadIdentity(dir)
	if err != nil || i.ID != "" {
		return i, err
	}
	i.ID = strings.ToLower(rand.Text())
	return i, i.save()
}

// ReadIdentity returns the Identity in a directory, or one without an ID if there is none.
func ReadIdentity(dir string) (*Identity, error) {
	i := &Identity{dir: dir, Peers: map[string]string{}}
	path := filepath.Join(dir, identityFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return i, nil
	}
	if err == nil {
		err = json.Unmarshal(text, i)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return i, nil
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

// PeerID returns the ID of a peer, or "" if it is not known.
func (i *Identity) PeerID(peer string) string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.Peers[peer]
}

// save replaces the file atomically. It does not hold the lock meanwhile, so links never wait for
// the disk.
func (i *Identity) save() error {
	if i.dir == "" {
		return nil
	}
	i.mu.Lock()
	text, err := json.Marshal(i)
	i.mu.Unlock()
	if err != nil {
		return err
	}
	return ReplaceFile(i.dir, identityFile, text)
}

// ReplaceFile writes a file atomically and durably.
func ReplaceFile(dir, name string, text []byte) error {
	path := filepath.Join(dir, name)
	if err := errors.Join(MakeDir(dir), writeDurably(path+".new", text)); err != nil {
		return err
	}
	return errors.Join(os.Rename(path+".new", path), syncFile(dir))
}

// MakeDir creates a directory and its parents durably.
func MakeDir(path string) error {
	if _, err := os.Stat(path); err == nil {
		return nil
	}
	parent := filepath.Dir(path)
	if err := MakeDir(parent); err != nil {
		return err
	}
	if err := os.Mkdir(path, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return syncFile(parent)
}

// writeDurably writes and syncs a file. Its name is durable once its directory has been synced.
func writeDurably(path string, text []byte) error {
	if err := os.WriteFile(path, text, 0o600); err != nil {
		return err
	}
	return syncFile(path)
}

// syncFile syncs a file or a directory.
func syncFile(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
