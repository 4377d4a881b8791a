package httpapi

import (
	"bytes"
	"net/http"
	"slices"
	"strings"

	"maelraft/maelstrom/internal/base/bounded"
	"maelraft/maelstrom/internal/base/jsonl"
)

// A client may believe that a condition or a parameter protects its request, although the node
// ignores it. Such requests are served, with a warning.
// It is added when the reply is encoded, and so describes this attempt and is never replicated.

const (
	// WarningHeader has the warning about a URL, in every response but an upgrade.
	WarningHeader = "Maelraft-Warning"
	// warningField has the warnings in a reply. A plain "warning" could mean something else to the
	// clients of a user's service.
	warningField = "maelraft_warning"
)

// warnOfQuery adds WarningHeader to the responses of all routes. Most of them have no place for a
// warning in their body: a backup, the metrics, or faults that a client may send back.
func warnOfQuery(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if warning := parseQuery(r.URL.RawQuery).warning; warning != "" {
			w.Header().Set(WarningHeader, warning)
		}
		next.ServeHTTP(w, r)
	})
}

// warning returns what a client is told about its request and its URL, or "".
func (e *Endpoint) warning(q query, request jsonl.Object) string {
	if !e.IsLinKV { // another service may give from and to a meaning
		return q.warning
	}
	return strings.TrimSpace(conditionWarning(request) + " " + q.warning)
}

// conditionWarning returns the warning for a request of lin-kv with a field that looks like a
// condition and is none, or "".
func conditionWarning(request jsonl.Object) string {
	var advice string
	fields := []string{"from", "to", "create_if_not_exists", "value"}
	switch request.Type() {
	case "write":
		advice, fields = "A write has no condition; use cas with from and to.", fields[:3]
	case "delete":
		advice = "A delete has no condition; use cas to set a value that means deleted, such as null."
	default:
		return ""
	}
	var ignored []string
	for _, name := range fields {
		if isSet(request, name) {
			ignored = append(ignored, "'"+name+"'")
		}
	}
	if len(ignored) == 0 {
		return ""
	}
	return "Ignored in the request: " + strings.Join(ignored, " and ") + ". " + advice
}

// zeroValues are what a typed client sends in a field that it has not set.
var zeroValues = []string{`0`, `0.0`, `""`, `false`, `[]`, `{}`}

// isSet reports whether a field asks for something. A client with one struct for all requests sends
// null or a default in the fields that it does not use, and so the same value in from and to.
func isSet(request jsonl.Object, name string) bool {
	value := request.Get(name)
	if value == nil || string(value) == "null" {
		return false
	}
	isDefault := isSame(value, request.Get("from")) && isSame(value, request.Get("to"))
	switch name {
	case "create_if_not_exists":
		return string(value) == "true"
	case "value":
		equalsValue := func(zero string) bool { return isSame(value, []byte(zero)) }
		return !isDefault && !slices.ContainsFunc(zeroValues, equalsValue)
	}
	return !isDefault
}

// isSame reports whether a value equals another, which may be missing. Large values must also have
// the same spelling, because the budget does not cover the work for a warning.
func isSame(value, other []byte) bool {
	if bytes.Equal(value, other) {
		return true
	}
	return other != nil && max(len(value), len(other)) <= bounded.Small && equalJSON(value, other)
}

// withWarning adds a warning to an encoded reply, under a name that the reply does not use. It may
// overwrite the reply's memory.
func withWarning(reply []byte, warning string) []byte {
	if warning == "" {
		return reply
	}
	name := warningField
	if bytes.Contains(reply, []byte(name)) { // as from attach, which passes on another node's reply
		// Peek gets a copy, or the caller's buffer would be on the heap for ordinary replies too.
		for text := bytes.Clone(reply); jsonl.Peek(text, name) != nil; {
			name += "_"
		}
	}
	reply = reply[:len(reply)-1]
	if len(reply) > len("{") {
		reply = append(reply, ',')
	}
	reply = append(jsonl.AppendString(reply, name), ':')
	return append(jsonl.AppendString(reply, warning), '}')
}
