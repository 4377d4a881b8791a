package kv

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestCanonicalFormOfFormat2(t *testing.T) {
	for text, want := range map[string]string{
		`"\b\f\n\r\t\/"`:      `"\u0008\u000c\u000a\u000d\u0009/"`,
		`"\\n\"n"`:            `"\\n\"n"`,
		`{"\n":1,"\u0001":2}`: `{"\u0001":2,"\u000a":1}`,
		`[1.50]`:              `[15e-1]`,
	} {
		if got := canonicalFormat2(parse(t, text)); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

// A snapshot of format 2 is restored whole, and so is the next snapshot of the same store.
func TestRestoreFormat2(t *testing.T) {
	wide := "[" + strings.Repeat("{},", MaxMembers) + "{}]"
	long := "0." + strings.Repeat("1", MaxDigits-1) // its canonical form has too many digits
	escaped := `"` + strings.Repeat(`\u003c`, 100) + `"`
	old := `[["\u0001",` + wide + `],["\u000a",` + long + `],[1,` + escaped + `]]`
	want := `[["\n",` + long + `],["\u0001",` + wide + `],[1,"` + strings.Repeat("<", 100) + `"]]`
	for _, snapshot := range []string{old, want} {
		s := New()
		if err := s.Restore([]byte(snapshot)); err != nil || string(s.Snapshot()) != want {
			t.Fatalf("restored %.100s, %v", s.Snapshot(), err)
		}
		read := s.Query(Command{Op: Read, Key: parse(t, `"\n"`)})
		var again Result
		text, _ := json.Marshal(read)
		if err := json.Unmarshal(text, &again); err != nil || again != read || read.Status != OK {
			t.Errorf("the result %v came back as %v, %v", read, again, err)
		}
	}
	if New().Restore([]byte(`[["\n",1],["\u000a",2]]`)) == nil {
		t.Error("one key in two spellings was accepted")
	}
}

func TestCommandOfFormat2IsNeverRefusedAsFull(t *testing.T) {
	s := New()
	s.limit = 1
	write := Command{Op: Write, Key: parse(t, "1"), Value: parse(t, "2")}
	if got := s.ApplyFormat2(write); got.Status != OK || s.Len() != 1 {
		t.Errorf("got %+v and %d keys", got, s.Len())
	}
}
