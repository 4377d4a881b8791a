package judge

import "maelraft/maelstrom/workbench/checker"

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
