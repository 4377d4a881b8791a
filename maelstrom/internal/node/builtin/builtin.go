// Package builtin has a service for each of Maelstrom's workloads, one file each. They use the same
// interface as a user's service. Their state machines are in kv and its subpackages.
package builtin

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/base/strict"
	"maelraft/internal/base/suggest"
	"maelraft/maelstrom/internal/node"
	"maelraft/maelstrom/service"
)

// Default is the workload that a node serves unless it is told another.
const Default = "lin-kv"

var workloads = index(
	checkedWith(LinKV(), linKVShortcuts),
	checked(Echo(), requestFields{"echo": {"echo"}}),
	checked(UniqueIDs(), nil),
	checked(Broadcast(), requestFields{"broadcast": {"message"}, "topology": {"topology"}}),
	checked(GSet(), requestFields{"add": {"element"}}),
	checked(GCounter(), requestFields{"add": {"delta"}}),
	checked(PNCounter(), requestFields{"add": {"delta"}}),
	checked(Kafka(), requestFields{
		"send": {"key", "msg"}, "commit_offsets": {"offsets"},
		"poll": {"offsets"}, "list_committed_offsets": {"keys"},
	}),
	checked(TxnListAppend(), requestFields{"txn": {"txn"}}),
	checked(TxnRWRegister(), requestFields{"txn": {"txn"}}),
)

// requestFields has the fields that a workload reads, for each type of request.
type requestFields map[string][]string

// Names returns the names of the workloads, sorted.
func Names() []string { return slices.Sorted(maps.Keys(workloads)) }

// Find returns the service for a workload.
func Find(name string) (node.Service, error) {
	s, ok := workloads[name]
	if !ok {
		return s, fmt.Errorf("unknown workload %q%s: the workloads are %s", name,
			suggest.DidYouMean(name, Names()), strings.Join(Names(), ", "))
	}
	return s, nil
}

func checked[C, R any](s service.Service[C, R], known requestFields) node.Service {
	all := strict.Named(slices.Concat(slices.Collect(maps.Values(known))...)...)
	check := func(body jsonl.Object) error { return strict.Only(body, all, known[body.Type()]...) }
	return checkedWith(s, node.Shortcuts{CheckFields: check, Fields: all})
}

func checkedWith[C, R any](s service.Service[C, R], shortcuts node.Shortcuts) node.Service {
	shortcuts.ExactResults = true
	shortcuts.StableDecode = true
	shortcuts.CanonicalState = true
	valid, err := node.NewServiceWith(s, shortcuts)
	if err != nil {
		panic(err) // any test of this package would show it
	}
	return valid
}

func index(services ...node.Service) map[string]node.Service {
	byName := map[string]node.Service{}
	for _, s := range services {
		byName[s.Name] = s
	}
	return byName
}
