package maelstrom

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// Maelstrom's error codes, as call returns them.
const replyUnavailable, replyUnknown, replyMissing, replyMismatch = "11", "13", "20", "22"

// swarmForever is longer than any timeout of a node.
const swarmForever = 20 * time.Minute

// call sends a request, and returns its reply in short: "ok", a value or an error code. A process
// must reply exactly once unless it ends, and within a nonzero limit unless it starts or is paused.
func (s *swarm) call(node, client string, id int64, fields string, limit time.Duration) string {
	p, sent := s.process(node), s.now()
	hasLimit := limit > 0 && p.node.Load() != nil
	select {
	case body := <-p.Ask(client, id, fields):
		s.record("%s %d at %s since %v: %.80s: %.200s", client, id, node, sent, fields, body.Text())
		if hasLimit && s.now()-sent > limit && p.pausedUntil.Load() <= sent {
			s.fail("%s has answered %s %d only after %v", node, client, id, s.now()-sent)
		}
		value, _ := body.String("value")
		return cmp.Or(string(body.Get("code")), strings.TrimRight(value, "<x"), "ok")
	case <-p.Dead():
	case <-time.After(swarmForever):
		s.fail("%s has not answered %s %d", node, client, id)
	}
	return replyUnknown
}

// swarmOp is an operation of lin-kv. The type create is a cas that creates a missing key.
type swarmOp struct{ typ, key, from, to string }

// encodeValue returns the JSON of a value. Some are large, and some need packing (stdio/packed.go).
func (s *swarm) encodeValue(value string) string {
	if s.has("large") && strings.HasSuffix(value, "7") {
		return `"` + value + "<" + strings.Repeat("x", 20<<10) + `"`
	}
	return `"` + value + `"`
}

func (s *swarm) fields(o swarmOp) string {
	switch o.typ {
	case "write":
		return fmt.Sprintf(`"type":"write","key":%q,"value":%s`, o.key, s.encodeValue(o.to))
	case "cas", "create":
		return fmt.Sprintf(`"type":"cas","key":%q,"from":%s,"to":%s,"create_if_not_exists":%v`,
			o.key, s.encodeValue(o.from), s.encodeValue(o.to), o.typ == "create")
	}
	return fmt.Sprintf(`"type":%q,"key":%q`, o.typ, o.key)
}

func isServed(reply string) bool { return reply != replyUnavailable && reply != replyUnknown }

// execute sends one request to each of the nodes in turn, and records all that as one operation.
// All replies that a write gets from the state machine must be equal.
func (s *swarm) execute(client string, o swarmOp, nodes ...string) (result string) {
	id := s.sequence.Add(1)
	record := porcupine.Operation{Input: o, Call: id, Return: math.MaxInt64}
	result = replyUnavailable
	for _, node := range nodes {
		switch reply := s.call(node, client, id, s.fields(o), s.ClientTimeout); {
		case reply == replyUnavailable:
		case !isServed(result):
			if result = reply; isServed(reply) {
				record.Return = s.sequence.Add(1)
			}
		case isServed(reply) && reply != result && o.typ != "read":
			s.fail("%s %d has got %s, and then %s", client, id, result, reply)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	ops := s.history[o.key]
	if record.Output = result; isServed(result) || result == replyUnknown && o.typ != "read" {
		ops = append(ops, record)
	}
	s.history[o.key] = ops // a key is read at the end even if all its writes were refused
	return result
}

// runClient works on a register that all clients share for a while. It also creates its own keys,
// which no later write hides: they show a lost write, and a refused one that has happened.
func (s *swarm) runClient(name string, r *swarmRand) {
	seen := "none"
	for i := 0; s.waitUpTo(r, s.ThinkTime); i++ {
		o := swarmOp{
			typ: oneOf(r, "read", "read", "read", "write", "cas", "create", "create", "delete"),
			key: fmt.Sprint("k", s.sequence.Load()/40), from: seen, to: fmt.Sprint(name, ".", i),
		}
		if o.typ == "create" {
			o.key, o.to = o.to, "once"
		}
		nodes := []string{oneOf(r, s.names...)}
		for s.has("retry") && r.oneIn(3) {
			nodes = append(nodes, oneOf(r, s.names...))
		}
		if result := s.execute(name, o, nodes...); result[0] == 'c' { // a value, which names its client
			seen = result
		}
	}
}

func (s *swarm) newKey() string { return fmt.Sprint("unique", s.sequence.Add(1)) }

// checkLinearizability must run outside synctest, because its timeout is in real time.
func (s *swarm) checkLinearizability() {
	for key, ops := range s.history {
		result := porcupine.CheckOperationsTimeout(register, ops, time.Minute)
		if result != porcupine.Ok {
			s.fail("the linearizability of key %s is %s: %v", key, result, ops)
		}
	}
}

// register is the model of one key. Its state is the value, or "" if the key is missing.
var register = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, output any) (bool, any) {
		value, o, want := state.(string), input.(swarmOp), "ok"
		switch {
		case o.typ == "write", o.typ == "create" && value == "":
			value = o.to
		case value == "":
			want = replyMissing
		case o.typ == "read":
			want = value
		case o.typ == "delete":
			value = ""
		case o.from == value:
			value = o.to
		default:
			want = replyMismatch
		}
		return output == want || output == replyUnknown, value
	},
}
