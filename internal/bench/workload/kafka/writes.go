package kafka

// Writes implements history.Updater. A poll commits offsets, but those may be stored already.
func (*Poll) Writes() bool { return false }
