package judge

import (
	"errors"
	"regexp"
	"slices"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/process"
)

// IsCrashAfterLoss reports whether an error is the crash of a node after a power cut has lost data.
// A node may rightly refuse to go on after a wipe.
func (e *Evidence) IsCrashAfterLoss(err error) bool {
	hasOnlyLostUnsynced := len(e.Disks.Lost) > 0 && len(e.Disks.Wiped) == 0
	return hasOnlyLostUnsynced && errors.As(err, new(*process.CrashError)) && !e.wasInterrupted(err)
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

var namesEINTR = regexp.MustCompile(`(?i)\bEINTR\b|interrupted system call`)

// wasInterrupted reports whether an error is a crash that the watching itself may have caused.
func (e *Evidence) wasInterrupted(err error) bool {
	var crash *process.CrashError
	if !e.Watched || !errors.As(err, &crash) {
		return false
	}
	return slices.ContainsFunc(crash.Tail, namesEINTR.MatchString)
}

// interruptedCall names the watching as a possible cause of a crash.
func interruptedCall(e *Evidence) []cause {
	if !e.wasInterrupted(e.Failure) {
		return nil
	}
	return []cause{forBoth(testRule("interrupted-call"), checker.Unknown,
		"A signal can interrupt an open or a sync while the bench watches it, although a local "+
			"disk would not allow that. Repeat the call after EINTR, or set SA_RESTART.")}
}
