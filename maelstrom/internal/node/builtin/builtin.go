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
	checked(Echo(), nil),
	checked(UniqueIDs(), nil),
	checked(Broadcast(), writeFields{"broadcast": {"message"}}),
	checked(GSet(), writeFields{"add": {"element"}}),
	checked(GCounter(), writeFields{"add": {"delta"}}),
	checked(PNCounter(), writeFields{"add": {"delta"}}),
	checked(Kafka(), writeFields{"send": {"key", "msg"}, "commit_offsets": {"offsets"}}),
	checked(TxnListAppend(), writeFields{"txn": {"txn"}}),
	checked(TxnRWRegister(), writeFields{"txn": {"txn"}}),
)

// writeFields has the fields that a workload's Decode reads, for each type of write.
type writeFields map[string][]string

func (f writeFields) check(body jsonl.Object) error { return strict.Only(body, f[body.Type()]...) }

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

func checked[C, R any](s service.Service[C, R], known writeFields) node.Service {
	return checkedWith(s, node.Shortcuts{CheckFields: known.check})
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
