package history

import (
	"encoding/json"
	"reflect"
	"testing"
)

func TestAppendEventWritesWhatMarshalWrites(t *testing.T) {
	full := Event{
		1, 2, 3, "n0", Load, "fail", "cas", []byte(`[0,1]`), NotFound, "é\"\n", "rule", "c1", 4,
		&NullReply{Text: "it is null", Mild: true},
	}
	for i := range reflect.TypeOf(full).NumField() {
		if reflect.ValueOf(full).Field(i).IsZero() {
			t.Errorf("field %d is not covered", i)
		}
	}
	for _, e := range []Event{full, {Process: Nemesis}} {
		want, _ := json.Marshal(e)
		if got := appendEvent(nil, e); string(got) != string(want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
