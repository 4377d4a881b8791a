package raftmsg

import (
	"encoding/base64"
	"slices"
	"strings"

	"github.com/tidwall/gjson"
)

// These are further names of lastIncludedIndex and lastIncludedTerm, folded. They count only in a
// message whose type mentions a snapshot, because others use them for something else.
var (
	snapshotIndexes = strings.Fields("snapshotindex snapshotidx snapindex snapidx " +
		"lastsnapshotindex snapshotlastindex lastincludeindex includedindex index idx")
	snapshotTerms = strings.Fields("snapshotterm snapterm " +
		"lastsnapshotterm snapshotlastterm lastincludeterm includedterm logterm")
	// snapshotHeads names the objects in which a plain term is that of the snapshot's last entry.
	snapshotHeads = strings.Fields("snapshot snap meta metadata snapshotmeta")
)

// snapshotWords suggest a snapshot in a message that is not recognized.
var snapshotWords = []string{"snap", "checkpoint", "install", "included"}

// locateSnapshot supplies the last entry of a snapshot whose fields do not have Figure 13's names.
func (p *parsed) locateSnapshot(body gjson.Result) {
	if p.has(fieldLastIndex) || hintOf(p.names) != (hint{request: InstallSnapshot}) {
		return
	}
	if index, term, ok := snapshotEnd(body, false, 0); ok {
		p.values[fieldLastIndex], p.values[fieldLastTerm] = index, term
	}
}

// snapshotEnd returns the outermost pair of a positive index and term in an object.
func snapshotEnd(object gjson.Result, isHead bool, depth int) (index, term gjson.Result, ok bool) {
	var nested []wrapper
	object.ForEach(func(member, value gjson.Result) bool {
		switch name := string(fold(nil, member.Str)); {
		case value.IsObject():
			nested = append(nested, wrapper{name, value})
		case numberOf(value).N <= 0:
		case slices.Contains(snapshotIndexes, name):
			index = value
		case slices.Contains(snapshotTerms, name), isHead && name == "term" && !term.Exists():
			term = value
		}
		return true
	})
	ok = index.Exists() && term.Exists()
	for _, w := range nested {
		if !ok && depth < maxDepth {
			index, term, ok = snapshotEnd(w.object, slices.Contains(snapshotHeads, w.name), depth+1)
		}
	}
	return index, term, ok
}

// looksLikeSnapshot tells InstallSnapshot from a reply that repeats its index.
func (p *parsed) looksLikeSnapshot(h hint) bool {
	return h.request == InstallSnapshot && p.has(fieldLastIndex) &&
		(p.has(fieldLastTerm) || p.has(fieldLeader) || p.has(fieldCommand))
}

// IsChunk reports whether the body of an InstallSnapshot carries only a part of its snapshot.
func (m *Message) IsChunk(body []byte) bool {
	object := gjson.ParseBytes(body)
	if m.Native {
		data, err := base64.StdEncoding.DecodeString(object.Get("message.Data").Str)
		return err == nil && int64(len(data)) < object.Get("message.Size").Int()
	}
	isFalse := func(name string) bool { return object.Get(name).Type == gjson.False }
	hasOffset := object.Get("offset").Int() > 0 || object.Get("Offset").Int() > 0
	return hasOffset || isFalse("done") || isFalse("Done")
}

// hasTermAndState reports whether a message has a term, and a member that may be a state machine.
func (n *Names) hasTermAndState(body gjson.Result) (hasState bool) {
	hasTerm := false
	body.ForEach(func(name, value gjson.Result) bool {
		if inner, _ := embedded(value); n.isForClient(inner) {
			return true
		}
		f := fieldOf(name.Str)
		hasTerm = hasTerm || f == fieldTerm
		isData := strings.EqualFold(name.Str, "data")
		isStateList := strings.EqualFold(name.Str, "state") && value.IsArray()
		hasState = hasState || value.IsObject() || isData || isStateList
		return true
	})
	return hasTerm && hasState
}

// MayHideSnapshot reports whether a message may carry a snapshot, although it was read as another
// kind. kind is 0 for a message that was not recognized.
func (r *Reader) MayHideSnapshot(kind Kind, body string) (mayHide bool) {
	switch kind {
	case 0:
		message := gjson.Parse(body)
		if r.Names.isForClient(message) {
			return false
		}
		skip := func(object gjson.Result, _ string) bool { return r.Names.isForClient(object) }
		if mentions(message, snapshotWords, skip, 0) {
			return true
		}
		return !hasWord(body, []string{`"key"`}) && r.Names.hasTermAndState(message)
	case AppendEntries:
		if !strings.Contains(body, "napshot") { // most have none, and parsing them again is slow
			return false
		}
		gjson.Parse(body).ForEach(func(name, value gjson.Result) bool {
			mayHide = strings.EqualFold(name.Str, "snapshot") && identity(value, 0) != 0
			return !mayHide
		})
	}
	return mayHide
}
