package health

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"maelraft/maelstrom/internal/backend"
)

// network has the node at each address. A node's address is its ID with a port.
type network map[string]*Observation

// cluster returns a healthy cluster, led by its first member. A member is an ID, or ID=ROLE.
func cluster(members ...string) network {
	c := &backend.Configuration{}
	for _, member := range members {
		id, role, hasRole := strings.Cut(member, "=")
		if !hasRole {
			role = "voter"
		}
		name, _ := backend.SplitID(id)
		c.Members = append(c.Members, backend.Member{Name: name, ID: id, Address: id + ":1", Role: backend.Role(role)})
		if role == "voter" || role == "witness" {
			c.Voters = append(c.Voters, name)
		}
	}
	nodes := network{}
	for _, m := range c.Members {
		o := &Observation{
			Address: m.Address, Cluster: "c", Name: m.Name, Version: "v1", Up: true,
			Hears: map[string]bool{}, Addresses: map[string]string{},
			Status: &backend.Status{
				ID: m.ID, Role: "follower", Leader: c.Members[0].Name, HasLeader: true,
				Term: 2, LastTerm: 2, Last: 9, Executed: 8, ComparedRun: 1, Configuration: c,
			},
		}
		for _, peer := range c.Members {
			if o.Identities = append(o.Identities, "of-"+peer.ID); peer != m {
				o.Hears[peer.Name], o.Addresses[peer.Name] = true, peer.Address
			}
		}
		nodes[m.Address] = o
	}
	nodes[c.Members[0].Address].Status.Role = "leader"
	return nodes
}

// kill stops members.
func (n network) kill(ids ...string) network {
	for _, id := range ids {
		delete(n, id+":1")
		name, _ := backend.SplitID(id)
		for _, o := range n {
			o.Hears[name] = false
		}
	}
	return n
}

// with changes the node with an ID.
func (n network) with(id string, change func(*Observation)) network {
	change(n[id+":1"])
	return n
}

// stale adds a node with the state that it had in an earlier cluster, at the address of an ID.
func (n network) stale(earlier network, id, at string) network {
	o := earlier[id+":1"]
	o.Address, o.Status.Role, o.Status.HasLeader, o.Status.Last = at+":1", "follower", false, 3
	n[o.Address] = o
	return n
}

func (n network) survey(ids ...string) Report {
	observe := func(address string) *Observation {
		if o := n[address]; o != nil {
			return o
		}
		return &Observation{Address: address, Err: "refused", Refused: true}
	}
	var given []*Observation
	for _, id := range ids {
		given = append(given, observe(id+":1"))
	}
	return Survey(given, observe)
}

// brief returns the essence of a report in one line.
func brief(r Report) string {
	var rows []string
	for _, n := range r.Nodes {
		cells := n.cells()
		rows = append(rows, strings.TrimSpace(fmt.Sprintln(cells[1], n.Membership, cells[len(cells)-1])))
	}
	if r.Quorum != nil {
		rows = append(rows, fmt.Sprintf("%d/%d+%d", r.Quorum.Available, r.Quorum.Voters, r.Quorum.FailureTolerance))
	}
	return strings.Join(rows, ", ")
}

type surveyCase struct {
	name    string
	nodes   network
	given   string
	healthy bool
	want    string
}

func check(t *testing.T, cases []surveyCase) {
	t.Helper()
	for _, c := range cases {
		if r := c.nodes.survey(strings.Fields(c.given)...); r.Healthy != c.healthy || brief(r) != c.want {
			t.Errorf("%s: healthy: %t\ngot  %s\nwant %s", c.name, r.Healthy, brief(r), c.want)
		}
	}
}

func three() network { return cluster("n1", "n2", "n3") }

func TestJudgesByMembership(t *testing.T) {
	reserved := backend.MemberID("n2", backend.Reserved)
	check(t, []surveyCase{
		{"healthy", three(), "n2", true, "n2 voter, n1 voter, n3 voter, 3/3+1"},
		{
			"dead voter", three().kill("n3"), "n1", false,
			"n1 voter receives nothing from n3, n2 voter receives nothing from n3, " +
				"n3 voter refused, 2/3+0",
		},
		{"dead and removed", cluster("n1", "n2").kill("n3"), "n1", true, "n1 voter, n2 voter, 2/2+0"},
		{
			"address of a removed node", cluster("n1", "n2"), "n3 n1", true,
			"- none (not the address of a member; refused), n1 voter, n2 voter, 2/2+0",
		},
		{
			"learners do not count", cluster("n1", "n2", "n3=witness", "n4=learner"), "n1", true,
			"n1 voter, n2 voter, n3 witness, n4 learner, 3/3+1",
		},
		{
			"reserved name", cluster("n1", reserved+"=learner").kill(reserved), "n1", true,
			"n1 voter, n2 learner (has not joined yet), 1/1+0",
		},
		{
			"far behind", three().with("n3", func(o *Observation) { o.NotReady = "late" }), "n1", false,
			"n1 voter, n2 voter, n3 voter not ready: late, 2/3+0",
		},
		{
			"joint change", cluster("n1", "n2", "n3", "n4=leaving").with("n1", func(o *Observation) {
				o.Status.Configuration.Outgoing = []string{"n1", "n4"}
			}), "n1", true, "n1 voter, n2 voter, n3 voter, n4 leaving, 2/2+0",
		},
		{"no node", network{}, "n1", false, "- unknown refused"},
	})
}

func TestFindsMembers(t *testing.T) {
	programs := three()
	for _, o := range programs {
		o.IsProgram, o.Status, o.Identities = true, nil, nil
	}
	check(t, []surveyCase{
		{
			"from a removed node", cluster("n2", "n4").stale(three(), "n3", "n3"), "n3", true,
			"n3 none (not a member), n2 voter, n4 voter, 2/2+0",
		},
		{
			"from a lagging node", cluster("n2", "n3", "n4").stale(three(), "n3", "n3"), "n3", false,
			"n3 voter no leader; receives nothing from n4, n2 voter, n4 voter, 2/3+0",
		},
		{
			"from a node that knows only an address", cluster("n4").with("n4", func(o *Observation) {
				o.Identities = append(o.Identities, "of-n1")
			}).stale(cluster("n1"), "n1", "n1").with("n1", func(o *Observation) {
				o.Addresses["n4"] = "n4:1"
			}), "n1", true, "n1 none (not a member), n4 voter, 1/1+0",
		},
		{"programs", programs, "n1", true, "n1 unknown, n2 unknown, n3 unknown"},
	})
}

// In each case, the other members still hear the one that does not respond.
func TestSilentMemberIsNotAvailable(t *testing.T) {
	stopping, hidden := three(), three()
	delete(stopping, "n3:1")
	hidden["n3:1"] = &Observation{Address: "n3:1", Err: "no answer"}
	tunnel := network{"tunnel:1": three()["n1:1"]}
	tunnel["tunnel:1"].Address = "tunnel:1"
	check(t, []surveyCase{
		{"shutting down", stopping, "n1", false, "n1 voter, n2 voter, n3 voter refused, 2/3+0"},
		{
			"behind a firewall", hidden, "n1", true,
			"n1 voter, n2 voter, n3 voter (no answer, but it reaches n1), 2/3+0",
		},
		{"given, and behind a firewall", hidden, "n1 n3", false, "n1 voter, n3 voter no answer, n2 voter, 2/3+0"},
		{
			"through a tunnel", tunnel, "tunnel", true,
			"n1 voter, n2 voter (refused, but it reaches n1), " +
				"n3 voter (refused, but it reaches n1), 1/3+0",
		},
	})
}

func TestStrangerIsNoMember(t *testing.T) {
	// stranger puts the leader of another cluster, with a longer log, at the address of n2.
	stranger := func(name string) network {
		nodes := cluster("n1", "n2").kill("n2")
		nodes["n2:1"] = cluster("n2").with("n2", func(o *Observation) {
			o.Cluster, o.Identities, o.Status.Last = name, []string{"other"}, 99
		})["n2:1"]
		return nodes
	}
	const missing = "n1 voter receives nothing from n2, n2 voter "
	check(t, []surveyCase{
		{
			"another cluster", stranger("d").with("n2", func(o *Observation) { o.Identities = nil }), "n1", false,
			missing + "n2 of another cluster (d) answers at its address, 1/2+0",
		},
		{
			"another cluster of that name", stranger("c"), "n1", false,
			missing + "n2 of another cluster (c) answers at its address, 1/2+0",
		},
		{
			"an old incarnation", cluster("n1", "n2@b").stale(three(), "n2", "n2@b"), "n1", false,
			"n1 voter, n2 voter another incarnation of n2 answers at its address, 1/2+0",
		},
	})
}

// Scripts depend on these fields.
func TestShapeOfJSON(t *testing.T) {
	text, err := json.Marshal(cluster("n1", "n2@b").kill("n2@b").survey("n1"))
	want := `{"cluster":"c","healthy":false,"leader":"n1",` +
		`"quorum":{"voters":2,"available":1,"unknown":0,"needed":2,"failure_tolerance":0},` +
		`"comparison":null,"nodes":[` +
		`{"name":"n1","id":"n1","address":"n1:1","membership":"voter","reachable":true,"version":"v1",` +
		`"raft":{"role":"leader","term":2,"last_index":9,"applied_index":8,"data_bytes":0,` +
		`"state_bytes":null,"state_limit_bytes":null},"problems":["receives nothing from n2"],` +
		`"notes":[],"disk":null},` +
		`{"name":"n2","id":"n2@b","address":"n2@b:1","membership":"voter","reachable":false,` +
		`"version":"","raft":null,"problems":["refused"],"notes":[],"disk":null}]}`
	if string(text) != want || err != nil {
		t.Errorf("got  %s, %v\nwant %s", text, err, want)
	}
}

func TestSummary(t *testing.T) {
	five := func() network { return cluster("n1", "n2", "n3", "n4", "n5") }
	hidden := func(address string) *Observation {
		return &Observation{Address: address, Err: "no answer"}
	}
	got := []string{
		five().survey("n1").Summary(), five().kill("n4", "n5").survey("n1").Summary(),
		five().kill("n3", "n4", "n5").survey("n1").Summary(),
		network{"n1:1": three()["n1:1"], "n2:1": hidden("n2:1"), "n3:1": hidden("n3:1")}.
			survey("n1").Summary(),
	}
	if want := []string{
		"Healthy. Voters available: 5 of 5. The cluster can lose 2.",
		"Unhealthy. Voters available: 3 of 5. The cluster cannot lose a voter.",
		"Unhealthy. Voters available: 2 of 5. There is no quorum, which takes 3.",
		"Healthy. Voters available: 1 of 3, and 2 unknown. It is unknown whether the cluster can lose a voter.",
	}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

// A member that lacks its snapshot has a configuration without itself.
func TestJoiningMemberIsCatchingUp(t *testing.T) {
	joining := func(transfers ...backend.Transfer) network {
		return cluster("n1", "n2@a=learner").with("n2@a", func(o *Observation) {
			o.Status.Configuration = cluster("n1")["n1:1"].Status.Configuration
			o.Status.Last, o.Status.Transfers, o.NotReady = 0, transfers, "it has been removed"
		})
	}
	snapshot := func(received int64) backend.Transfer {
		return backend.Transfer{Peer: "n1", Direction: backend.In, Received: received, Size: 800}
	}
	const row = "n1 voter, n2 learner is catching up"
	check(t, []surveyCase{
		{"by the log", joining(), "n1", false, row + ", 1/1+0"},
		{
			"by a snapshot", joining(snapshot(799)), "n1", false,
			row + "; (receives a snapshot from n1: 99 % of 800 bytes), 1/1+0",
		},
		{
			"restoring", joining(snapshot(800)), "n1", false,
			row + "; (restores a snapshot of 800 bytes), 1/1+0",
		},
	})
}
