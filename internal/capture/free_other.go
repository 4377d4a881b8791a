//go:build !linux && !darwin

package capture

import "math"

// freeBytes returns math.MaxInt64, because the free space is unknown. A failed write then shows
// that the disk is full.
func freeBytes(string) int64 { return math.MaxInt64 }
