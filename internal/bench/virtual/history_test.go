package virtual

import (
	"testing"

	"maelraft/internal/bench/history"
)

func TestTextOfAnErrorDoesNotRepeatItsCode(t *testing.T) {
	var r recorder
	op := r.invoke(write("n0", 1), 1)
	r.complete(op, []byte(`{"type":"error","code":11,"text":"no leader"}`), 2)
	if op.Code != history.Code(11) || op.Text != "no leader" {
		t.Errorf("got code %d and the text %q", op.Code, op.Text)
	}
}
