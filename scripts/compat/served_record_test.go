package compat_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"maelraft/scripts/rig"
)

// servedWrites is more than snapshotEntries, so that a directory has a snapshot and a log tail.
const servedWrites = 50

// servedServices has a write and a read for each service with a state. In a write, %[1]d is its
// number.
var servedServices = map[string]struct{ write, read string }{
	"lin-kv": {
		`{"type":"write","key":"last","value":{"grüße <&>\n":[%[1]d,null,-2.5]}}`,
		`{"type":"read","key":"last"}`,
	},
	"broadcast":  {`{"type":"broadcast","message":%[1]d}`, `{"type":"read"}`},
	"g-set":      {`{"type":"add","element":%[1]d}`, `{"type":"read"}`},
	"g-counter":  {`{"type":"add","delta":%[1]d}`, `{"type":"read"}`},
	"pn-counter": {`{"type":"add","delta":-%[1]d}`, `{"type":"read"}`},
	"kafka":      {`{"type":"send","key":"k","msg":%[1]d}`, `{"type":"poll","offsets":{"k":0}}`},
	"txn-list-append": {
		`{"type":"txn","txn":[["append",1,%[1]d]]}`, `{"type":"txn","txn":[["r",1,null]]}`,
	},
	"txn-rw-register": {
		`{"type":"txn","txn":[["w",1,%[1]d]]}`, `{"type":"txn","txn":[["r",1,null]]}`,
	},
}

// recordServed has a release write the served fixture:
//
//   - grown: a sole founder, and two nodes that have joined and so have incarnations;
//   - replaced: three founders, one of which has been replaced by a new incarnation;
//   - restored: a cluster that was restored from a backup, and has run and grown since;
//   - unstarted: the directories as restore leaves them;
//   - one node of each service.
func recordServed(t *testing.T, program, path string) {
	s := site{rig.NewTest(t), program}
	grown := s.found("grown", "lin-kv", "n1")
	s.join(&grown, "n2")
	s.join(&grown, "n3")
	s.finish(&grown)

	replaced := s.found("replaced", "lin-kv", "n1", "n2", "n3")
	lost := replaced.nodes[2]
	lost.Kill()
	s.Must(os.RemoveAll(lost.Dir()))
	replaced.nodes = replaced.nodes[:2]
	s.Must(replaced.nodes[0].Remove(lost.Name))
	s.join(&replaced, "n3")
	s.finish(&replaced)

	unstarted := s.restore(grown, grown.Backups[0], "unstarted", "r1", "r2", "r3")
	restored := s.restore(grown, grown.Backups[0], "restored", "r1", "r2")
	s.start(restored, restored.nodes...)
	restored.Answers = slices.Clone(restored.Answers[:len(restored.Answers)-1]) // not the last read
	s.join(&restored, "r3")
	s.finish(&restored)

	clusters := []servedCluster{grown, replaced, restored, unstarted}
	for _, service := range slices.Sorted(maps.Keys(servedServices)) {
		c := s.found(service, service, "n1")
		s.finish(&c)
		clusters = append(clusters, c)
	}
	logs, _ := filepath.Glob(filepath.Join(s.Rig.Dir, "*.log")) // the pattern is well formed
	for _, log := range logs {
		s.Must(os.Remove(log))
	}
	s.Must(writeFixture(path, s.Rig.Dir, clusters))
}

func (s site) found(name, service string, nodes ...string) servedCluster {
	c := s.newCluster(name, service, nodes...)
	s.start(c, c.nodes...)
	return c
}

func (s site) join(c *servedCluster, name string) {
	if c.Joined == nil {
		c.Joined = map[string]string{}
	}
	c.Joined[name], c.Addresses[name] = c.first(), s.Rig.Address()
	n := s.Rig.NewNode(c.nodes[0].Config, name, c.Addresses[name])
	n.Flags = n.JoinFlags(c.first())
	c.nodes = append(c.nodes, n)
	s.start(*c, n)
}

// finish writes to a running cluster, records its answers, takes both kinds of backup, and stops
// the cluster.
func (s site) finish(c *servedCluster) {
	service := servedServices[c.Service]
	for i := range servedWrites {
		if c.Service == "lin-kv" {
			s.recordRetry(c, i)
		}
		s.ask(*c, fmt.Sprintf(service.write, i+1))
	}
	c.Answers = append(c.Answers, s.ask(*c, service.read))
	c.Members = s.members(*c)
	c.Backups = []string{c.Name + ".backup", c.Name + ".offline.backup"}
	s.run("backup", c.first(), c.Backups[0])
	c.nodes.Kill()
	s.run("backup", "--offline", c.nodes[0].String(), c.Backups[1])
}

func (s site) run(args ...string) {
	s.Helper()
	_, err := s.Rig.Run(append([]string{s.program}, args...)...)
	s.Must(err)
}

// recordRetry records a key, and a numbered cas that would fail if its retry were executed.
func (s site) recordRetry(c *servedCluster, i int) {
	key := fmt.Sprintf(`"key":"%s/%d"`, c.Name, i)
	s.ask(*c, `{"type":"write",`+key+`,"value":"old"}`)
	cas := fmt.Sprintf(`{"type":"cas",%s,"from":"old","to":%d,"msg_id":%d}`,
		key, i, len(c.Answers)+1)
	c.Answers = append(c.Answers, s.ask(*c, cas), s.ask(*c, `{"type":"read",`+key+`}`))
}

// ask sends a request that has to succeed.
func (s site) ask(c servedCluster, body string) (a servedAnswer) {
	s.Helper()
	s.Must(json.Unmarshal([]byte(body), &a.Request))
	reply := s.send(c.first(), a.Request)
	s.Must(reply.Err())
	a.Reply = reply.Fields
	return a
}
