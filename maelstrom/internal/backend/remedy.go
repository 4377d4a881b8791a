package backend

// ReplaceAdvice is the way back for a member whose data cannot be used. Only a majority can remove
// a member, and without one any directory may have the last copy of some writes.
const ReplaceAdvice = "replace the node if the other members are a majority: run 'maelraft " +
	"member remove', and start it with --join and an empty directory. Otherwise keep all " +
	"directories, and build a new cluster from the best one or from a backup " +
	"(docs/cluster/backup.md)"

// NewNameAdvice is ReplaceAdvice for a node that cannot use --join: one under Maelstrom, or that of
// the services of --bin.
const NewNameAdvice = "remove the node if the other members are a majority, and add one with a " +
	"new name and an empty directory. Otherwise keep all directories, and build a new cluster " +
	"from the best one or from a backup (docs/cluster/backup.md)"

// Advice returns the way back for a member whose data cannot be used.
func Advice(cannotJoin bool) string {
	if cannotJoin {
		return NewNameAdvice
	}
	return ReplaceAdvice
}

// DescribeFailure says why a node has failed and what to do, or returns "" if it has not.
func (s Status) DescribeFailure() string {
	if !s.Failed {
		return ""
	}
	text := "the node has failed: " + s.Failure
	if s.Disk != nil && s.Disk.Trouble == DiskFailed {
		text = s.Disk.String()
	}
	if s.Remedy != "" {
		text += ". " + s.Remedy
	}
	return text
}

// DescribeHang says which call of the service hangs and what to do, or returns "" if none does.
func (s Status) DescribeHang() string {
	if s.Hung == "" {
		return ""
	}
	return "the service hangs: " + s.Hung + ". " + s.Remedy
}
