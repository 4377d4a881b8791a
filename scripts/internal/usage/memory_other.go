//go:build !linux

package usage

import (
	"math"
	"os"
)

// PeakMemory returns NaN, which meets no target.
func PeakMemory(*os.ProcessState) float64 { return math.NaN() }
