package backend

import (
	"io"
	"time"
)

// BackupSource is a Backend that can take a backup.
type BackupSource interface {
	// Backup captures a state that includes every write acknowledged before the call, or fails
	// within the timeout. The result writes the backup, at any pace, and may be called once.
	Backup(timeout time.Duration) (write func(io.Writer) error, err error)
	// StaleBackup is Backup, but a node that has left the cluster gives the state in its memory, if
	// that is intact. Such a backup is marked as possibly stale.
	StaleBackup(timeout time.Duration) (write func(io.Writer) error, err error)
}
