package systemtest

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/testkit/testcluster/memdir"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/storage"
	"maelraft/raft"
)

// members sends a request, and returns the configuration in its reply as text, or its error code.
func (c *cluster) members(node, kind, what string) string {
	c.t.Helper()
	body := <-c.start(node, kind, what)
	if code := body.Get("code"); code != nil {
		return string(code)
	}
	var now membersBody
	if err := json.Unmarshal(body.Get("configuration"), &now); err != nil || string(body.Get("type")) != quote(kind+"_ok") {
		c.t.Errorf("%s at %s: %s", kind, node, body.Text())
	}
	text := fmt.Sprint(now.Voters)
	for name, ids := range map[string][]raft.NodeID{" outgoing ": now.Outgoing, " learners ": now.Learners, " witnesses ": now.Witnesses} {
		if len(ids) > 0 {
			text += name + fmt.Sprint(ids)
		}
	}
	return strings.NewReplacer("[", "", "]", "").Replace(text)
}

func (c *cluster) wantMembers(want, node, kind, what string) {
	c.t.Helper()
	if got := c.members(node, kind, what); got != want {
		c.t.Errorf("%s at %s %s: %s, want %s", kind, node, what, got, want)
	}
}

// Every membership request works at voters, learners, witnesses and non-members.
func TestMembershipRequests(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := startClusterWith(t, Options{Seed: 1, InitialVoters: 3}, 10*time.Millisecond, five...)
		c.want("write_ok", "n1", "write", `"key":1,"value":0`)
		for _, at := range five {
			c.wantMembers("n1 n2 n3", at, "configuration", "")
		}
		for i, step := range []struct{ want, kind, what string }{
			{"n1 n2 n3 learners n4", "add_learner", `"node":"n4"`},
			{"n1 n2 n3 learners n4", "add_learner", `"node":"n4"`}, // no change
			{"21", "add_learner", `"node":"n1"`},
			{"21", "add_witness", `"node":"n4"`},
			{"20", "promote", `"node":"n5"`},
			{"n1 n2 n3 n5 learners n4", "add_voter", `"node":"n5"`},
			{"n1 n2 n3 n5 n4", "promote", `"node":"n4"`},
			{"n1 n3 n5 n4", "remove", `"node":"n2"`},
			{"n1 n3 n5 n4", "remove", `"node":"n2"`},
			{"n1 n3 n5 n4", "configuration", ""},
			{"n2 n3 n4", "replace", `"voters":["n2","n3","n4"]`},
			{"n2 n3 n4 n5 witnesses n5", "add_witness", `"node":"n5"`},
			{"22", "replace", `"voters":["n5"]`},
			{"12", "transfer", `"node":"n1"`},
			{"n2 n3 n4", "remove", `"node":"n5"`},
			{"22", "add_voter", `"node":"n5"`},
			{"n2 n3 n4", "transfer", `"node":"n2"`},
			{"n2", "replace", `"voters":["n2"]`},
			{"22", "remove", `"node":"n2"`},
			{"n2 n1", "add_voter", `"node":"n1"`},
		} {
			at := five[(2*i)%5]
			c.wantMembers(step.want, at, step.kind, step.what)
			time.Sleep(500 * time.Millisecond) // until all nodes know the change
			c.want(fmt.Sprint("read_ok ", i), at, "read", `"key":1`)
			c.want("cas_ok", five[(3*i)%5], "cas", fmt.Sprintf(`"key":1,"from":%d,"to":%d`, i, i+1))
		}
		if now := c.status("n1").Members; len(now.Voters) != 2 || now.Index == 0 {
			t.Errorf("status shows %+v", now)
		}
	})
}

func TestMalformedMembershipRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startClusterWith(t, Options{Seed: 1, InitialVoters: 2}, 0, three...)
		c.want("write_ok", "n1", "write", `"key":1,"value":0`)
		for _, at := range three {
			for _, kind := range []string{"add_learner", "add_voter", "add_witness", "promote", "remove"} {
				for _, what := range []string{``, `"node":""`, `"node":3`, `"node":null`, `"node":["n1"]`, `"node":"n9"`, `"Node":"n1"`, `"voters":["n1"]`} {
					c.want("12", at, kind, what)
				}
			}
			for _, what := range []string{``, `"voters":[]`, `"voters":null`, `"voters":"n1"`, `"voters":["n1","n1"]`, `"voters":["n1",2]`, `"voters":["n9"]`, `"node":"n1"`} {
				c.want("12", at, "replace", what)
			}
			if answer := <-c.start(at, "replace", `"voters":["n1","n1"]`); !strings.Contains(string(answer.Get("text")), "each node once") {
				t.Errorf("a node twice: %s", answer.Get("text"))
			}
			c.wantMembers("n1 n2", at, "configuration", "")
		}
	})
}

func TestFailedChangesAreAnsweredInTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := startClusterWith(t, Options{Seed: 1, InitialVoters: 3}, 10*time.Millisecond, five...)
		leader := c.ready()
		const timeout = backend.ChangeTimeoutFactor * clientTimeout
		c.isolate("n5", true)
		slow := c.start(leader, "add_voter", `"node":"n5"`)
		time.Sleep(500 * time.Millisecond)
		c.want("30", c.others(leader)[0], "remove", `"node":"n2"`)
		if got := c.await(slow, timeout); got != "14" {
			t.Errorf("a voter that does not catch up: %s", got)
		}
		c.wantMembers("n1 n2 n3 learners n5", leader, "configuration", "")
		c.want("22", leader, "promote", `"node":"n5"`)

		begun := c.start(leader, "remove", `"node":"n5"`)
		time.Sleep(5 * time.Millisecond) // it is in the leader's log
		for _, id := range five {
			c.isolate(id, true)
		}
		time.Sleep(2 * time.Second)
		c.want("30", leader, "remove", `"node":"n5"`)
		never := c.start(leader, "promote", `"node":"n5"`) // its leader has stepped down
		for i, box := range []pending{begun, never} {
			if got, want := c.await(box, timeout), []string{"13", "11"}[i]; got != want {
				t.Errorf("without a majority: %s, want %s", got, want)
			}
		}
	})
}

// A running cluster gains a machine: the other nodes restart one by one with a longer list of
// nodes, and the new one becomes a voter.
func TestNewMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := memdir.New(t)
		four := append(slices.Clone(three), "n4")
		c := newCluster(t, time.Millisecond, four...)
		start := func(id string, ids []string) {
			c.launchNode(id, Options{Seed: 1, DataDir: filepath.Join(dir, id)})
			c.initNode(id, ids)
		}
		for _, id := range three {
			start(id, three)
		}
		c.want("write_ok", "n1", "write", `"key":1,"value":1`)
		start("n4", four)
		for _, id := range three {
			c.stop(id) // no transfer, which would log the voters
			start(id, four)
			c.serves(id)
			if names := storage.Founders(filepath.Join(dir, id)); len(names) != 3 {
				t.Errorf("the directory of %s says that the cluster began with %v", id, names)
			}
			if voters := c.status(id).Members.Voters; len(voters) != 3 {
				t.Errorf("%s takes %v for the voters", id, voters)
			}
		}
		c.want("add_voter_ok", "n2", "add_voter", `"node":"n4"`)
		c.isolate("n1", true)
		c.serves("n4")
		c.want("read_ok 1", "n4", "read", `"key":1`)

		c.isolate("n1", false) // and back, with the old list again
		c.shutDown("n4")
		for _, id := range three {
			c.shutDown(id)
			start(id, three)
			c.serves(id)
		}
		c.want("12", "n2", "remove", `"node":"n44"`)
		c.want("remove_ok", "n2", "remove", `"node":"n4"`)
	})
}
