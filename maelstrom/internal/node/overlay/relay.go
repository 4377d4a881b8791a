package overlay

import (
	"errors"
	"fmt"
	"slices"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/raft/wire"
)

// relay wraps a Raft message that takes a detour, or whose sender does not hear the receiver
// directly. Its fields are names; the body has the IDs, which only the last receiver checks:
//
//	{"type":"relay","from":"n1","to":"n3","heard":"n2","body":{"type":"append_entries",...}}
type relay struct {
	from, to string
	// heardVia is the node through which from hears to: to itself if directly, "" if not at all.
	heardVia string
	body     jsonl.Object
}

func encodeRelay(from, to, heardVia string, body []byte) []byte {
	text := make([]byte, 0, len(body)+128)
	text = jsonl.AppendString(append(text, `{"type":"`+backend.TypeRelay+`","from":`...), from)
	text = jsonl.AppendString(append(text, `,"to":`...), to)
	text = jsonl.AppendString(append(text, `,"heard":`...), heardVia)
	return append(append(append(text, `,"body":`...), body...), '}')
}

func (o *Node) parseRelay(message jsonl.Object) (relay, error) {
	f := jsonl.Fields{Object: message}
	r := relay{from: f.Name("from"), to: f.Name("to"), body: f.Nested("body")}
	heardVia, hasHeard := message.String("heard")
	r.heardVia = heardVia
	isNode := func(id string) bool { return id == o.cluster.ID || o.cluster.IsPeer(id) }
	isEmptyOrNode := func(id string) bool { return id == "" || isNode(id) }
	switch {
	case f.Err != nil:
		return r, f.Err
	case !o.cluster.IsPeer(r.from) || !isNode(r.to) || r.from == r.to:
		return r, errors.New("from and to must be a peer and another node")
	case !hasHeard || heardVia == r.from || !isEmptyOrNode(heardVia):
		return r, errors.New("heard must be empty, or a node other than from")
	case !wire.IsType(r.body.Type()):
		return r, fmt.Errorf("a %.40q cannot be relayed", r.body.Type())
	}
	return r, nil
}

// passOn forwards a relay for another node. A message takes one detour at most.
func (o *Node) passOn(lastHop string, r relay) {
	if lastHop != r.from {
		o.drops.Add(drops.WrongNode, "src", lastHop, "dest", r.to)
		return
	}
	o.cluster.Send(r.to, encodeRelay(r.from, r.to, r.heardVia, r.body.Text()))
}

// sendOn sends a body on every path of a route.
func (o *Node) sendOn(r route, to string, body []byte) {
	hearsDirectly := r.heardVia == to
	if hearsDirectly && r.direct {
		for range 1 + r.copies {
			o.cluster.Send(to, body)
		}
	}
	if hearsDirectly && r.through == "" && !r.flood {
		return
	}
	wrapped := encodeRelay(o.cluster.ID, to, r.heardVia, body)
	for _, other := range o.relaysFor(r, to) {
		o.cluster.Send(other, wrapped)
	}
	if !hearsDirectly && r.direct {
		o.cluster.Send(to, wrapped)
	}
}

// maxFloodRelays limits the nodes through which one flood goes. When all links of a large cluster
// seem cut, floods through every node would take a cubic number of messages, and delay the replies
// that would end them.
const maxFloodRelays = 5

// relaysFor returns the third nodes of a route. In a large cluster, each flood tries other ones.
func (o *Node) relaysFor(r route, to string) []string {
	if r.through != "" {
		return []string{r.through}
	}
	var relays []string
	for _, id := range o.nodes() {
		if id != to && id != o.cluster.ID && r.flood {
			relays = append(relays, id)
		}
	}
	if len(relays) <= maxFloodRelays {
		return relays
	}
	start := r.floods * maxFloodRelays % len(relays)
	return slices.Concat(relays, relays)[start : start+maxFloodRelays]
}
