package judge

import (
	"errors"
	"regexp"
	"slices"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/figures"
)

// isCrashAfterLoss reports whether an error is the crash of a node that has lost data in a power
// cut. A node may rightly refuse to go on after a wipe, or after a cut that the bench left
// incomplete.
func (e *Evidence) isCrashAfterLoss(err error) bool {
	var crash *process.CrashError
	if !errors.As(err, &crash) || crash.IsMisuse || e.wasInterrupted(err) {
		return false
	}
	if len(e.Disks.Wiped) > 0 || e.DiskFailure != nil {
		return false
	}
	return slices.ContainsFunc(e.Disks.Cuts[crash.Node], figures.Losses.HasLoss)
}

// crashAfterLoss rejects nodes that cannot run on what a real disk could have left.
func crashAfterLoss(e *Evidence) []cause {
	if !e.isCrashAfterLoss(e.Failure) {
		return nil
	}
	return []cause{forStrict(testRule("power-cut"), checker.Invalid,
		"a node crashed after a power cut")}
}

// missedDiskFault reports a fault of disks that the bench could not carry out, or that could not
// reach what the nodes wrote. A fault that finds nothing to touch is not missed.
func missedDiskFault(e *Evidence) (found []cause) {
	about := testRule("missed-fault")
	if e.DiskFailure != nil {
		return []cause{forBoth(about, checker.Unknown, e.DiskFailure.Error())}
	}
	if why := e.whyDataWasNotAtRisk(); why != "" {
		found = append(found, forStrict(about, checker.Unknown,
			"No power cut could check all that the nodes stored: "+why))
	}
	if e.Disks.Undelayed && e.Disks.DelayedSyncs == 0 {
		found = append(found, forStrict(about, checker.Unknown,
			"The slow disk delayed nothing: a node writes with O_SYNC or O_DSYNC, and the bench "+
				"delays only calls such as fsync. Call fsync instead, or use pause."))
	}
	return found
}

// whyDataWasNotAtRisk returns a cause and a remedy if the power cuts could not reach a file that
// may hold a node's state. Otherwise it returns "". A file that they did reach is no excuse,
// because it may be only a log.
func (e *Evidence) whyDataWasNotAtRisk() string {
	d := e.Disks
	isUnasked := e.Test.Faults.InScenarios != "" // the result lists what such cuts have not checked
	switch {
	case isUnasked && d.Checked:
	case d.Outside != "":
		return printable.Sprintf("a node wrote %s, which is outside its directory. Store data in "+
			"the directory of --data-flag, and log there or to stderr.", d.Outside)
	case isUnasked && d.MayHideLoss != "":
	case d.MayHideLoss != "":
		return printable.Sprintf("%s was left unchanged, because %s. Let the node itself open the "+
			"file by name, write it with plain calls, and call fsync. "+
			"Or use kill instead of power-cut.", d.MayHideLoss, d.Kept[d.MayHideLoss])
	case d.Unreached != "":
		return printable.Sprintf("no cut came after a node had written %s or another file. Cut the "+
			"power of the nodes that store data, after some load.", d.Unreached)
	}
	return ""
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
		"A signal can interrupt a call on a file while the bench watches it, although a local "+
			"disk would not allow that. Repeat the call after EINTR, or set SA_RESTART.")}
}
