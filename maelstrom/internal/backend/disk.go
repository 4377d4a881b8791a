package backend

// The values of Disk.Trouble, which are those of driver.TroubleKind.
const (
	DiskFailed   = "failed"
	DiskHung     = "hung"
	DiskFull     = "full"
	DiskDamaged  = "damaged"
	DiskSnapshot = "snapshot"
)

// Disk is the field disk of status_ok, which a node reports while its disk has a problem.
type Disk struct {
	Trouble string `json:"trouble"`
	Dir     string `json:"dir"`   // the data directory
	Cause   string `json:"cause"` // names the file, unless the disk hangs
}

// Suspends reports whether there is a problem that keeps the node from taking part in the cluster.
func (d *Disk) Suspends() bool {
	return d != nil && d.Trouble != DiskDamaged && d.Trouble != DiskSnapshot
}

// String describes the problem for an operator, in one line.
func (d *Disk) String() string {
	var what string
	switch d.Trouble {
	case DiskFailed:
		what = "has failed"
	case DiskHung:
		what = "hangs"
	case DiskFull:
		what = "is full"
	case DiskDamaged:
		what = "has damaged data, so do not stop the node before its repair"
	case DiskSnapshot:
		what = "takes no snapshot, so the log grows"
	default: // of a later release
		what = "has a problem (" + d.Trouble + ")"
	}
	if d.Dir != "" {
		what = "of " + d.Dir + " " + what
	}
	return "the disk " + what + ": " + d.Cause
}
