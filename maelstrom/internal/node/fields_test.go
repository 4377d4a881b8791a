package node

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"maelraft/maelstrom/service"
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

func TestServiceWithUnexportedFieldsIsInvalid(t *testing.T) {
	type hidden struct{ amount int }
	for name, err := range map[string]error{
		"command": validateWith(hidden{amount: 1}, 0),
		"result":  validateWith(0, hidden{amount: 1}),
	} {
		if err == nil || !strings.Contains(err.Error(), "amount") {
			t.Errorf("%s: got %v, want an error that names the field", name, err)
		}
	}
}

// validateWith validates a service whose commands and results have the types of its arguments.
func validateWith[C, R any](C, R) error {
	_, err := NewService(service.Service[C, R]{
		Name: "bank",
		New:  func() service.Machine[C, R] { return stateless[C, R]{} },
		Ops:  map[string]service.Kind{"deposit": service.Write},
	})
	return err
}
