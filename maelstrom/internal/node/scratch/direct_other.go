//go:build !linux

package scratch

import "os"

// writeDirectly writes nothing. Only Linux has a faster form of Write.
func writeDirectly(*os.File, []byte) int { return 0 }
