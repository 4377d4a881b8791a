//go:build !unix

package testdir

import "os"

// isPrivate cannot tell on this system.
func isPrivate(os.FileInfo) bool { return false }
