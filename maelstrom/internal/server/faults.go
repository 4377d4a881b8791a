package server

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"sync"
	"time"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/httpapi"
	"maelraft/maelstrom/internal/server/mesh"
	"maelraft/maelstrom/transport"
)

const (
	maxDelayMS, maxForMS = 60_000, 3_600_000
	// maxFaultsBody is the size of the largest body of POST /faults, in bytes.
	maxFaultsBody = 64 << 10
)

func validateFaults(f transport.Faults, isPeer func(string) bool) error {
	if f.ForMS < 0 || f.ForMS > maxForMS {
		return fmt.Errorf("for_ms must be from 0 to %d, got %d", maxForMS, f.ForMS)
	}
	from, to := slices.Sorted(maps.Keys(f.From)), slices.Sorted(maps.Keys(f.To))
	for _, peer := range slices.Concat(f.Cut, from, to) {
		if !isPeer(peer) {
			return fmt.Errorf("there is no link to %q", peer)
		}
		for _, fault := range []transport.Fault{f.From[peer], f.To[peer]} {
			if fault.Loss < 0 || fault.Loss > 1 {
				return fmt.Errorf("loss must be from 0 to 1, got %v", fault.Loss)
			}
			if fault.DelayMS < 0 || fault.DelayMS > maxDelayMS {
				return fmt.Errorf("delay_ms must be from 0 to %d, got %d", maxDelayMS, fault.DelayMS)
			}
		}
	}
	return nil
}

// meshFaults returns the faults of one direction, including the cuts.
func meshFaults(f transport.Faults, direction map[string]transport.Fault) map[string]mesh.Fault {
	all := map[string]mesh.Fault{}
	for peer, fault := range direction {
		all[peer] = mesh.Fault{Loss: fault.Loss, Delay: time.Duration(fault.DelayMS) * time.Millisecond}
	}
	for _, peer := range f.Cut {
		all[peer] = mesh.Fault{Loss: 1}
	}
	return all
}

// activeFaults are the faults of a member.
type activeFaults struct {
	mu      sync.Mutex
	current transport.Faults
	version int // counts the changes
	expiry  *time.Timer
}

func (m *member) getFaults(w http.ResponseWriter, _ *http.Request) {
	m.faults.mu.Lock()
	text, _ := json.Marshal(m.faults.current)
	m.faults.mu.Unlock()
	httpapi.WriteJSON(w, http.StatusOK, text)
}

// postFaults replaces the active faults.
func (m *member) postFaults(w http.ResponseWriter, r *http.Request) {
	reject := func(status int, text string) {
		httpapi.WriteJSON(w, status,
			backend.Error(official.MalformedRequest, text).Append(nil, nil))
	}
	if !m.allowFaults {
		reject(http.StatusForbidden, "this node causes faults only if it is started with --faults")
		return
	}
	var f transport.Faults
	decoder := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxFaultsBody))
	decoder.DisallowUnknownFields()
	err := httpapi.DecodeBody(decoder, &f)
	if err == nil {
		err = validateFaults(f, m.mesh.IsPeer)
	}
	if err != nil {
		reject(http.StatusBadRequest, err.Error())
		return
	}
	m.faults.mu.Lock()
	m.setFaults(f)
	m.faults.mu.Unlock()
	text, _ := json.Marshal(f)
	httpapi.WriteJSON(w, http.StatusOK, text)
}

// setFaults activates faults until they expire. The caller holds the lock.
func (m *member) setFaults(f transport.Faults) {
	active := &m.faults
	if !reflect.DeepEqual(f, active.current) {
		m.log.Info("faults", "now", f)
	}
	active.current = f
	active.version++
	m.mesh.SetFaults(meshFaults(f, f.From), meshFaults(f, f.To))
	if active.expiry != nil {
		active.expiry.Stop()
	}
	version := active.version
	if f.ForMS > 0 {
		active.expiry = time.AfterFunc(time.Duration(f.ForMS)*time.Millisecond, func() {
			active.mu.Lock()
			defer active.mu.Unlock()
			if active.version == version { // Stop may have come too late
				m.setFaults(transport.Faults{})
			}
		})
	}
}
