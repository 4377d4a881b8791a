// Package flock locks open files and directories. The system releases a lock when its file is
// closed or its process exits, even by a kill.
package flock

import "errors"

// ErrHeld means that another open file has a lock that conflicts.
var ErrHeld = errors.New("the file is locked")

// Kind says whether a lock allows others.
type Kind int

// An Exclusive lock conflicts with every other lock, and a Shared one only with an Exclusive one.
const (
	Exclusive Kind = iota
	Shared
)
