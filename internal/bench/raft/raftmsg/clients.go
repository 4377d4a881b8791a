package raftmsg

import (
	"slices"
	"strings"

	"github.com/tidwall/gjson"
)

// Nodes forward the requests of clients and the replies to them. Those may have any fields and
// values, so this file keeps them from being read as a part of Raft.

// clientPart is what an object is to a client.
type clientPart int

const (
	clientNone clientPart = iota
	clientRequest
	clientReply
)

// clientTypes has the folded types of lin-kv.
var clientTypes = map[string]clientPart{
	"read": clientRequest, "write": clientRequest, "cas": clientRequest,
	"readok": clientReply, "writeok": clientReply, "casok": clientReply, "error": clientReply,
}

// clientPartOf returns what a value is by its type, unless the user has mapped that type to Raft.
func (n *Names) clientPartOf(v gjson.Result) clientPart {
	if !v.IsObject() {
		return clientNone
	}
	for _, member := range [...]string{"type", "Type", "op", "Op", "kind", "Kind"} {
		name := v.Get(member).Str
		if n.types[name].kind != 0 {
			break
		}
		if name != "" {
			return lookUp(clientTypes, name)
		}
	}
	return clientNone
}

// isClientData reports whether a member of a request or a reply says nothing about Raft. A node
// may add its own state to a reply, so there that holds only for the result.
func (part clientPart) isClientData(name string) bool {
	switch part {
	case clientRequest:
		frame := []field{fieldKind, fieldKey, fieldMsgID, fieldInReplyTo}
		return !slices.Contains(frame, fieldOf(name))
	case clientReply:
		return strings.EqualFold(name, "value") || strings.EqualFold(name, "text")
	}
	return false
}

// isForClient reports whether a value is a client's request, a reply to one, or their envelope.
func (n *Names) isForClient(v gjson.Result) bool {
	if n.clientPartOf(v) != clientNone || n.clientPartOf(v.Get("body")) != clientNone {
		return true
	}
	name := strings.ToLower(v.Get("type").Str)
	begins := func(word string) bool { return strings.HasPrefix(name, word) }
	forwards := slices.ContainsFunc([]string{"forward", "fwd", "proxy", "client"}, begins)
	return forwards && !hasWord(name, snapshotWords)
}

// MentionsCommit reports whether a message speaks of a commit, other than in a client's data.
func (r *Reader) MentionsCommit(body string) bool {
	isClientData := func(object gjson.Result, name string) bool {
		part := r.Names.clientPartOf(object)
		return part == clientRequest || part.isClientData(name)
	}
	return mentions(gjson.Parse(body), []string{"commit"}, isClientData, 0)
}

// mentions reports whether a name or a text in v has one of the words, outside the skipped members.
func mentions(
	v gjson.Result, words []string, skip func(object gjson.Result, name string) bool, depth int,
) bool {
	if !hasWord(v.Raw, words) {
		return false
	}
	if strings.HasPrefix(v.Str, `{"`) {
		v = gjson.Parse(v.Str)
	}
	if v.Type != gjson.JSON || depth == maxDepth {
		return true
	}
	for name, member := range v.ForEach {
		isFound := hasWord(name.Str, words) || mentions(member, words, skip, depth+1)
		if isFound && !skip(v, name.Str) {
			return true
		}
	}
	return false
}

// hasWord reports whether a text contains one of some lower-case words, in any case.
func hasWord(text string, words []string) bool {
	text = strings.ToLower(text)
	return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(text, w) })
}
