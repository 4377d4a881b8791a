//go:build !linux

package wal_test

import (
	"os"
	"testing"
)

// asNobody runs a function, or skips the test if the user is exempt from permissions.
func asNobody(t *testing.T, do func()) {
	t.Helper()
	if os.Getuid() <= 0 {
		t.Skip("permissions do not bind this user")
	}
	do()
}
