package driver

import (
	"errors"
	"testing"
	"time"

	"maelraft/raft"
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

	settings := raft.Settings{ID: "a", Members: []raft.NodeID{"a"}}
	s, err := NewReplica(settings, &MemoryStorage{}, &tally{Sum: 7}, Codec[int]{}, 0)
	if err != nil {
		t.Fatal(err)
	}
	s.Send = func([]raft.Message) {}
	s.Codec.Decode = func([]byte) (int, error) { t.Error("Decode was called"); return 0, nil }
	var got int
	s.Read(0, 0, time.Minute, func(sum int, _ error) { got = sum })
	s.Node.Tick(time.Second)
	if err := s.Drain(func() time.Duration { return time.Second }); got != 7 || err != nil {
		t.Errorf("read %d, %v", got, err)
	}
}

type tally struct{ Sum int }

func (m *tally) Apply(_ raft.Index, n int) int { m.Sum += n; return m.Sum }
func (m *tally) Query(int) int                 { return m.Sum }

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
