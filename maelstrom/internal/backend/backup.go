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
}
