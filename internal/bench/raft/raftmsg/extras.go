package raftmsg

import (
	"encoding/base64"
	"slices"
	"strings"

	"github.com/tidwall/gjson"
)

// endNames are the folded names of fields that identify the sender or the receiver, perhaps by a
// number.
var endNames = strings.Fields("from to src dest sender node nodeid id")

// Extras returns the fields of a message whose meaning is unknown, as JSON by their names. It omits
// those that only identify one of the nodes.
func (n *Names) Extras(body string, nodes []string) map[string]string {
	extras := map[string]string{}
	var add func(object gjson.Result, depth int)
	add = func(object gjson.Result, depth int) {
		for name, value := range object.ForEach {
			if inner, ok := embedded(value); ok {
				value = inner
			}
			switch {
			case len(n.fields[name.Str]) > 0: // the user has said what it is
			case value.IsObject() && depth < maxDepth:
				add(value, depth+1)
			case isExtra(name.Str) && !namesNode(value, nodes):
				extras[strings.Clone(name.Str)] = strings.Clone(value.Raw)
			}
		}
	}
	add(gjson.Parse(body), 0)
	return extras
}

// isExtra reports whether a field may say more about a message than the package reads.
func isExtra(name string) bool {
	if slices.Contains(endNames, string(fold(nil, name))) {
		return false
	}
	open := []field{fieldUnknown, fieldPreVote, fieldKey, fieldCommand, fieldRequest}
	return slices.Contains(open, fieldOf(name))
}

// namesNode reports whether a value is the name of a node, as it is or in base64.
func namesNode(value gjson.Result, nodes []string) bool {
	decoded, _ := base64.StdEncoding.DecodeString(value.Str)
	return slices.Contains(nodes, value.Str) || slices.Contains(nodes, string(decoded))
}
