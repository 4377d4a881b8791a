package network

import (
	"strings"
	"testing"
)

func TestBodiesAreReadWithoutNeedlessEscapes(t *testing.T) {
	t.Parallel()
	const line = `{"id":1,"src":"n0","dest":"n1","sent_ns":1,"body":{"v":"\u003cb\u003e"}}`
	var body string
	_, err := ReadJournal(strings.NewReader(line), func(r JournalRecord) { body = r.Body })
	if want := `{"v":"<b>"}`; err != nil || body != want {
		t.Errorf("got %s (%v), want %s", body, err, want)
	}
}
