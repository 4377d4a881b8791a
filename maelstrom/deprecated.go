package maelstrom

import (
	"io"
	"log/slog"
)

// Gone holds the flags that are still accepted and have no effect. The node logs a warning for
// each one that is set.
type Gone struct {
	CASReads      *bool `name:"cas-reads" hidden:"" negatable:""`
	FollowTheLoad *bool `hidden:"" negatable:""`
}

// readsByLog is a retired value of --reads, and now means readindex.
const readsByLog = "log"

// warnOfRetiredFlags logs one line for each option that no longer has an effect.
func (o Options) warnOfRetiredFlags(log *slog.Logger) {
	if o.CASReads != nil {
		log.Warn("--cas-reads and --no-cas-reads have no effect: every cas goes through the log")
	}
	if o.FollowTheLoad != nil {
		log.Warn("--follow-the-load has no effect: request a transfer to move the leader")
	}
	if o.RunID != "" {
		log.Warn("--run-id is deprecated: it replaces --cluster-name", "cluster", o.RunID)
	}
	if o.Reads == readsByLog {
		log.Warn("--reads log has no effect: reads use readindex, which is also linearizable")
	}
	if o.Reads == readsByLease && o.EarlyCommit != nil && *o.EarlyCommit {
		log.Warn("--early-commit has no effect with --reads lease")
	}
}

// withAliases returns the options with each deprecated field copied to its replacement.
func (o Options) withAliases() Options {
	if o.RunID != "" {
		o.ClusterName = o.RunID
	}
	return o
}

// Inspect describes the data directory at path, with every log entry if withEntries is set.
//
// Deprecated: Use [Inspection], or wal.Inspect to choose the writer.
func Inspect(path string, out io.Writer, withEntries bool) error {
	return Inspection{Dir: path, Entries: withEntries}.write(out)
}
