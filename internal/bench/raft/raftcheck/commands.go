package raftcheck

// minWrites is how many acknowledged writes must be missing from the entries for a finding.
const minWrites = 3

// answered is a client's write with its successful reply.
type answered struct{ request, reply *message }

// checkCommands checks that the entries carry the values of the acknowledged writes. Values are
// small numbers, which an entry may hold by chance, so it judges most writes and not single ones.
func (c *checker) checkCommands(j *journal) {
	writes := c.clients.answered
	isMost := func(some []answered) bool {
		return len(some) >= minWrites && 2*len(some) > len(writes)
	}
	var unread, missing []answered
	for _, w := range writes {
		if len(c.clients.proposed[w.request.operation]) == 0 {
			unread = append(unread, w)
		}
	}
	if !isMost(unread) {
		return
	}
	lastSent, example, isComplete := contents(j)
	missingValues := map[int64]bool{}
	for _, w := range unread {
		if lastSent[w.request.value] < w.request.sentAt {
			missing, missingValues[w.request.value] = append(missing, w), true
		}
	}
	// Entries with a different number for each value may encode it, for example with its key.
	mayEncode := len(lastSent) >= len(missingValues)
	switch {
	case !isMost(missing) || example == nil:
	case !isComplete || mayEncode:
		c.met &^= needPlainCommands
	default:
		first := missing[0]
		proof := []*message{first.reply, first.request, example}
		c.violated(entriesCarryCommands, CommandMissing, first.reply.From, proof,
			"A client's %s was answered with %s, but no entry that was sent afterward holds the "+
				"value. The same goes for %d of %d acknowledged writes. "+
				"Entries look like this: %.120s",
			first.request.operation, first.reply.Type, len(missing), len(writes),
			example.EntriesJSON)
	}
}

// contents returns when each number was last sent in an entry, and the last message with entries.
func contents(j *journal) (lastSent map[int64]int, example *message, isComplete bool) {
	lastSent, isComplete = map[int64]int{}, true
	for _, e := range j.events {
		if m := e.message; !e.isDelivery && len(m.Entries) > 0 {
			isComplete = m.Contents(func(n int64) { lastSent[n] = m.sentAt }) && isComplete
			example = m
		}
	}
	return lastSent, example, isComplete
}
