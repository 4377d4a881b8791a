package builtin

import (
	"maelraft/kv"
	"maelraft/kv/set"
	"maelraft/maelstrom/service"
)

// Broadcast returns the service for broadcast: a replicated set of messages.
func Broadcast() service.Service[set.Command, set.Result] {
	return service.Service[set.Command, set.Result]{
		Name: "broadcast",
		New:  func() service.Machine[set.Command, set.Result] { return set.New() },
		Ops: map[string]service.Kind{
			"broadcast": service.Write, "read": service.Read, "topology": service.Local,
		},
		Decode: decodeBroadcast,
		Reply:  replyBroadcast,
		Local:  acknowledgeTopology,
		Digest: digest[set.Command],
	}
}

func decodeBroadcast(r service.Request) (set.Command, error) {
	if r.Type == "read" {
		return set.Command{Op: set.Read}, nil
	}
	message, err := field[kv.Value](r, "message")
	return set.Command{Op: set.Add, Element: message}, err
}

func replyBroadcast(c set.Command, r set.Result) (any, error) {
	switch {
	case r.Status != kv.OK:
		return nil, rejected(r.Status)
	case c.Op == set.Read:
		return fields{"messages": r.Elements}, nil
	}
	return nil, nil
}

// acknowledgeTopology does not use the neighbors that Maelstrom suggests: the Raft leader sends to
// every node.
func acknowledgeTopology(r service.Request) (any, error) {
	if _, err := field[map[string][]string](r, "topology"); err != nil {
		return nil, service.NewError(service.MalformedRequest, err.Error())
	}
	return nil, nil
}
