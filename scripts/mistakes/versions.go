package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// version is a version of the service in ./set, and the name of its executable file.
type version string

const (
	firstVersion version = "first" // correct, and the fix of each faulty version
	// secondVersion is a correct upgrade. It encodes its snapshots differently, and adds a field to
	// the results, the request type revoke, and a pointer field to the command.
	secondVersion version = "second"

	mapOrder       version = "map-order"       // issue takes any element of a map
	readsClock     version = "clock"           // issue stores the time
	missingField   version = "missing-field"   // the snapshot lacks the number of tickets
	snapshotPanics version = "snapshot-panics" // after scale has overflowed
	snapshotEmpty  version = "snapshot-empty"  // the same, but it drops the error
	applyPanics    version = "apply-panics"    // split divides by zero
)

var versions = []version{
	firstVersion, secondVersion,
	mapOrder, readsClock, missingField, snapshotPanics, snapshotEmpty, applyPanics,
}

// buildVersions writes the executable file of each version into a directory. It links the program
// once, and appends the version's name to make the files differ. No other goroutine may start a
// process meanwhile, which would inherit a file that is open for writing.
func buildVersions(dir string) error {
	built := filepath.Join(dir, "set")
	const source = "maelraft/scripts/mistakes/set"
	cmd := exec.Command("go", "build", "-ldflags=-s -w", "-o", built, source)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	program, err := os.ReadFile(built)
	if err != nil {
		return err
	}
	for _, v := range versions {
		err := os.WriteFile(filepath.Join(dir, string(v)), append(program, v...), 0o755)
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *site) programOf(v version) string { return filepath.Join(s.versionsDir, string(v)) }
