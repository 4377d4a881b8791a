package node

import (
	"reflect"
	"testing"
	"time"
)

func TestFieldsThatJSONWouldLoseAreRejected(t *testing.T) {
	type hidden struct{ amount int }
	type tree struct{ Children []*tree }
	for _, c := range []struct {
		value any
		valid bool
	}{
		{hidden{amount: 1}, false},
		{struct{ List map[string][]*hidden }{}, false},
		{struct{ hidden }{}, false},
		{struct{ tree }{}, true},
		{struct{ At time.Time }{}, true},
		{struct {
			Cache hidden `json:"-"`
		}{}, true},
	} {
		err := checkExported(reflect.TypeOf(c.value), map[reflect.Type]bool{})
		if (err == nil) != c.valid {
			t.Errorf("%T: got %v, want valid = %t", c.value, err, c.valid)
		}
	}
}
