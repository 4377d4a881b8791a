package options

import (
	"fmt"
	"slices"

	"maelraft/internal/bench/faults/disk"
	"maelraft/internal/bench/faults/faultplan"
)

func (o Request) hasDiskFault() bool { return slices.ContainsFunc(o.faults(), faultplan.OnDisks) }

// validateDisks rejects a fault of disks that could not take effect.
func (o Request) validateDisks() error {
	o = o.ReadPlan()
	getsDirectory := o.DataFlag != "" || (o.Bin == "" && !o.HasNodeArg("{node}"))
	for _, fault := range o.faults() {
		if faultplan.OnDisks(fault) && !getsDirectory {
			return fmt.Errorf("%s needs a directory that the bench gives to each node; name your "+
				"program's flag for it, as in --data-flag=--data-dir", fault)
		}
		if !faultplan.WatchesSyncs(fault) {
			continue
		}
		if err := disk.CanWatch(); err != nil {
			return fmt.Errorf("%s is not available: %w", fault, err)
		}
	}
	return nil
}
