package jsontype

import (
	"fmt"
	"reflect"
	"testing"
)

func TestNamesOfClientsDoNotGrowTheCache(t *testing.T) {
	type command struct{ Abcdefgh int }
	m := membersOf(reflect.TypeFor[command]())
	for i := range 256 {
		spelling := []byte("abcdefgh")
		for bit := range spelling {
			spelling[bit] -= byte(i>>bit&1) * ('a' - 'A')
		}
		if m.typeOf(string(spelling)) != reflect.TypeFor[int]() || m.typeOf(fmt.Sprint(i)) != nil {
			t.Fatalf("%s is unknown, or %d is known", spelling, i)
		}
	}
	size := len(m.exact)
	for range m.folded.Range {
		size++
	}
	if size != 2 {
		t.Errorf("the cache has %d answers", size)
	}
}
