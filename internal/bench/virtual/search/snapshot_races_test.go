package search

import (
	"testing"

	"maelraft/scripts/python"
)

// inChunks makes the Raft send the first key of a snapshot in one message, and then the others in a
// second. A transfer that is under way goes on with the leader's latest snapshot.
var inChunks = []string{
	"super().reset(storage)", "super().reset(storage); self.begun, self.first = set(), {}",
	"term, snapshot = self.store.term, self.store.snapshot",
	`term, snapshot, done = self.store.term, self.store.snapshot, peer in self.begun
        items = list(snapshot["values"].items())`,
	`if self.bug == "snapshot-reply-ignored":`, `if not done:
                return self.begun.add(peer)
            self.begun.discard(peer)
            if False:`,
	`"data": snapshot["values"],`,
	`"data": dict(items[1:] if done else items[:1]), "offset": int(done), "done": done,`,
	`if is_new or self.bug == "old-snapshot-rolls-back":`, `if not body["done"]:
                self.first = body["data"]
            elif is_new:`,
	`"values": body["data"],`, `"values": {**self.first, **body["data"]},`,
}

func TestEachRaceFindsItsMistake(t *testing.T) {
	skipIfShort(t)
	for i, c := range []struct {
		name, rule string
		edits      []string
	}{
		{"entries are misplaced", "log-matching", []string{
			`body["entries"][covered:]`, `body["entries"][covered - (len(body["entries"]) > covered):]`,
		}},
		{"later entries are dropped", "acknowledged-entries-stay", []string{
			`if self.bug == "snapshot-not-stored":`, `self.store.replace_after(self.store.log.discarded, [])
        if False:`,
		}},
		{"a waiting client is refused", "not-linearizable", []string{
			`if self.bug != "snapshot-not-applied":`, `while self.waiting:
            self.net.reply(self.waiting.popitem()[1], raft.error(11, "not the leader"))
        if True:`,
		}},
		{"chunks are mixed", "not-linearizable", inChunks},
	} {
		t.Run(c.name, func(t *testing.T) {
			config := Config{Program: withSnapshots(t), Clusters: 1, Snapshots: true, Tables: true}
			number := 2 + len(cells) + snapshotTermsLength + i
			if _, f := playSearch(t, config, number); f != nil {
				t.Fatalf("without the mistake: got %+v", f)
			}
			config.Program.Args[2] = python.Edit(t, config.Program.Args[2], c.edits...)
			if _, f := playSearch(t, config, number); f == nil || f.Rule != c.rule {
				t.Errorf("got %+v, want %s", f, c.rule)
			}
		})
	}
}
