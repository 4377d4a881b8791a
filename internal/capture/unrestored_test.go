package capture

import (
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
)

type sum struct{ N int }

func (s *sum) Snapshot() []byte { return plainJSON.write(s) }
func (s *sum) add()             { s.N++ }

type (
	restoringSum struct{ sum }
	stubbedSum   struct{ sum }
	copiedSum    struct{ sum }
	// delegatingSum restores through a function, which its twin lacks.
	delegatingSum struct {
		sum
		restore func([]byte) error
	}
	// stampedSum writes a time, and only counts its calls.
	stampedSum struct{ calls int }
	// globalSum has its state outside.
	globalSum struct{ calls int }
)

func (s *restoringSum) Restore(b []byte) error  { return json.Unmarshal(b, s) }
func (*stubbedSum) Restore([]byte) error        { return nil }
func (s copiedSum) Restore(b []byte) error      { return json.Unmarshal(b, &s) }
func (s *delegatingSum) Restore(b []byte) error { return s.restore(b) }

var stamps, globalRestores atomic.Int64

func (s *stampedSum) add()               { s.calls++; stamps.Store(0) }
func (*stampedSum) Snapshot() []byte     { return fmt.Append(nil, min(stamps.Add(1), 2)) }
func (*stampedSum) Restore([]byte) error { return nil }

func (s *globalSum) add()               { s.calls++ }
func (*globalSum) Snapshot() []byte     { return []byte("7") }
func (*globalSum) Restore([]byte) error { globalRestores.Add(1); return nil }

func TestRestoreThatDoesNothingFailsEachSnapshot(t *testing.T) {
	type adder interface {
		Machine
		add()
	}
	for m, isFaulty := range map[adder]bool{
		&restoringSum{}: false, &stubbedSum{}: true, &copiedSum{}: true,
		&delegatingSum{restore: func([]byte) error { return nil }}: false,
		&stampedSum{}: false, &globalSum{}: false,
	} {
		source := Of(m)
		m.add()
		for _, err := range []error{afterWrite(source), snapshotErr(source)} {
			if errors.Is(err, ErrLoss) != isFaulty {
				t.Errorf("%T: got %v", m, err)
			}
		}
	}
	if globalRestores.Load() > 0 {
		t.Error("a twin has restored the state that it shares with its machine")
	}
}
