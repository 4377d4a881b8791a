package raftmsg

import (
	"regexp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"
)

// This file tells the entries that change the members from the others. The paper gives them no
// shape, so it recognizes the usual ones, and says what any other entry or message may be for.

// changeNames has the folded names that mark a change of members, as a type or as a member.
var changeNames = func() map[string]bool {
	table := map[string]bool{}
	for name := range strings.FieldsSeq("config configuration logconfiguration confchange " +
		"confchangev2 entryconfchange entryconfchangev2 configchange configurationchange " +
		"changeconfig reconfig reconfigure reconfiguration membership membershipchange " +
		"changemembership changemembers members voters jointconsensus jointconfig") {
		table[name] = true
	}
	for what := range strings.FieldsSeq("server node member peer voter learner nonvoter") {
		table["add"+what], table["remove"+what] = true, true
	}
	return table
}()

// marksChange reports whether a member of an entry shows that the entry changes the members.
func (ms *members) marksChange(entry gjson.Result, name string, f field, value gjson.Result) bool {
	switch {
	case ms.given.isChange(name, f, value):
		return true
	case f == fieldCommand || f == fieldRequest:
		return ms.given.hasChange(value)
	case f != fieldKind:
		return false
	case ms.isEtcd:
		return isEtcdChange(value.Int())
	}
	return isHashicorpChange(entry, value.Int())
}

// isChange reports whether a member of an entry, or of its command, marks a change of members.
func (n *Names) isChange(name string, f field, value gjson.Result) bool {
	switch {
	case f == fieldIgnored:
		return false
	case f == fieldConfig:
		return value.Type == gjson.JSON
	case n.configs[name] || lookUp(changeNames, name):
		return !isEmpty(value)
	case f != fieldKind && f != fieldTag && f != fieldCommand && f != fieldRequest:
		return false
	case value.Type == gjson.Number:
		return f == fieldKind && n.configs[value.Raw]
	}
	if n.configs[value.Str] {
		return true
	}
	return lookUp(changeNames, value.Str) && !n.types[value.Str].isUnrelated
}

// hasChange reports whether a command is an object that changes the members.
func (n *Names) hasChange(command gjson.Result) bool {
	isOperation := command.Get("key").Exists() || n.clientPartOf(command) == clientRequest
	if !command.IsObject() || isOperation {
		return false
	}
	for name, value := range command.ForEach {
		if n.isChange(name.Str, n.entryField(name.Str), value) {
			return true
		}
	}
	return false
}

// isHashicorpChange reports whether an entry is a raft.Log of hashicorp/raft whose type is
// LogConfiguration, or one of the two older types that add and remove a peer.
func isHashicorpChange(entry gjson.Result, logType int64) bool {
	return (logType == 5 || logType == 2 || logType == 3) && entry.Get("Extensions").Exists()
}

func isEmpty(value gjson.Result) bool { return identity(value, 0) == 0 }

// Purpose is what an entry or a message that is not part of Figure 2 seems to be for. A later
// purpose is more likely to concern the members.
type Purpose int

// The purposes.
const (
	// ForNothing is a no-op, or what the user has declared as other.
	ForNothing Purpose = iota
	// ForClient is a client's operation, or a message that forwards or answers one.
	ForClient
	// ForUnknown has contents that do not show their purpose.
	ForUnknown
	// ForMembers speaks of members, or has a node's name as its only content.
	ForMembers
)

// purposes has the words that show a purpose.
var purposes = func() map[string]Purpose {
	table := map[string]Purpose{}
	for purpose, words := range map[Purpose]string{
		ForNothing: "noop nop no none null nil blank empty barrier dummy",
		ForClient:  "key read write cas get put set client forward proxy error",
		ForMembers: "member members membership config configuration conf reconfig reconfigure " +
			"voter voters learner learners peers servers joint join leave evict",
	} {
		for word := range strings.FieldsSeq(words) {
			table[word] = purpose
		}
	}
	return table
}()

var (
	wordPattern   = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]+`)
	clientPattern = regexp.MustCompile(`^c\d+$`)
)

// clues is what the names and values in an entry or a message say about its purpose.
type clues struct {
	given                           *Names
	nodes                           []string
	says                            [ForMembers + 1]bool
	hasContent, hasNumber, hasNodes bool
}

// purposeOf returns the purpose of an entry or a message.
func (n *Names) purposeOf(v gjson.Result, nodes []string) Purpose {
	if strings.Contains(v.Raw, `"key"`) {
		return ForClient
	}
	c := clues{given: n, nodes: nodes}
	c.addValue(v, 0)
	switch {
	case c.says[ForMembers]:
		return ForMembers
	case c.says[ForClient]:
		return ForClient
	case c.says[ForNothing] || !c.hasContent:
		return ForNothing
	case c.hasNodes && !c.hasNumber:
		return ForMembers
	}
	return ForUnknown
}

func (c *clues) addValue(v gjson.Result, depth int) {
	switch {
	case c.given.clientPartOf(gjson.Parse(v.Str)) != clientNone:
		c.addValue(gjson.Parse(v.Str), depth)
	case v.Type == gjson.String:
		c.addText(v.Str)
	case v.Type != gjson.JSON:
		c.hasContent, c.hasNumber = true, c.hasNumber || v.Type == gjson.Number
	case c.given.clientPartOf(v) != clientNone && v.Get("type").Str != "error":
		c.says[ForClient] = true // an error may also answer a change of members
	case depth < maxDepth:
		for name, member := range v.ForEach {
			f := c.given.entryField(name.Str)
			isFrame := f == fieldTerm || f == fieldIndex || f == fieldMsgID || f == fieldLeader
			if !isFrame && f != fieldIgnored && !isEmpty(member) {
				c.addWords(name.Str)
				c.addValue(member, depth+1)
			}
		}
	}
}

func (c *clues) addText(text string) {
	if c.given.types[text].isUnrelated {
		c.says[ForNothing] = true
		return
	}
	c.hasContent = true
	if data, ok := decodeText(text); ok && gjson.ValidBytes(data) {
		text = string(data)
	} else if ok && len(text) > maxName {
		return // binary data has words only by chance
	}
	c.addWords(text)
	for word := range strings.FieldsSeq(text) {
		c.hasNodes = c.hasNodes || slices.Contains(c.nodes, word)
		c.says[ForClient] = c.says[ForClient] || clientPattern.MatchString(word)
	}
}

func (c *clues) addWords(text string) {
	c.says[ForMembers] = c.says[ForMembers] || lookUp(changeNames, text)
	for _, word := range wordPattern.FindAllString(text, -1) {
		if purpose, ok := purposes[strings.ToLower(word)]; ok {
			c.says[purpose] = true
		}
	}
}

// OddestEntry returns the one of m's entries that is most likely to change the members without
// being recognized as a change, and its purpose. nodes has the names of the nodes.
func (r *Reader) OddestEntry(m *Message, nodes []string) (entry string, purpose Purpose) {
	if m.Native || m.isEtcd { // their entries say whether they change the members
		return "", ForNothing
	}
	for _, e := range gjson.Parse(m.EntriesJSON).ForEach {
		content := e
		if e.IsArray() { // the numbers of a tuple are its term and index
			content = gjson.Parse(readTuple(e, 0).Command)
		}
		if !content.Exists() {
			continue
		}
		if p := r.Names.purposeOf(content, nodes); p > purpose {
			entry, purpose = e.Raw, p
		}
	}
	return entry, purpose
}
