//go:build amd64 || arm64

package wal

import (
	"testing"

	"golang.org/x/sys/unix"
)

// A record that a reader would refuse as too long is not written. The test calls the encoder with
// untouched pages, because Write would copy 2 GiB.
func TestOversizedRecordIsNotEncoded(t *testing.T) {
	zeros, err := unix.Mmap(-1, 0, headerSize+maxBody+1,
		unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON|unix.MAP_NORESERVE)
	if err != nil {
		t.Skip("needs 2 GiB of address space: ", err)
	}
	defer unix.Munmap(zeros)
	_ = unix.Madvise(zeros, unix.MADV_HUGEPAGE) // fewer page faults
	fill := func([]byte, int) ([]byte, error) { return zeros, nil }
	if _, err := new(composer).batch(state{}, 1, 1, fill); err == nil {
		t.Error("the record was encoded")
	}
}
