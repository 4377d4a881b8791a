package linkv

import (
	"testing"

	"maelraft/internal/bench/history"
)

// other is an operation that is no history.Refuser.
type other struct{}

func (other) Entry() history.Entry { return history.Entry{F: "read"} }

func TestOnlyDefinedErrorsAreServed(t *testing.T) {
	for _, c := range []struct {
		operation history.Operation
		code      history.Code
		want      bool
	}{
		{&Read{}, history.NotFound, true},
		{&CAS{}, history.NotFound, true},
		{&CAS{}, history.Precondition, true},
		{&CAS{}, history.Unavailable, false},
		{&Read{}, history.Precondition, false},
		{&Write{}, history.NotFound, false},
		{other{}, history.NotFound, true},
		{other{}, history.Precondition, true},
		{other{}, history.Unavailable, false},
	} {
		op := history.Op{Operation: c.operation, Outcome: history.Fail, Code: c.code}
		if op.Served() != c.want {
			t.Errorf("%T with %v: served is %v", c.operation, c.code, !c.want)
		}
	}
}
