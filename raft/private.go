package raft

import "maelraft/raft/internal/private"

// These methods are for package driver alone.
func init() {
	private.SetNonce = (*Node).setNonce
	private.OverdueLog = (*Node).overdueLog
}
