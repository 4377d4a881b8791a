package replay

import (
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/checker/registers"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/virtual"
)

// adviceRetry lists what a retry needs, because the messages do not show which part is missing.
const adviceRetry = "A node repeated a request for this key, which must take effect exactly once " +
	"(§8). Give each attempt the same ID. Every node must look it up when it applies the entry. " +
	"Store the first result in snapshots too, and do not pass on error 11. " +
	"See point 10 of 'maelraft help raft-snapshots'."

// adviseOnRetries advises on a history that is not linearizable at the key of a repeated request.
// Any bug can show in a run with a retry, so other advice gives way only if the logs have a
// duplicate.
func (r *Run) adviseOnRetries(findings []result.Finding) {
	if len(r.checked.Raft.Findings) > 0 {
		return
	}
	messages := r.cluster.Messages()
	for i, f := range findings {
		if f.Anomaly == nil || f.Anomaly.Name != registers.NotLinearizable {
			continue
		}
		for _, update := range updatesAtKeyOf(f.Anomaly.Ops, messages) {
			isRetryOnlyClue := f.Advice == "" && isRetried(update, messages)
			if isAppendedTwice(update, messages) || isRetryOnlyClue {
				findings[i].Advice = adviceRetry
			}
		}
	}
}

// updatesAtKeyOf returns the clients' write and cas requests for the key of some operations.
func updatesAtKeyOf(ops []*history.Op, messages []*virtual.Message) (updates []*virtual.Message) {
	i := slices.IndexFunc(messages, func(m *virtual.Message) bool {
		return len(ops) > 0 && m.Src == ops[0].Client
	})
	if i < 0 {
		return nil
	}
	key := gjson.GetBytes(messages[i].Body, "key").Raw
	for _, m := range messages {
		isUpdate := strings.HasPrefix(m.Src, "c") && (m.Type == "write" || m.Type == "cas")
		if isUpdate && gjson.GetBytes(m.Body, "key").Raw == key {
			updates = append(updates, m)
		}
	}
	return updates
}

// isRetried reports whether the node of a request has forwarded it again, and that has arrived.
func isRetried(request *virtual.Message, messages []*virtual.Message) bool {
	isForwarded := false
	for _, m := range messages {
		if m.Src == request.Dest && !m.MayRepeat() && carries(gjson.ParseBytes(m.Body), request) {
			if isForwarded && m.Delivered() {
				return true
			}
			isForwarded = true
		}
	}
	return false
}

// isAppendedTwice reports whether leaders have sent a request at two indexes.
func isAppendedTwice(request *virtual.Message, messages []*virtual.Message) bool {
	indexes := map[int64]bool{}
	for _, m := range messages {
		for i, e := range m.Raft.Entries {
			if m.Raft.PrevLogIndex.Known && carries(gjson.Parse(e.Command), request) {
				indexes[m.Raft.PrevLogIndex.N+1+int64(i)] = true
			}
		}
	}
	return len(indexes) > 1
}

// carries reports whether JSON has a request's type, key and values in one object, at any depth.
// A search stores no value twice, so those identify the request.
func carries(v gjson.Result, request *virtual.Message) bool {
	if v.Type != gjson.JSON {
		return false
	}
	fields, hasType := map[string]string{}, false
	for name, member := range v.ForEach {
		if carries(member, request) {
			return true
		}
		fields[strings.ToLower(name.Str)] = member.Raw
		hasType = hasType || strings.EqualFold(member.Str, request.Type)
	}
	differs := func(name string) bool {
		want := gjson.GetBytes(request.Body, name)
		return want.Exists() && fields[name] != want.Raw
	}
	return hasType && !slices.ContainsFunc([]string{"key", "value", "from", "to"}, differs)
}
