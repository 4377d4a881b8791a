package builtin

import (
	"fmt"
	"hash/fnv"
	"strings"
	"testing"

	"maelraft/kv"
	"maelraft/raft"
	"maelraft/raft/session"
)

// Nodes that execute one log by different rules diverge silently. So a change of a rule must give
// the format of the log another version, in raft/wal/record.go, and that of links, mesh.Protocol.
// Then nodes of both kinds refuse each other, and each other's directories. What this test hashes
// is the state after a long log in which much is forgotten and refused. Formats 7 to 9 have the
// same rules.
func TestRulesBelongToVersions(t *testing.T) {
	t.Parallel()
	const hashOfVersion7 = 7416347636740644124
	// No number is used for two commands, and kv.Digest would hash a full store.
	machine, err := session.New(kv.New(), func(kv.Command) uint64 { return 1 }, session.Limits{})
	if err != nil {
		t.Fatal(err)
	}
	results := fnv.New64a()
	index := raft.Index(0)
	apply := func(client string, id uint64, op kv.Command) kv.Status {
		index++
		result := machine.Apply(index, kvCommand{Client: client, ID: id, Seen: index - 1, Op: op})
		fmt.Fprintln(results, result.Status, result.Result.Status)
		return result.Result.Status
	}
	write := func(key int, to kv.Value) kv.Command {
		return kv.Command{Op: kv.Write, Key: linKVValue(fmt.Sprint(key)), Value: to}
	}
	small, large := linKVValue("0"), linKVValue(`"`+strings.Repeat("x", 500_000)+`"`)
	once := kv.Command{
		Op: kv.CAS, Key: linKVValue(`"once"`), From: small, To: large, CreateIfNotExists: true,
	}
	apply("first", 1, once)
	for i := range session.DefaultAnswers + 10 { // one client asks much, others little
		apply(fmt.Sprint("client", i%100*(i/50_000)), uint64(i), write(i%1000, small))
	}
	apply("first", 1, once)
	for _, to := range []kv.Value{large, small} {
		for apply("last", uint64(index), write(1000+int(index), to)) == kv.OK {
		}
	}
	if got := results.Sum64(); got != hashOfVersion7 {
		t.Errorf("%d commands are executed by other rules, with a hash of %d: "+
			"this needs another version", index, got)
	}
}
