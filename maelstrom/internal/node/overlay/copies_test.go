package overlay

import (
	"testing"
	"time"

	"maelraft/raft"
)

func TestDuplicatesAreRecognizedPerSender(t *testing.T) {
	c, stamp, body := newCopies(), raft.Stamp{SentAt: time.Second}, []byte(`{"term":1}`)
	isNew := func(from string, body []byte) bool { return !c.isDuplicate(from, stamp, body) }
	if !isNew("n2", body) || !isNew("n3", body) || !isNew("n2", body[1:]) {
		t.Error("a new message was taken for a duplicate")
	}
	if isNew("n2", body) {
		t.Error("a duplicate was not recognized")
	}
}

// A busy peer stamps only some of its messages. The others may be equal without being copies.
func TestMessagesWithoutStampPass(t *testing.T) {
	c := newCopies()
	for range 2 {
		if c.isDuplicate("n2", raft.Stamp{}, []byte("a")) {
			t.Fatal("a message without a stamp was taken for a copy")
		}
	}
}
