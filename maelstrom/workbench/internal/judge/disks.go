package judge

import (
	"errors"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/process"
)

// IsCrashAfterLoss reports whether an error is the crash of a node after a power cut has lost data.
// A node may rightly refuse to go on after a wipe.
func (e *Evidence) IsCrashAfterLoss(err error) bool {
	hasOnlyLostUnsynced := len(e.Disks.Lost) > 0 && len(e.Disks.Wiped) == 0
	return hasOnlyLostUnsynced && errors.As(err, new(*process.CrashError))
}

// crashAfterLoss rejects nodes that cannot run on what a real disk could have left.
func crashAfterLoss(e *Evidence) []cause {
	if !e.IsCrashAfterLoss(e.Failure) {
		return nil
	}
	return []cause{forStrict(testRule("power-cut"), checker.Invalid,
		"a node crashed after a power cut")}
}

// missedDiskFault reports a power cut or a wipe that the bench could not carry out.
func missedDiskFault(e *Evidence) []cause {
	if e.DiskFailure == nil {
		return nil
	}
	return []cause{forBoth(testRule("missed-fault"), checker.Unknown, e.DiskFailure.Error())}
}

// refusedRing names the refusal of io_uring as a possible cause of an error.
func refusedRing(e *Evidence) []cause {
	if !e.RefusedRing {
		return nil
	}
	return []cause{forBoth(testRule("io-uring"), checker.Unknown,
		"A node asked for io_uring, and got ENOSYS, because the bench cannot see the syncs in a "+
			"ring. If the program cannot do without it, use kill instead of power-cut or slow-disk.")}
}
