package server

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/maelstrom/internal/server/mesh"
)

const anyWrite = `{"type":"write"}`

var (
	oneVoter      = deployment{nodes: "n1"}
	threeVoters   = deployment{nodes: "n1 n2 n3"}
	threePrograms = deployment{nodes: "n1 n2 n3", isProgram: true}
)

// alertCase is something that happens to a healthy cluster, which then stays as it is.
type alertCase struct {
	name string
	deployment
	happen func(*scrapedCluster)
	status string // a part of its output
	alerts string // all that fire
}

func injecting(f fault, names string) func(*scrapedCluster) {
	return func(s *scrapedCluster) { s.inject(f, names) }
}

func stopping(names string) func(*scrapedCluster) {
	return func(s *scrapedCluster) {
		for name := range strings.FieldsSeq(names) {
			s.end(name)
		}
	}
}

func sending(request string) func(*scrapedCluster) {
	return func(s *scrapedCluster) { s.request = request }
}

// add adds an empty node with a request such as add_learner.
func (s *scrapedCluster) add(request, name string) {
	s.launch(launch{name: name, peers: append(strings.Fields(s.nodes), name)})
	s.scrape(1)
	s.succeed("n1", fmt.Sprintf(`{"type":%q,"node":%q,"address":%q}`, request, name, addressOf(name)))
}

// outages are the states in which status says that the cluster does not serve, or would not after
// a restart. The cluster is idle unless a case sends requests, so no alert may depend on them.
var outages = []alertCase{
	{"all nodes are down", threeVoters, stopping("n1 n2 n3"), "connection refused", "NoLeader"},
	{"the only node is down", oneVoter, stopping("n1"), "connection refused", "NoLeader"},
	{"a majority is down", threeVoters, stopping("n2 n3"), "no quorum", "NoLeader VoterDown"},
	{"a majority is down under load, which pages only once", threeVoters, func(s *scrapedCluster) {
		s.request = anyWrite
		stopping("n2 n3")(s)
	}, "no quorum", "NoLeader VoterDown"},
	{"no node hears another", threeVoters, func(s *scrapedCluster) {
		for _, pair := range [][2]string{{"n1", "n2"}, {"n1", "n3"}, {"n2", "n3"}} {
			s.network.cut(pair[0], addressOf(pair[1]), true)
			s.network.cut(pair[1], addressOf(pair[0]), true)
		}
	}, "no quorum", "NoLeader VoterDown"},
	{"a new start waits for its peers", threeVoters, func(s *scrapedCluster) {
		stopping(s.nodes)(s)
		s.hosts["n1"].voters = nil
		s.launch(launch{name: "n1", peers: strings.Fields(s.nodes)})
	}, "waits to start", "NoLeader VoterDown"},
	{"all nodes have a conflict", threeVoters, func(s *scrapedCluster) {
		for _, p := range s.processes {
			_ = p.mesh.Stop(mesh.Conflict{Reason: "a copy"})
		}
	}, "connection refused", "NoLeader"},
	{"Apply panics", threeVoters, injecting(applyPanics, "n1 n2 n3"), "has failed", "NoLeader"},
	{"all disks fail", threeVoters, injecting(diskFails, "n1 n2 n3"), "no quorum", "DiskTrouble NoLeader"},
	{"the only disk is full", oneVoter, injecting(diskIsFull, "n1"), "no quorum", "DiskTrouble NoLeader"},
	{"the only disk hangs", oneVoter, injecting(diskHangs, "n1"), "no quorum", "DiskTrouble NoLeader"},

	{"a round trip outlasts the clients' timeout", threeVoters, func(s *scrapedCluster) {
		for _, delay := range []time.Duration{100, 200, 400, 700} { // the election timeout follows
			slow := mesh.Fault{Delay: delay * time.Millisecond}
			for _, p := range s.processes {
				p.mesh.SetFaults(nil, map[string]mesh.Fault{"n1": slow, "n2": slow, "n3": slow})
			}
			time.Sleep(10 * time.Second)
		}
		s.fetchAll(":4000", anyWrite) // once: no further request shows the outage
		s.scrape(6)
	}, "a read fails", "NotServing"},
	{"Apply hangs", threeVoters, injecting(applyHangs, "n1 n2 n3"), "service hangs", "NotServing"},
	{"Apply hangs at the only node", oneVoter, injecting(applyHangs, "n1"), "service hangs", "NotServing"},
	{"Apply hangs beside a witness", deployment{nodes: "n1 n2"}, func(s *scrapedCluster) {
		s.add("add_witness", "n3")
		s.inject(applyHangs, "n1 n2")
	}, "service hangs", "NotServing"},
	{"Apply hangs except at learners", oneVoter, func(s *scrapedCluster) {
		s.add("add_learner", "n2")
		s.add("add_learner", "n3")
		s.inject(applyHangs, "n1")
	}, "service hangs", "NotServing"},
	{"Apply hangs at one of two voters", deployment{nodes: "n1 n2"}, injecting(applyHangs, "n2"), "service hangs", "NotServing"},

	{"all programs are down", threePrograms, injecting(programExits, "n1 n2 n3"), "not running", "NotServing"},
	{"most programs are down", threePrograms, injecting(programExits, "n1 n2"), "not running", "NotServing"},
	{
		"the services have failed", threePrograms, func(s *scrapedCluster) {
			s.inject(applyPanics, s.nodes)
			s.fetchAll(":4000/services", anyWrite)
		}, "services are unavailable", "NoLeader",
	},
	{"the programs do not answer, which status cannot see", threePrograms, func(s *scrapedCluster) {
		s.request = anyWrite
		s.inject(programIsSilent, s.nodes)
	}, "Healthy", "NotServing"},
	{
		"the programs say that they are unavailable", threePrograms,
		sending(`{"type":"error","code":11}`), "Healthy", "NotServing",
	},
	{"Reply panics", oneVoter, sending(`{"type":"write","panic":true}`), "Healthy", "NotServing"},

	{"the state is at its limit", oneVoter, func(s *scrapedCluster) {
		s.succeed("n1", `{"type":"write","size":100}`)
	}, "Writes are refused", "StateNearLimit"},
	{"no write fits below the limit", threeVoters, func(s *scrapedCluster) {
		s.request = `{"type":"write","size":101}`
	}, "Writes are refused", "WritesRefused"},

	{"the only certificate has expired", deployment{nodes: "n1", hasTLS: true}, func(s *scrapedCluster) {
		issue(s.T, s.certs, "n1", -time.Hour, 2*time.Second)
	}, "is valid only from", "CertificateFilesUnusable NotServing"},
	{"a renewal has the wrong host", deployment{nodes: "n1 n2", hasTLS: true}, func(s *scrapedCluster) {
		certify(s.T, s.certs, "n2=mistyped")
	}, "would not start again", "CertificateFilesUnusable"},
}

func rollingRestart(s *scrapedCluster) {
	s.request = anyWrite
	for name := range strings.FieldsSeq(s.nodes) {
		disk := s.end(name)
		s.scrape(2)
		s.launch(launch{name: name, peers: strings.Fields(s.nodes), disk: disk})
		s.scrape(1)
		s.awaitHealth()
		s.scrape(1)
	}
}

// routines are the states that need no operator.
var routines = []alertCase{
	{"idle", threeVoters, func(*scrapedCluster) {}, "Healthy", ""},
	{"idle programs", threePrograms, func(*scrapedCluster) {}, "Healthy", ""},
	{"one busy node", oneVoter, sending(anyWrite), "Healthy", ""},
	{"all requests are mistakes", oneVoter, sending("{}"), "Healthy", ""},
	{"the service rejects writes", oneVoter, sending(`{"type":"write","code":13}`), "Healthy", ""},
	{"the service rejects reads", oneVoter, sending(`{"type":"read","code":11}`), "Healthy", ""},
	{"a program rejects all", threePrograms, sending(`{"type":"error","code":13}`), "Healthy", ""},
	{"a program's error has no code", threePrograms, sending(`{"type":"error"}`), "Healthy", ""},
	{"a rolling restart", threeVoters, rollingRestart, "Healthy", ""},
	{"a rolling restart of programs", threePrograms, rollingRestart, "Healthy", ""},
	{"new nodes wait to be added", oneVoter, func(s *scrapedCluster) {
		s.request = anyWrite
		s.launch(launch{name: "n2", peers: []string{"n1", "n2"}})
		s.launch(launch{name: "n3", peers: []string{"n1", "n3"}})
	}, "Healthy", ""},
	{"members change, and the removed ones keep running", threeVoters, func(s *scrapedCluster) {
		s.launch(launch{name: "n4", join: []string{addressOf("n1")}})
		s.scrape(2)
		s.awaitMembers("n4", "n1 n2 n3 n4")
		for name := range strings.FieldsSeq(s.nodes) {
			s.succeed("n4", `{"type":"remove","node":"`+name+`"}`)
			s.scrape(1)
		}
		s.nodes = "n4"
	}, "Healthy", ""},
}

func TestAlerts(t *testing.T) {
	if _, err := exec.LookPath("promtool"); err != nil && os.Getenv("CI") != "true" {
		t.Skip(err)
	}
	short.Skip(t, "runs many clusters, and promtool")
	t.Parallel()
	var mu sync.Mutex
	recordings := map[string]recording{}
	t.Run("cases", func(t *testing.T) { // which returns when its parallel tests have ended
		for _, c := range append(outages, routines...) {
			t.Run(c.name, func(t *testing.T) {
				scrapes := scrapeCluster(t, c.deployment, func(s *scrapedCluster) {
					c.happen(s)
					s.persist()
					if _, text := s.status(); !strings.Contains(text, c.status) {
						s.Errorf("status lacks %q:\n%s", c.status, text)
					}
				})
				mu.Lock()
				defer mu.Unlock()
				recordings[c.name] = recording{scrapes, c.alerts}
			})
		}
	})
	for _, seconds := range []int{15, 30, 45, 60} {
		checkAlerts(t, recordings, seconds)
	}
}

// A service's error reaches the client and the metrics as such, also through a witness and in the
// reply to a retry.
func TestServiceErrorsAreAnswers(t *testing.T) {
	scrapeCluster(t, deployment{nodes: "n1 n2"}, func(s *scrapedCluster) {
		s.add("add_witness", "n3")
		s.awaitHealth()
		sent := 0
		for _, typ := range []string{"read", "write"} {
			for _, code := range []int{0, 10, 11, 13, 14, 1000} {
				sent++
				request := fmt.Sprintf(`{"type":%q,"code":%d,"msg_id":%d}`, typ, code, sent)
				for name, reply := range s.fetchAll(":4000?client=a", request) {
					if !strings.Contains(reply, "the service says no") {
						s.Errorf("%s at %s: got %s", request, name, reply)
					}
				}
			}
		}
		if s.processes["n1"].endpoint.TakeUnserved() {
			s.Error("the next scrape would make a read")
		}
		want := fmt.Sprintf("\nmaelraft_service_errors_total %d\n", sent)
		for name, page := range s.fetchAll(":9100/metrics", "") {
			if !strings.Contains(page, want) {
				s.Errorf("the metrics of %s lack %q", name, want)
			}
		}
	})
}
