package systemtest

import (
	"reflect"
	"slices"
	"testing"

	"github.com/tidwall/gjson"
)

// The nodes of this file serve every workload but lin-kv and the counters from one JSON object.

// stateRequests are the types of request that applyTo knows.
var stateRequests = []string{
	"broadcast", "add", "read", "generate", "txn",
	"send", "poll", "commit_offsets", "list_committed_offsets",
}

// applyTo executes a request on a state, and returns the fields of the reply.
func (n *sketch) applyTo(state fields, m letter) fields {
	switch m.kind() {
	case "broadcast", "add":
		element := m.body.Get("[message,element].0")
		if !slices.Contains(listAt(state, "elements"), element.Value()) {
			appendTo(state, "elements", element)
		}
	case "read":
		if n.neighbors != nil { // only broadcast has a topology
			return fields{"messages": listAt(state, "elements")}
		}
		return fields{"value": listAt(state, "elements")}
	case "generate":
		last, _ := state["last"].(float64)
		state["last"] = last + 1
		return fields{"id": last + 1}
	case "txn":
		return fields{"txn": applyTxn(state, m.body.Get("txn").Array())}
	default:
		return applyToLogs(state, m)
	}
	return nil
}

func listAt(state fields, key string) []any {
	list, _ := state[key].([]any)
	return append([]any{}, list...)
}

func appendTo(state fields, key string, value gjson.Result) {
	state[key] = append(listAt(state, key), value.Value())
}

func applyTxn(state fields, txn []gjson.Result) (done []any) {
	for _, op := range txn {
		key, result := op.Get("1").Raw, op.Value().([]any)
		switch op.Get("0").Str {
		case "r":
			result[2] = state[key]
		case "w":
			state[key] = result[2]
		default:
			appendTo(state, key, op.Get("2"))
		}
		done = append(done, result)
	}
	return done
}

func applyToLogs(state fields, m letter) fields {
	found := fields{}
	switch m.kind() {
	case "send":
		log := "log-" + m.body.Get("key").Str
		appendTo(state, log, m.body.Get("msg"))
		return fields{"offset": len(listAt(state, log)) - 1}
	case "poll":
		for key, from := range m.body.Get("offsets").Map() {
			for offset, msg := range listAt(state, "log-"+key) {
				if offset >= int(from.Int()) {
					found[key] = append(listAt(found, key), []any{offset, msg})
				}
			}
		}
		return fields{"msgs": found}
	case "commit_offsets":
		for key, offset := range m.body.Get("offsets").Map() {
			old, _ := state["commit-"+key].(float64)
			state["commit-"+key] = max(old, offset.Num)
		}
		return nil
	}
	for _, key := range m.body.Get("keys").Array() {
		if offset, ok := state["commit-"+key.Str]; ok {
			found[key.Str] = offset
		}
	}
	return fields{"offsets": found}
}

// inOwnMemory is a single node that is correct until it is killed.
func inOwnMemory(n *sketch) {
	state := inMemory(n, "state", fields{})
	for _, kind := range stateRequests {
		n.on[kind] = func(m letter) { n.ok(m, n.applyTo(state, m)) }
	}
}

// change is an update of the state in a service.
type change struct {
	*sketch
	service  string
	from, to fields
	// done acknowledges the request, and retry starts it again.
	done, retry func(letter)
}

// cas calls failed if the cas fails, and otherwise done.
func (c change) cas(creates bool, failed func(letter)) {
	cas := fields{"key": "root", "from": c.from, "to": c.to, "create_if_not_exists": creates}
	c.call(c.service, "cas", cas, func(reply letter) {
		if reply.failed() {
			failed(reply)
		} else {
			c.done(reply)
		}
	})
}

func storeWithCas(c change) { c.cas(true, c.retry) }

func storeWithWrite(c change) {
	c.call(c.service, "write", fields{"key": "root", "value": c.to}, c.done)
}

// keepInKey makes a node serve requests from one key of a service, which store updates.
func (n *sketch) keepInKey(service string, store func(change), kinds ...string) {
	var serve func(m letter)
	serve = func(m letter) {
		n.call(service, "read", fields{"key": "root"}, func(got letter) {
			c := change{sketch: n, service: service, from: fields{}, to: fields{}}
			if value := got.body.Get("value"); value.Exists() {
				c.from, c.to = value.Value().(fields), value.Value().(fields)
			}
			reply := n.applyTo(c.to, m)
			c.done, c.retry = func(letter) { n.ok(m, reply) }, func(letter) { serve(m) }
			if reflect.DeepEqual(c.from, c.to) {
				c.done(got)
			} else {
				store(c)
			}
		})
	}
	for _, kind := range kinds {
		n.on[kind] = serve
	}
}

func inKey(service string, store func(change)) func(*sketch) {
	return func(n *sketch) { n.keepInKey(service, store, stateRequests...) }
}

// keptInLinKV is correct in each of these workloads.
var keptInLinKV = inKey("lin-kv", storeWithCas)

// inWorkloads returns a copy of a mistake for each workload.
func inWorkloads(m mistake, workloads ...string) (all []mistake) {
	for _, workload := range workloads {
		one := m
		one.name, one.options.Workload = m.name+" in "+workload, workload
		all = append(all, one)
	}
	return all
}

// racing makes the reads and writes of different requests overlap in a service. Each node has one
// client, because the bench withholds advice if it cannot tell whose call it has seen.
var racing = Flags{NodeCount: 2, Concurrency: "2", Latency: 20}

const (
	writeWithCas = `Write with cas from the value that was read, and retry`
	moveAndCas   = `[Kk]eep the value in lin-kv, update it with cas, and retry`
	casFailed    = `although its cas failed`
)

// updating are the workloads whose updates can be lost in a service, apart from the counters.
var updating = []string{
	"broadcast", "g-set", "kafka", "txn-list-append", "txn-rw-register", "unique-ids",
}

func TestAdviceOnOverwrites(t *testing.T) {
	testAdvice(t, "", slices.Concat(
		inWorkloads(mistake{
			name: "no cas", options: racing,
			node: inKey("lin-kv", storeWithWrite), mendedNode: keptInLinKV,
			rule: "overwritten", advice: writeWithCas, evidence: `write: key "root"`,
			check: lacks(`keys one by one`),
		}, updating...),
		inWorkloads(mistake{
			name: "write after a failed cas", options: racing,
			node: inKey("lin-kv", func(c change) {
				c.cas(true, func(reply letter) {
					if len(c.from) == 0 {
						c.retry(reply)
					} else {
						storeWithWrite(c)
					}
				})
			}),
			mendedNode: keptInLinKV,
			rule:       "overwritten", advice: writeWithCas,
			check: lacks(`create_if_not_exists lets`),
		}, "unique-ids"),
		inWorkloads(mistake{
			name: "created by a write", options: Flags{NodeCount: 2, Latency: 100, Seed: 1},
			node: inKey("lin-kv", func(c change) {
				if len(c.from) == 0 {
					storeWithWrite(c)
				} else {
					storeWithCas(c)
				}
			}),
			mendedNode: keptInLinKV,
			rule:       "overwritten", advice: `Remove this plain write`,
		}, "g-set", "unique-ids"),

		// A cas alone would leave stale reads.
		inWorkloads(mistake{
			name: "no cas on seq-kv", options: racing,
			node: inKey("seq-kv", storeWithWrite), mendedNode: keptInLinKV,
			rule: "overwritten", advice: moveAndCas, evidence: `seq-kv`,
		}, "g-set", "txn-list-append"),
		inWorkloads(mistake{
			name: "no cas on lww-kv", options: racing,
			node: inKey("lww-kv", storeWithWrite), mendedNode: keptInLinKV,
			rule: "overwritten", advice: moveAndCas, evidence: `lww-kv`,
		}, "unique-ids"),
	))
}

func TestAdviceOnFailedCas(t *testing.T) {
	ignoresFailure := func(c change) { c.cas(true, c.done) }
	testAdvice(t, "", slices.Concat(
		inWorkloads(mistake{
			name: "ignored", options: racing,
			node: inKey("lin-kv", ignoresFailure), mendedNode: keptInLinKV,
			rule:     "failedCASAcknowledged",
			advice:   casFailed + `.*[Rr]ead it again, and retry the cas`,
			evidence: `code 22`,
		}, updating...),
		inWorkloads(mistake{
			name: "ignored on seq-kv", options: racing,
			node: inKey("seq-kv", ignoresFailure), mendedNode: keptInLinKV,
			rule: "failedCASAcknowledged", advice: casFailed + `.*` + moveAndCas,
		}, "g-set"),
		inWorkloads(mistake{
			name: "never created", options: racing,
			node: inKey("lin-kv", func(c change) { c.cas(false, c.done) }), mendedNode: keptInLinKV,
			rule:   "failedCASAcknowledged",
			advice: casFailed + `.*[Ss]et create_if_not_exists\. After error 22`,
		}, "g-set"),
	))
}

// committingIn returns a kafka node that keeps the committed offset of key 0 in a service.
func committingIn(service string) func(*sketch) {
	return func(n *sketch) {
		keptInLinKV(n)
		n.on["commit_offsets"] = func(m letter) {
			n.call(service, "read", fields{"key": "commit-0"}, func(got letter) {
				from := got.int("value")
				n.call(service, "cas", fields{
					"key": "commit-0", "from": from, "to": max(from, m.int("offsets.0")),
					"create_if_not_exists": true,
				}, func(reply letter) {
					if reply.failed() {
						n.on["commit_offsets"](m)
					} else {
						n.ok(m, nil)
					}
				})
			})
		}
		n.on["list_committed_offsets"] = func(m letter) {
			n.call(service, "read", fields{"key": "commit-0"}, func(got letter) {
				listed := fields{}
				if !got.failed() {
					listed["0"] = got.int("value")
				}
				n.ok(m, fields{"offsets": listed})
			})
		}
	}
}

func TestAdviceOnStaleServices(t *testing.T) {
	stale := mistake{
		name: "seq-kv",
		node: inKey("seq-kv", storeWithCas), mendedNode: keptInLinKV,
		rule: "staleService", advice: `Keep this key in lin-kv`, evidence: `stale`,
	}
	crowded := stale
	crowded.options.NodeCount = 9 // with so many nodes, one of the final reads is stale
	commits := stale
	commits.name = "commits on seq-kv"
	commits.options = Flags{NodeCount: 9, KeyCount: 1, MaxWritesPerKey: 1000, Seed: 1}
	commits.node, commits.mendedNode = committingIn("seq-kv"), committingIn("lin-kv")
	testAdvice(t, "", slices.Concat(
		inWorkloads(stale, "txn-list-append", "txn-rw-register"),
		inWorkloads(crowded, "broadcast", "g-set"),
		inWorkloads(commits, "kafka"),
	))
}
