package workbench

import (
	"strings"
	"time"

	"maelraft/maelstrom/workbench/checker/isolation"
	"maelraft/maelstrom/workbench/workload"
	"maelraft/maelstrom/workbench/workload/broadcast"
	"maelraft/maelstrom/workbench/workload/counter"
	"maelraft/maelstrom/workbench/workload/echo"
	"maelraft/maelstrom/workbench/workload/gset"
	"maelraft/maelstrom/workbench/workload/kafka"
	"maelraft/maelstrom/workbench/workload/linkv"
	"maelraft/maelstrom/workbench/workload/listappend"
	"maelraft/maelstrom/workbench/workload/rwregister"
	"maelraft/maelstrom/workbench/workload/txn"
	"maelraft/maelstrom/workbench/workload/uniqueids"
)

// linKV is the default workload. Several options apply only to it.
const linKV = "lin-kv"

// workloadNames are the values of --workload.
var workloadNames = []string{
	"broadcast", "echo", "g-counter", "g-set", "kafka", linKV, "pn-counter",
	"txn-list-append", "txn-rw-register", "unique-ids",
}

// keyless lists the workloads without keys, which see the data of earlier tests.
var keyless = []string{"broadcast", "g-counter", "g-set", "pn-counter"}

func isTransactional(workload string) bool { return strings.HasPrefix(workload, "txn-") }

// Timeouts and sizes of workloads. replyTimeout and settle apply unless a workload sets its own.
const (
	replyTimeout = 5 * time.Second
	settle       = 10 * time.Second
	// In lin-kv, clients wait timeoutLatencies mean latencies, but at least minReplyTimeout.
	minReplyTimeout  = time.Second
	timeoutLatencies = 10
	// opsPerKey is the number of operations per lin-kv key. faultyOpsPerKey replaces it under
	// faults, which leave many outcomes unknown.
	opsPerKey       = 2000
	faultyOpsPerKey = 200
)

// profile is a workload with the client settings that Maelstrom uses for it.
type profile struct {
	workload.Workload
	replyTimeout time.Duration // how long a client waits for a reply
	settle       time.Duration // how long nodes get to converge after the faults are healed
	reusable     bool          // a client is reused after an unknown outcome
	ends         bool          // Maelstrom also runs final operations, and counts their messages
}

// newWorkload returns the workload that the options name, or the zero value for an unknown name.
func newWorkload(o Options, threads int) profile {
	n := len(o.nodeNames())
	usual := func(w workload.Workload) profile { return profile{w, replyTimeout, settle, false, true} }
	endless := func(w workload.Workload) profile { return profile{w, replyTimeout, settle, true, false} }
	switch o.Workload {
	case "broadcast":
		return usual(broadcast.New(o.nodeNames(), o.Topology))
	case "echo":
		return profile{Workload: echo.New(), replyTimeout: replyTimeout}
	case "g-counter", "pn-counter":
		return usual(counter.New(o.Workload == "pn-counter"))
	case "g-set":
		return usual(gset.New(!o.MaelstromQuirks))
	case "kafka":
		return usual(kafka.New(o.KeyCount, o.MaxWritesPerKey))
	case linKV:
		return profile{linkv.New(max(threads/(2*n), 1), o.opsPerKey(), o.FinalReads), o.linKVTimeout(), 0, true, false}
	case "txn-list-append":
		return endless(listappend.New(o.transactions()))
	case "txn-rw-register":
		return endless(rwregister.New(o.transactions()))
	case "unique-ids":
		return profile{Workload: uniqueids.New(), replyTimeout: replyTimeout, reusable: true}
	}
	return profile{}
}

func (o Options) transactions() txn.Options {
	models, _ := isolation.ParseModels(o.ConsistencyModels) // validated
	return txn.Options{Models: models, Keys: o.KeyCount, WritesPerKey: o.MaxWritesPerKey, MaxLength: o.MaxTxnLength}
}

// opsPerKey returns the number of operations per lin-kv key.
func (o Options) opsPerKey() int {
	if len(o.faults()) > 0 || o.NemesisPlan != "" { // an empty plan keeps the load of its run
		return faultyOpsPerKey
	}
	return opsPerKey
}

func (o Options) linKVTimeout() time.Duration {
	return max(timeoutLatencies*o.meanLatency(), minReplyTimeout, o.clientTimeout)
}
