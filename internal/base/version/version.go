// Package version reports the version of the running program, for --version and /status.
package version

import (
	"cmp"
	"runtime/debug"
)

// stamp is the output of git describe. The Makefile and scripts/goreleaser.yaml set it with the
// linker's flag -X, because the toolchain records no version under -buildvcs=false.
var stamp string

// String returns the version that was set at link time, or else the version of the main module,
// which is "(devel)" if the toolchain has recorded none.
func String() string {
	if stamp != "" {
		return stamp
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "(devel)"
	}
	module := &info.Main
	// An installation without a clone replaces the module, whose own version is then a placeholder.
	if module.Replace != nil {
		module = module.Replace
	}
	return cmp.Or(module.Version, "(devel)")
}
