// Package testbuild tells a test how it was built.
package testbuild

import (
	"runtime/debug"
	"slices"
)

// Has reports whether the tests were built with a flag, such as -race.
func Has(flag string) bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: flag, Value: "true"})
}
