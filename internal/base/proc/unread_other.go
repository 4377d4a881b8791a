//go:build !linux && !darwin

package proc

import "os"

// KnowsUnread reports whether Unread works on this system.
const KnowsUnread = false

// Unread returns 0. Only Linux and macOS report the bytes in a pipe at its writing end.
func Unread(*os.File) int { return 0 }
