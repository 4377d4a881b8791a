package page

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/raft/raftmsg"
)

const (
	// maxCommandBytes limits what the commands of log entries add to the page.
	maxCommandBytes = 400_000
	// maxCommandDepth is how deeply an operation may be nested in a command.
	maxCommandDepth = 4
)

// playerCommand is what a log entry does to a key-value store. The zero value changes nothing.
// Keys and values are JSON texts.
type playerCommand struct {
	Key string `json:"key,omitempty"`
	// To is the value to store. From is the value that a cas expects; a write has none.
	To   string `json:"to,omitempty"`
	From string `json:"from,omitempty"`
	// Creates reports that a cas also succeeds if the key is missing.
	Creates bool `json:"creates,omitempty"`
	// Repeated reports that another entry has the same request, so a node may skip this one.
	Repeated bool `json:"repeated,omitempty"`
}

// commandTable collects the commands from which player/values.js derives the stored values. An
// entry whose effect is unknown is not in the table.
type commandTable struct {
	byEntry  map[string]playerCommand // by "index,term,variant"
	requests map[uint64]bool          // the hashes of the commands that identify their request
	size     int                      // of byEntry as JSON, in bytes
}

func newCommandTable() *commandTable {
	return &commandTable{byEntry: map[string]playerCommand{}, requests: map[uint64]bool{}}
}

// add records an entry. The caller adds an entry that has a command only once.
func (t *commandTable) add(index int64, variant int, e raftmsg.Entry) {
	if t.size >= maxCommandBytes {
		return
	}
	var command playerCommand
	if e.Command != "" && !e.Config {
		text := gjson.Parse(e.Command)
		var known bool
		if command, known = readCommand(text, maxCommandDepth); !known {
			return
		}
		if command.Key != "" && (text.Get("id").Exists() || text.Get("msg_id").Exists()) {
			command.Repeated, t.requests[e.ID] = t.requests[e.ID], true
		}
	}
	name := fmt.Sprintf("%d,%d,%d", index, e.Term.N, variant)
	if old, ok := t.byEntry[name]; !ok || old != command {
		encoded, _ := json.Marshal(command) // strings and booleans always marshal
		t.byEntry[name] = command
		t.size += len(name) + len(encoded) + len(`"":,`)
	}
}

// readCommand finds the operation of lin-kv in a command, and reports whether its effect is known.
func readCommand(v gjson.Result, depth int) (playerCommand, bool) {
	for _, name := range []string{v.Str, v.Get("type").Str, v.Get("op").Str} {
		switch strings.ToLower(name) {
		case "read", "noop", "no-op", "no_op":
			return playerCommand{}, true
		case "write":
			c := playerCommand{Key: shortScalar(v.Get("key")), To: shortScalar(v.Get("value"))}
			return c, c.Key != "" && c.To != ""
		case "cas":
			c := playerCommand{
				Key: shortScalar(v.Get("key")), From: shortScalar(v.Get("from")),
				To: shortScalar(v.Get("to")), Creates: v.Get("create_if_not_exists").Bool(),
			}
			return c, c.Key != "" && c.From != "" && c.To != ""
		}
	}
	var nested []gjson.Result
	for _, member := range v.ForEach {
		if v.IsObject() && member.IsObject() {
			nested = append(nested, member)
		}
	}
	if len(nested) != 1 || depth == 0 {
		return playerCommand{}, false
	}
	return readCommand(nested[0], depth-1)
}

// shortScalar returns the JSON of a short number, string or boolean, and "" for any other value.
func shortScalar(v gjson.Result) string {
	if v.Type == gjson.JSON || v.Type == gjson.Null || len(v.Raw) > maxName {
		return ""
	}
	return strings.Clone(unescapeHTML(v.Raw))
}
