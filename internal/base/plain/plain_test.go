package plain

import (
	"reflect"
	"testing"
)

func TestOnlyTypesWithoutReferencesArePlain(t *testing.T) {
	type inner struct{ Items []int }
	for _, c := range []struct {
		value any
		want  bool
	}{
		{"", true},
		{[2]struct{ A, B float64 }{}, true},
		{[]byte{}, false},
		{map[int]int{}, false},
		{[1]*int{}, false},
		{struct{ Value any }{}, false},
		{struct{ Done chan int }{}, false},
		{struct{ Call func() }{}, false},
		{struct{ inner }{inner{}}, false},
	} {
		if got := Is(reflect.TypeOf(c.value)); got != c.want {
			t.Errorf("%T: got %v", c.value, got)
		}
	}
}
