package wire_test

import (
	"fmt"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/wire"
)

// A program marshals each message that its driver sends, and unmarshals it at the receiver.
func Example() {
	vote := core.Message{From: "n1", To: "n2", Term: 3, Body: core.VoteReply{Granted: true}}
	data, err := wire.Marshal(raft.Message{Message: vote})
	fmt.Println(string(data), err)

	m, err := wire.Unmarshal(data)
	fmt.Printf("%s to %s: %+v %v\n", m.From, m.To, m.Body, err)
	// Output:
	// {"src":"n1","dest":"n2","body":{"type":"request_vote_ok","term":3,"message":{"Granted":true}}} <nil>
	// n1 to n2: {Granted:true} <nil>
}
