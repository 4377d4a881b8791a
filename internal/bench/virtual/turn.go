package virtual

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"

	"maelraft/internal/bench/cluster/protocol"
)

// This file has the protocol: the inputs of a node, and the lines that it may print.

const (
	// maxTime keeps times exact in languages whose numbers are floats.
	maxTime = 1 << 53
	// maxWakes limits the turns in which a woken node may ask for a time that has come.
	maxWakes = 100
	// maxSpins limits the timers in a row after which a node asks for the next one within spinDelay
	// microseconds. It allows a node with a clock in milliseconds to wait for the next of those.
	maxSpins, spinDelay = 2000, 10
)

// printed is a line of a node's stdout.
type printed struct {
	at   int // the position of the action
	node string
	line []byte
}

// initialize sends init. The first inits share a client, so their msg_ids differ.
func (c *Cluster) initialize(a Action, msgID int) error {
	seed := fnv.New64a()
	_, _ = fmt.Fprintf(seed, "%d %s %d", c.seed, a.Node, a.ID) // a hash never fails
	names, _ := json.Marshal(c.nodes)                          // nor do strings
	first := len(c.messages)
	err := c.request(a, "init", fmt.Appendf(nil,
		`{"type":"init","msg_id":%d,"node_id":%q,"node_ids":%s,"virtual_time":{"seed":%d}}`,
		msgID, a.Node, names, mix(seed.Sum64())>>33))
	answered := slices.ContainsFunc(c.messages[first:], func(m *Message) bool {
		return m.Dest == clientOf(a)
	})
	if err == nil && !answered {
		return nodeError(BadOutput, a.Node, `printed its "wake" before it had answered init`)
	}
	return err
}

// mix spreads a difference in the low bits over the high ones.
func mix(x uint64) uint64 { return (x ^ x>>32) * 0x9e3779b97f4a7c15 }

// clientOf names the client of an action. Each has its own, so a request never waits for another.
func clientOf(a Action) string { return "c" + strconv.Itoa(a.ID) }

func (c *Cluster) request(a Action, kind string, body []byte) error {
	client := clientOf(a)
	c.clients[client] = true
	return c.deliver(a, c.post(Name{Src: client, Dest: a.Node, Type: kind, Cause: a.ID}, body))
}

func (c *Cluster) deliver(a Action, m *Message) error {
	m.DeliveredAt = append(m.DeliveredAt, len(c.actions))
	return c.turn(a, fmt.Appendf(nil, `{"now":%d,"src":"%s","dest":"%s","body":%s}`+"\n",
		c.localNow(a.Node), m.Src, m.Dest, m.Body))
}

// wake advances the clock to a node's timer. A node that has rounded its time down asks for the
// same time again, and is woken a moment later.
func (c *Cluster) wake(a Action) error {
	due, _ := c.Timer(a.Node)
	c.advance(due)
	var now int64
	for range maxWakes {
		now = c.localNow(a.Node)
		if err := c.turn(a, fmt.Appendf(nil, `{"now":%d}`+"\n", now)); err != nil {
			return err
		}
		if at, ok := c.timers[a.Node]; !ok || at > now {
			return c.checkSpin(a.Node)
		}
		c.advance(c.now + 1)
	}
	return nodeError(StuckTimer, a.Node, `was woken %d times in a row, and still printed `+
		`{"wake":%d} when "now" was %d. "wake" is the time of the next timer in microseconds, `+
		"not the time until then, and a timer that is due must fire",
		maxWakes, c.timers[a.Node], now)
}

// checkSpin returns an error if a node that has just been woken is in a busy loop. It would take a
// million actions for one election timeout.
func (c *Cluster) checkSpin(node string) error {
	if at, ok := c.timers[node]; !ok || at > c.localNow(node)+spinDelay {
		delete(c.spins, node)
		return nil
	}
	if c.spins[node]++; c.spins[node] < maxSpins {
		return nil
	}
	return nodeError(StuckTimer, node, "is in a busy loop: at %d timers in a row, it asked to be "+
		"woken again within %d microseconds. A timer that is due must fire, and then be set to a "+
		"later time", maxSpins, spinDelay)
}

func (c *Cluster) turn(a Action, input []byte) error {
	return c.driver.processes[a.Node].turn(input, func(line []byte) (bool, error) {
		c.output = append(c.output, printed{len(c.actions), a.Node, line})
		if isWake(line) {
			return true, c.setTimer(a.Node, line)
		}
		return false, c.send(a, line)
	})
}

// isWake reports whether a line is an object whose first field is wake.
func isWake(line []byte) bool {
	rest, isObject := bytes.CutPrefix(bytes.TrimSpace(line), []byte("{"))
	return isObject && bytes.HasPrefix(bytes.TrimSpace(rest), []byte(`"wake"`))
}

func (c *Cluster) setTimer(node string, line []byte) error {
	_, rest, _ := bytes.Cut(line, []byte(":"))
	value, closed := bytes.CutSuffix(bytes.TrimSpace(rest), []byte("}"))
	text := string(bytes.TrimSpace(value))
	at, err := strconv.ParseInt(text, 10, 64)
	switch {
	case closed && text == "null":
		delete(c.timers, node)
	case closed && err == nil && at >= 0 && at <= maxTime:
		c.timers[node] = at
	default:
		return badLine(node, line, `"wake" must be the only field, and either a whole number `+
			"of microseconds from 0 to 2^53, or null if the node has no timer")
	}
	return nil
}

// send validates and records a message that a node has printed.
func (c *Cluster) send(a Action, line []byte) error {
	m, fault := protocol.ParseLine(line, false)
	switch {
	case fault != nil:
		return badLine(a.Node, line, fault.Why+". The protocol requires: "+fault.Asks)
	case m.Src != a.Node:
		return badLine(a.Node, line, "its src is not the node's own id")
	case !c.clients[m.Dest] && !slices.Contains(c.nodes, m.Dest):
		return badLine(a.Node, line, "its dest is neither a node nor a client that has sent "+
			"something. Virtual time has no services")
	}
	sent := c.post(Name{Src: m.Src, Dest: m.Dest, Type: m.Kind, Cause: a.ID}, m.Body)
	if !c.clients[m.Dest] {
		return nil
	}
	sent.DeliveredAt = []int{sent.SentAt}
	answersInit := m.Dest == clientOf(a) && (a.ID == 0 || a.Do == Restart)
	optsIn := m.Kind == "init_ok" && string(protocol.Field(m.Body, "virtual_time")) == "true"
	if answersInit && !optsIn {
		return nodeError(NotOptedIn, a.Node, "does not support virtual time: it answered init "+
			`with %s, not with an init_ok that has "virtual_time":true `+
			"(see docs/course/virtual-time.md)",
			protocol.Excerpt(m.Body))
	}
	return nil
}

func badLine(node string, line []byte, why string) error {
	return nodeError(BadOutput, node, "printed an invalid line: %s\n  %s", why,
		protocol.Excerpt(line))
}
