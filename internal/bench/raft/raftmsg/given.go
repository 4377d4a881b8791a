package raftmsg

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"maelraft/internal/base/suggest"
)

// NamesFlag is the option whose value ParseNames reads.
const NamesFlag = "--raft-names"

// The meanings that are neither a type of Raft nor a field.
const (
	meaningOpen   = "?"      // in a draft
	meaningOther  = "other"  // a type, field or entry that does not matter to Raft's rules
	meaningConfig = "config" // the type or a field of an entry that changes the members
)

// Names says what a node's own names for types and fields mean. It takes precedence over the names
// that the package knows. Its zero value maps nothing.
type Names struct {
	text    string
	types   map[string]role
	fields  map[string][]field
	configs map[string]bool
	// rejects reports that replies have a flag for no, so that its absence means yes.
	rejects bool
}

// role is what a type says about its messages.
type role struct {
	kind Kind
	// isHeartbeat marks an AppendEntries that names no entry, and the reply to one.
	isHeartbeat bool
	// hasResult marks a reply whose type alone says yes or no.
	hasResult, result bool
	// isUnrelated marks a message that is known to be none of Figure 2's.
	isUnrelated bool
}

// typeMeanings and fieldMeanings have what a name may be mapped to.
var (
	typeMeanings = map[string]role{
		"request_vote":             {kind: RequestVote},
		"request_vote_res":         {kind: VoteReply},
		"request_vote_res:true":    {kind: VoteReply, hasResult: true, result: true},
		"request_vote_res:false":   {kind: VoteReply, hasResult: true},
		"pre_vote":                 {kind: PreVote},
		"pre_vote_res":             {kind: PreVoteReply},
		"pre_vote_res:true":        {kind: PreVoteReply, hasResult: true, result: true},
		"pre_vote_res:false":       {kind: PreVoteReply, hasResult: true},
		"append_entries":           {kind: AppendEntries},
		"append_entries_res":       {kind: AppendReply},
		"append_entries_res:true":  {kind: AppendReply, hasResult: true, result: true},
		"append_entries_res:false": {kind: AppendReply, hasResult: true},
		"heartbeat":                {kind: AppendEntries, isHeartbeat: true},
		"heartbeat_res":            {kind: AppendReply, isHeartbeat: true},
		"install_snapshot":         {kind: InstallSnapshot},
		"install_snapshot_res":     {kind: SnapshotReply},
		meaningOther:               {isUnrelated: true},
	}
	fieldMeanings = map[string]field{
		"type": fieldKind, "term": fieldTerm, "msg_id": fieldMsgID, "in_reply_to": fieldInReplyTo,
		"last_log_index": fieldLastIndex, "last_log_term": fieldLastTerm,
		"prev_log_index": fieldPrevIndex, "prev_log_term": fieldPrevTerm,
		"last_included_index": fieldIncluded, "last_included_term": fieldLastTerm,
		"entries": fieldEntries, "command": fieldCommand, "leader_commit": fieldCommit,
		"vote_granted": fieldGranted, "success": fieldSuccess, "reject": fieldRejected,
		"match_index": fieldMatch, "next_index": fieldNext, meaningOther: fieldIgnored,
	}
)

// ParseNames reads pairs such as "ballot=request_vote,epoch=term". A field may have several
// meanings, of which each message uses the one that its type has.
func ParseNames(text string) (Names, error) {
	var n Names
	var pairs []string
	for pair := range strings.SplitSeq(text, ",") {
		if pair = strings.TrimSpace(pair); pair == "" {
			continue
		}
		name, meaning, _ := strings.Cut(pair, "=")
		name, meaning = strings.TrimSpace(name), strings.TrimSpace(meaning)
		if name == "" || meaning == "" {
			return Names{}, fmt.Errorf("%.60q must be your name, = and its meaning, as in "+
				"epoch=term", pair)
		}
		if err := n.add(name, meaning); err != nil {
			return Names{}, fmt.Errorf("%.60q: %w", pair, err)
		}
		pairs = append(pairs, name+"="+meaning)
	}
	n.text = strings.Join(pairs, ",")
	return n, nil
}

// ValidNames is ParseNames for a text that has been validated. An invalid one maps nothing.
func ValidNames(text string) Names {
	n, _ := ParseNames(text)
	return n
}

// String returns a text that ParseNames reads.
func (n Names) String() string { return n.text }

func (n *Names) add(name, meaning string) error {
	if n.types == nil {
		n.types, n.fields, n.configs = map[string]role{}, map[string][]field{}, map[string]bool{}
	}
	r, isType := typeMeanings[meaning]
	f, isField := fieldMeanings[meaning]
	if old, ok := n.types[name]; ok && isType && old != r {
		return fmt.Errorf("the type %.40q has another meaning already", name)
	}
	if !isType && !isField && meaning != meaningConfig {
		return unknownMeaning(name, meaning)
	}
	if isType {
		n.types[name] = r
	}
	if isField {
		n.fields[name] = append(n.fields[name], f)
	}
	n.configs[name] = n.configs[name] || meaning == meaningConfig
	n.rejects = n.rejects || f == fieldRejected
	return nil
}

func unknownMeaning(name, meaning string) error {
	sorted := func(all []string) []string {
		slices.Sort(all)
		return slices.DeleteFunc(all, func(word string) bool {
			return word == meaningOther || strings.Contains(word, ":")
		})
	}
	types := sorted(slices.Collect(maps.Keys(typeMeanings)))
	fields := sorted(slices.Collect(maps.Keys(fieldMeanings)))
	all := slices.Concat(types, fields, []string{meaningConfig, meaningOther})
	problem := "the meaning is unknown" + suggest.DidYouMean(meaning, all)
	switch {
	case meaning == meaningOpen:
		problem = "replace the ? with what the name means"
	case slices.Contains(all, name):
		problem = "your own name comes first, and its meaning after the ="
	}
	return fmt.Errorf("%s\nTypes: %s\nFields: %s\nAn entry that changes the members: %s\n"+
		"Anything else: %s", problem, strings.Join(types, ", "), strings.Join(fields, ", "),
		meaningConfig, meaningOther)
}

// entryField returns the meaning of a member of an entry.
func (n *Names) entryField(name string) field {
	given := n.fields[name]
	for _, f := range [...]field{fieldTerm, fieldCommand, fieldIgnored} {
		if slices.Contains(given, f) {
			return f
		}
	}
	return lookUp(fields, name)
}
