package builtin

import (
	"maelraft/kv"
	"maelraft/kv/set"
	"maelraft/maelstrom/service"
)

// GSet returns the service for g-set: a grow-only set with linearizable reads.
func GSet() service.Service[set.Command, set.Result] {
	return service.Service[set.Command, set.Result]{
		Name:   "g-set",
		New:    func() service.Machine[set.Command, set.Result] { return set.New() },
		Ops:    map[string]service.Kind{"add": service.Write, "read": service.Read},
		Decode: decodeSet("element"),
		Reply:  replySet("value"),
		Digest: digest[set.Command],
	}
}

// decodeSet returns Decode for a set whose writes have the element in the field with a name.
func decodeSet(name string) func(service.Request) (set.Command, error) {
	return func(r service.Request) (set.Command, error) {
		if r.Type == "read" {
			return set.Command{Op: set.Read}, nil
		}
		element, err := field[kv.Value](r, name)
		return set.Command{Op: set.Add, Element: element}, err
	}
}

// replySet returns Reply for a set whose reads return the elements in the field with a name.
func replySet(name string) func(set.Command, set.Result) (any, error) {
	return func(c set.Command, r set.Result) (any, error) {
		switch {
		case r.Status != kv.OK:
			return nil, rejected(r.Status)
		case c.Op == set.Read:
			return fields{name: r.Elements}, nil
		}
		return nil, nil
	}
}
