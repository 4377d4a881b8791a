//go:build !linux && !darwin

package capture

import (
	"math"
	"path/filepath"
)

// freeBytes returns math.MaxInt64, because the free space is unknown. A failed write then shows
// that the disk is full.
func freeBytes(string) int64 { return math.MaxInt64 }

// isSameDisk reports whether two directories may be on one file system.
func isSameDisk(a, b string) bool { return filepath.VolumeName(a) == filepath.VolumeName(b) }
