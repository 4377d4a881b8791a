package builtin

import (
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
		Decode: decodeSet("message"),
		Reply:  replySet("messages"),
		Local:  acknowledgeTopology,
		Digest: digest[set.Command],
	}
}

// acknowledgeTopology does not use the neighbors that Maelstrom suggests: the Raft leader sends to
// every node.
func acknowledgeTopology(r service.Request) (any, error) {
	if _, err := field[map[string][]string](r, "topology"); err != nil {
		return nil, service.NewError(service.MalformedRequest, err.Error())
	}
	return nil, nil
}
