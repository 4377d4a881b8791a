package capture_test

import (
	"errors"
	"strings"
	"sync"
	"testing"

	"maelraft/internal/capture"
	"maelraft/kv"
)

// leases adds state to the store, and has not overridden Snapshot.
type leases struct {
	*kv.Store
	mu     sync.Mutex
	limit  int
	expiry map[string]int
	hits   int `json:"-"`
}

func TestFieldsAddedToAStoreFailItsSnapshot(t *testing.T) {
	l := &leases{Store: kv.New(), limit: 5, expiry: map[string]int{}}
	source := capture.Of(l)
	key, _ := kv.ParseValue([]byte("1"))
	l.mu.Lock()
	l.Apply(kv.Command{Op: kv.Write, Key: key, Value: key})
	l.hits++
	l.mu.Unlock()
	if err := errors.Join(source.Probe(true), source.Begin(true).Err()); err != nil {
		t.Errorf("without added state: %v", err)
	}
	l.expiry["a"] = 1
	for _, err := range []error{source.Probe(true), source.Begin(false).Err()} {
		if !source.ShouldProbe(1) || err == nil || !strings.Contains(err.Error(), "leases.expiry;") {
			t.Errorf("got %v", err)
		}
	}
}
