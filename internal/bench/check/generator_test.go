package check

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"maelraft/internal/bench/history"
)

// This file generates long histories of every workload.

// bug is what the simulated cluster does wrong.
type bug string

const (
	noBug   bug = "correct"
	stale   bug = "stale"   // each node has its own state
	forgets bug = "forgets" // a kill empties the state
	drops   bug = "drops"   // some acknowledged updates have no effect
	repeats bug = "repeats" // some updates take effect twice
)

var bugs = []bug{noBug, stale, forgets, drops, repeats}

// shape describes a history to generate.
type shape struct {
	workload   string
	bug        bug
	edn        bool // in Maelstrom's format, and not in the bench's
	operations int
	faults     int
	perKey     int // operations on one key
}

const nodeCount = 3

// generator simulates a cluster, and writes its history.
type generator struct {
	shape
	out       bytes.Buffer
	events    int
	phase     history.Phase
	processes [nodeCount]int
	states    [nodeCount]map[int][]int // the updates of each key
	adds      int
	consumers map[int]*consumer // by process
}

// call is an operation, with the JSON of its values.
type call struct{ f, asked, answer string }

func generate(s shape) []byte {
	g := &generator{shape: s, phase: history.Load, consumers: map[int]*consumer{}}
	g.processes = [nodeCount]int{0, 1, 2}
	g.empty()
	if !s.edn {
		fmt.Fprintf(&g.out, `{"workload":%q,"nodes":["n0","n1","n2"]}`+"\n", s.workload)
	}
	faults := 0
	for i := 0; i < s.operations; i += nodeCount {
		for ; faults*s.operations < i*s.faults; faults++ {
			g.fault(faults)
		}
		g.round(i)
	}
	g.phase = history.Final
	for node := range nodeCount {
		if c := g.finalRead(node); c.f != "" {
			g.event(node, "invoke", c.f, c.asked)
			g.event(node, "ok", c.f, c.answer)
		}
	}
	return g.out.Bytes()
}

func (g *generator) empty() {
	for node := range nodeCount {
		g.states[node] = map[int][]int{}
		if g.bug != stale {
			g.states[node] = g.states[0]
		}
	}
}

// round runs an operation at each node, all at once. A few time out.
func (g *generator) round(first int) {
	var calls [nodeCount]call
	for node := range nodeCount {
		calls[node] = g.serve(node, first+node)
		g.event(node, "invoke", calls[node].f, calls[node].asked)
	}
	for node, c := range calls {
		if (first+node)%101 == 100 {
			g.event(node, "info", c.f, c.asked)
			g.processes[node] += nodeCount
		} else {
			g.event(node, "ok", c.f, c.answer)
		}
	}
}

// update applies the i-th operation to a key, and returns the number of earlier updates.
func (g *generator) update(node, key, i, value int) int {
	state := g.states[node]
	earlier, isHit := len(state[key]), i%7 == 0
	if g.bug != drops || !isHit {
		state[key] = append(state[key], value)
	}
	if g.bug == repeats && isHit {
		state[key] = append(state[key], value)
	}
	return earlier
}

// serve executes the i-th operation. Every second one is a read.
func (g *generator) serve(node, i int) call {
	key, isRead := i/g.perKey, i%2 == 1
	switch g.workload {
	case "echo":
		texts := fmt.Sprintf(`{"type":"echo_ok","echo":"%d"}`, g.unique(node, i))
		return call{"echo", fmt.Sprintf(`"%d"`, i), texts}
	case "unique-ids":
		return call{"generate", "null", strconv.Itoa(g.unique(node, i))}
	case "broadcast", "g-set":
		return g.serveSet(node, i)
	case "g-counter", "pn-counter":
		return g.serveCounter(node, i)
	case "kafka":
		return g.serveLog(node, key, i)
	case "lin-kv":
		if values := g.states[node][key]; isRead && len(values) > 0 {
			return call{"read", text(key, nil), text(key, g.read(node, key))}
		}
		g.update(node, key, i, i%5)
		return call{"write", text(key, i%5), text(key, i%5)}
	}
	f := map[string]string{"txn-list-append": "append", "txn-rw-register": "w"}[g.workload]
	answer := text([]any{"r", key, g.read(node, key)}, []any{f, key, i})
	g.update(node, key, i, i)
	return call{"txn", text([]any{"r", key, nil}, []any{f, key, i}), answer}
}

// unique returns i, unless there is a bug.
func (g *generator) unique(node, i int) int {
	if g.bug == noBug {
		return i
	}
	return g.update(node, 0, i, i)
}

// read returns the value of a list or a register.
func (g *generator) read(node, key int) any {
	values := g.states[node][key]
	if len(values) == 0 {
		return nil
	}
	if g.workload == "txn-list-append" {
		return values
	}
	return values[len(values)-1]
}

// serveSet rarely reads long lists, or the file would grow with the square of the operations.
func (g *generator) serveSet(node, i int) call {
	isShort := g.bug == forgets || g.bug == noBug && !g.edn
	if i%2 == 1 && isShort || i%(g.operations/10) == 1 {
		return g.finalRead(node)
	}
	g.adds++
	if g.bug == forgets && i%5 == 0 { // the elements have gaps, as after failed adds
		g.adds++
	}
	g.update(node, 0, i, g.adds)
	f := map[string]string{"broadcast": "broadcast", "g-set": "add"}[g.workload]
	return call{f, strconv.Itoa(g.adds), strconv.Itoa(g.adds)}
}

func (g *generator) serveCounter(node, i int) call {
	if i%2 == 1 {
		return g.finalRead(node)
	}
	if g.workload == "pn-counter" && i%10 == 0 {
		g.update(node, 1, i, i)
		return call{"add", "-3", "-3"}
	}
	g.update(node, 0, i, i)
	return call{"add", "2", "2"}
}

// consumer is the position of a client in the one log that it polls.
type consumer struct{ key, offset int }

func (g *generator) serveLog(node, key, i int) call {
	name, c := strconv.Itoa(key), g.consumers[g.processes[node]]
	if i%2 == 0 {
		sent := []int{g.update(node, key, i, i), i}
		return call{"send", text([]any{"send", name, i}), text([]any{"send", name, sent})}
	}
	if c == nil || c.key != key {
		g.consumers[g.processes[node]] = &consumer{key: key}
		return call{"assign", text(name), text(name)}
	}
	messages := messagesOf(g.states[node][key], c.offset)
	messages = messages[:min(len(messages), 5)]
	c.offset += len(messages)
	return call{"poll", `[["poll"]]`, text([]any{"poll", map[string]any{name: messages}})}
}

// messagesOf returns the messages of a log from an offset on, each with its offset.
func messagesOf(log []int, offset int) [][2]int {
	messages := [][2]int{}
	for ; offset < len(log); offset++ {
		messages = append(messages, [2]int{offset, log[offset]})
	}
	return messages
}

// readLogs polls all logs from their start.
func (g *generator) readLogs(node, lastKey int) call {
	var keys []any
	logs := map[string]any{}
	for key := range lastKey + 1 {
		keys = append(keys, strconv.Itoa(key))
		logs[strconv.Itoa(key)] = messagesOf(g.states[node][key], 0)
	}
	g.processes[node] += nodeCount
	if g.edn {
		g.event(node, "invoke", "assign", text(keys...))
		g.event(node, "ok", "assign", text(keys...))
		return call{"poll", `[["poll"]]`, text([]any{"poll", logs})}
	}
	asked := `{"keys":` + text(keys...)
	return call{"read-to-end", asked + "}", asked + `,"polls":` + text(logs, struct{}{}) + "}"}
}

func (g *generator) finalRead(node int) call {
	state, lastKey := g.states[node], g.operations/g.perKey
	switch g.workload {
	case "broadcast", "g-set":
		if g.bug == noBug && !g.edn {
			return call{"read", "null", text([]int{1, g.adds})} // a range
		}
		elements, _ := json.Marshal(append([]int{}, state[0]...))
		return call{"read", "null", string(elements)}
	case "g-counter", "pn-counter":
		return call{"read", "null", strconv.Itoa(2*len(state[0]) - 3*len(state[1]))}
	case "kafka":
		return g.readLogs(node, lastKey)
	case "txn-list-append", "txn-rw-register":
		var asked, answer []any
		for key := range lastKey + 1 {
			asked = append(asked, []any{"r", key, nil})
			answer = append(answer, []any{"r", key, g.read(node, key)})
		}
		return call{"txn", text(asked...), text(answer...)}
	}
	return call{}
}

// text returns the JSON of a list.
func text(elements ...any) string {
	encoded, _ := json.Marshal(elements)
	return string(encoded)
}

// fault starts and stops the i-th fault, which is a kill, a pause or a partition.
func (g *generator) fault(i int) {
	const nodes, grudge = `{"nodes":["n1"]}`, `{"n0":["n1"],"n1":["n0"]}`
	notes := [][]string{
		{"start-kill", nodes, "stop-kill", nodes},
		{"start-pause", nodes, "stop-pause", nodes},
		{"start-partition", `{"grudge":` + grudge + "}", "stop-partition", "null"},
	}
	if g.edn {
		const others = `{"n0":"already-running","n2":"already-running",`
		notes = [][]string{
			{"kill", `{"n1":"killed"}`, "start", others + `"n1":"started"}`},
			{"pause", `{"n1":"paused"}`, "resume", others + `"n1":"resumed"}`},
			{"start-partition", `["isolated",` + grudge + "]", "stop-partition", "null"},
		}
	}
	for note := range slices.Chunk(notes[i%len(notes)], 2) {
		g.write(`"process":"nemesis","type":"info","f":%q,"value":%s`, note[0], note[1])
	}
	if g.bug == forgets && i%len(notes) == 0 {
		g.empty()
	}
}

func (g *generator) event(node int, kind, f, value string) {
	place := fmt.Sprintf(`"node":"n%d","phase":%q`, node, g.phase)
	if g.edn {
		place = fmt.Sprintf(`"final?":%t`, g.phase == history.Final)
	}
	g.write(`"process":%d,%s,"type":%q,"f":%q,"value":%s`, g.processes[node], place, kind, f, value)
}

func (g *generator) write(format string, args ...any) {
	line := fmt.Sprintf(`{"index":%d,"time":%d,`, g.events, g.events*10e6)
	line += fmt.Sprintf(format, args...) + "}\n"
	if g.edn {
		line = toEDN(line)
	}
	g.out.WriteString(line)
	g.events++
}

// toEDN translates JSON without escapes. A string that starts with a letter becomes a keyword.
func toEDN(line string) string {
	parts := strings.Split(strings.ReplaceAll(line, "null", "nil"), `"`)
	for i := 1; i < len(parts); i += 2 {
		parts[i+1] = " " + strings.TrimPrefix(parts[i+1], ":")
		if parts[i][0] >= 'a' {
			parts[i] = ":" + parts[i]
		} else {
			parts[i] = `"` + parts[i] + `"`
		}
	}
	return strings.Join(parts, "")
}
