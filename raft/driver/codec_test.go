package driver

import (
	"errors"
	"testing"
	"time"

	"maelraft/raft/internal/jsoncodec"
)

func TestPlainQueriesAreCopiedByAssignment(t *testing.T) {
	type exact struct {
		A, B int
		C    string `json:"c"`
	}
	type lossy struct {
		Local int `json:"-"`
	}
	if !(Codec[exact]{}).copiesByAssignment(nil) {
		t.Error("a type that JSON carries is decoded")
	}
	if !(Codec[lossy]{Encode: jsoncodec.Marshal[lossy]}).copiesByAssignment(nil) {
		t.Error("a type with a custom codec is decoded")
	}

	s := newSingle(t, &MemoryStorage{}, &tally{sum: 7})
	s.Codec.Decode = func([]byte) (int, error) { t.Error("Decode was called"); return 0, nil }
	var got int
	s.Read(0, 0, time.Minute, func(sum int, _ error) { got = sum })
	if err := s.step(); got != 7 || err != nil {
		t.Errorf("read %d, %v", got, err)
	}
}

// writeOnly has a text that cannot be decoded.
type writeOnly int

func (writeOnly) MarshalText() ([]byte, error) { return []byte("text"), nil }

// The user learns of the mistake at the first command, not when the field is first set.
func TestUnreadableFieldIsRefusedEvenIfZero(t *testing.T) {
	type command struct{ Field writeOnly }
	if _, err := JSON[command]().Encode(command{}); !errors.Is(err, ErrUnreadable) {
		t.Errorf("got %v", err)
	}
}
