// Package size formats amounts of memory and storage, so that all commands show the same figure for
// the same file. It uses the binary units, as the flags do.
package size

import (
	"fmt"
	"strings"
)

// Format formats a number of bytes, as in "900 bytes", "64 MiB" or "1.5 GiB".
func Format[N int | int64 | uint64](bytes N) string {
	if bytes == 1 {
		return "1 byte"
	}
	if bytes < 1024 {
		return fmt.Sprintf("%d bytes", bytes)
	}
	x, unit := float64(bytes)/1024, "KiB"
	for _, next := range []string{"MiB", "GiB", "TiB"} {
		if x < 1023.95 { // or it would be rounded to 1024
			break
		}
		x, unit = x/1024, next
	}
	return strings.TrimSuffix(fmt.Sprintf("%.1f", x), ".0") + " " + unit
}
