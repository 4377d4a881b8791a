//go:build amd64 || arm64

package wal

import (
	"testing"

	"golang.org/x/sys/unix"

	"maelraft/raft"
)

// A record that a reader would refuse as too long is not written. The command is untouched pages.
func TestOversizedRecordIsNotEncoded(t *testing.T) {
	zeros, err := unix.Mmap(-1, 0, maxBody-chunk,
		unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON|unix.MAP_NORESERVE)
	if err != nil {
		t.Skip("needs 2 GiB of address space: ", err)
	}
	defer unix.Munmap(zeros)
	if _, err := new(composer).batch(state{}, []raft.Entry{{Command: zeros}}); err == nil {
		t.Error("the record was encoded")
	}
}
