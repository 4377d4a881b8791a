package wal_test

import (
	"strings"
	"testing"

	"maelraft/raft/wal"
)

// An old copy of a directory is no better than a lost one, so no refusal suggests it.
func TestRefusalsGiveTheWayBack(t *testing.T) {
	for _, err := range []error{&wal.DamageError{}, wal.ErrDeleted} {
		text := err.Error()
		if strings.Contains(text, "copy") ||
			!strings.Contains(text, "empty directory") || !strings.Contains(text, "backup") {
			t.Error(text)
		}
	}
}
