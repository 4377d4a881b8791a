package server

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/base/datadir"
	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testcluster/memdir"
	"maelraft/maelstrom/internal/backend"
	"maelraft/raft"
	"maelraft/raft/driver"
)

const writePrecious = `{"type":"write","key":"precious","value":7}`

func (c *raftCluster) must(err error) {
	c.Helper()
	must(c.T, err)
}

// writeWithoutN3 has n1 and n2 acknowledge a write that n3 lacks, and stops all three.
func (c *raftCluster) writeWithoutN3() map[string]*raftDisk {
	for _, name := range threeNodes {
		c.awaitMembers(name, "n1 n2 n3")
	}
	c.end("n3")
	c.succeed("n1", writePrecious)
	return c.endAll()
}

// downgrade leaves a directory as release 3 has written it.
func (c *raftCluster) downgrade(dir string) {
	c.must(os.Remove(filepath.Join(dir, "lineage.json")))
	c.dropMembers(dir, "identity.json", "checksum", "started", "files")
	c.dropMembers(dir, "join.json", "checksum")
}

// dropMembers rewrites a JSON file, if it exists, without some of its members.
func (c *raftCluster) dropMembers(dir, name string, dropped ...string) {
	var members map[string]any
	if state, err := datadir.Read(dir, name, &members); err != nil || state == datadir.Missing {
		c.must(err)
		return
	}
	for _, member := range dropped {
		delete(members, member)
	}
	text, _ := json.Marshal(members)
	c.must(datadir.ReplaceFile(dir, name, text))
}

// survival is a directory of n2 that has lost some of its files.
type survival struct {
	hasJoined, isOfRelease bool
	kept, lost             []string
}

// survivals returns every subset of the files of each kind of directory.
func survivals() (all []survival) {
	for _, kind := range []survival{
		{}, {hasJoined: true}, {isOfRelease: true}, {hasJoined: true, isOfRelease: true},
	} {
		files := []string{"identity.json", "log"}
		if kind.hasJoined {
			files = append(files, "join.json")
		}
		if !kind.isOfRelease {
			files = append(files, "lineage.json")
		}
		for subset := range 1 << len(files) {
			s := kind
			for i, name := range files {
				if subset&(1<<i) != 0 {
					s.kept = append(s.kept, name)
				} else {
					s.lost = append(s.lost, name)
				}
			}
			all = append(all, s)
		}
	}
	return all
}

// isSlow reports whether a short run skips the subset. It keeps the most dangerous ones, in which
// n2 has its identity and has lost its log.
func (s survival) isSlow() bool {
	return slices.Contains(s.lost, "identity.json") || slices.Contains(s.kept, "log")
}

// prepare returns the stopped nodes of writeWithoutN3, after n2 has lost its files.
func (s survival) prepare(c *raftCluster) map[string]*raftDisk {
	if s.hasJoined {
		c.end("n2")
		c.succeed("n1", `{"type":"remove","node":"n2"}`)
		c.awaitLog(c.join("n2", "n1"), "joined as a voter")
	}
	disks := c.writeWithoutN3()
	dir := disks["n2"].dir
	for _, disk := range disks {
		if s.isOfRelease {
			c.downgrade(disk.dir)
		}
	}
	for _, name := range s.lost {
		if name == "log" {
			disks["n2"] = &raftDisk{dir: dir}
		} else {
			c.must(os.Remove(filepath.Join(dir, name)))
		}
	}
	return disks
}

// refusal returns the error with which n2 must refuse to start, or "" if its files do not show that
// it has lost any. Its peers then refuse it.
func (s survival) refusal() string {
	isKept := func(name string) bool { return slices.Contains(s.kept, name) }
	switch {
	case !isKept("identity.json") && (isKept("lineage.json") || isKept("join.json")):
		return "identity.json is missing"
	case !isKept("identity.json"):
		return ""
	case !s.isOfRelease && !isKept("lineage.json"):
		return "lineage.json is missing"
	case !s.isOfRelease && slices.Contains(s.lost, "join.json"):
		return "join.json is missing"
	case !isKept("log"):
		return "has no readable log"
	}
	return ""
}

// n2 has acknowledged a write that n3 lacks, and starts before n1, with --join and with --peers. It
// makes a majority with n3 only if it has all of its files.
func TestSurvivingFiles(t *testing.T) {
	for _, s := range survivals() {
		name := fmt.Sprintf("joined=%v,release=%v,%s", s.hasJoined, s.isOfRelease, s.kept)
		t.Run(name, func(t *testing.T) {
			if s.isSlow() {
				short.Skip(t, "starts a cluster for each subset of the files")
			}
			inRecordedCluster(t, func(c *raftCluster) {
				disks := s.prepare(c)
				c.start(launch{name: "n3", disk: disks["n3"]})
				for _, l := range []launch{{join: []string{"n3:4000"}}, {peers: threeNodes}} {
					l.name, l.disk = "n2", disks["n2"]
					s.check(c, c.start(l))
					c.end("n2")
				}
				c.expectValue(c.start(launch{name: "n1", disk: disks["n1"]}), "precious", "7")
			})
		})
	}
}

func (s survival) check(c *raftCluster, n2 *raftProcess) {
	switch refusal := s.refusal(); {
	case len(s.lost) == 0:
		c.expectValue(n2, "precious", "7")
		for _, name := range s.kept {
			if state, err := datadir.Read(n2.disk.dir, name, new(any)); state == datadir.Unchecked {
				c.Errorf("%s has not got a checksum: %v", name, err)
			}
		}
	case refusal != "":
		c.expectExit(n2, refusal)
	default:
		time.Sleep(3 * time.Second) // of virtual time, for several elections
		if !c.call("n3", `{"type":"barrier"}`).IsError() {
			c.Errorf("n3 serves with a node that has lost %v", s.lost)
		}
	}
}

// An initial voter that is interrupted in its first start goes on with the same command.
func TestInterruptedFirstStart(t *testing.T) {
	// The directory at the temporary name fails every write of the identity, as a full disk does.
	block := func(dir string) error {
		return os.Mkdir(filepath.Join(dir, "identity.json.new"), 0o700)
	}
	for name, interrupt := range map[string]func(c *raftCluster, l launch){
		"before the lineage": func(c *raftCluster, l launch) {
			c.start(l)
			c.must(os.Remove(filepath.Join(c.end(l.name).dir, "lineage.json")))
		},
		"while it waits for its peers": func(c *raftCluster, l launch) {
			c.awaitLog(c.start(l), "a new cluster starts when")
		},
		"before the log": func(c *raftCluster, l launch) {
			l.change = func(cfg *config) { cfg.own.Start = failToStart }
			c.start(launch{name: "n2", peers: l.peers})
			c.expectExit(c.start(l), "no space left")
		},
		"before it has stored that it has a log": func(c *raftCluster, l launch) {
			l.disk = &raftDisk{dir: memdir.New(c)}
			l.change = func(cfg *config) {
				start := cfg.own.Start
				cfg.own.Start = func(cluster backend.Cluster) (backend.Backend, error) {
					if err := block(l.disk.dir); err != nil {
						return nil, err
					}
					return start(cluster)
				}
			}
			c.start(launch{name: "n2", peers: l.peers})
			p := c.start(l)
			c.expectExit(p, "cannot store that it has started")
			c.must(os.Remove(filepath.Join(p.disk.dir, "identity.json.new")))
		},
	} {
		t.Run(name, func(t *testing.T) {
			inRaftCluster(t, "n9", nil, func(c *raftCluster) { // whose n9 is only a bystander
				l := launch{name: "n1", peers: []string{"n1", "n2"}}
				interrupt(c, l)
				l.disk = c.end("n1")
				if c.processes["n2"] == nil {
					c.start(launch{name: "n2", peers: l.peers})
				}
				c.start(l)
				c.succeed("n1", writePrecious)
			})
		})
	}
}

// n2 loses its entries unnoticed, and elects a leader with n3. n1 has the last copy of a
// write. It stops, and stays stopped, so that no later snapshot replaces that copy.
func TestLostEntriesAreAConflict(t *testing.T) {
	inRecordedCluster(t, func(c *raftCluster) {
		disks := c.writeWithoutN3()
		forgotten, _ := disks["n2"].log.Load()
		disks["n2"].log = driver.MemoryStorage{}
		c.must(disks["n2"].log.Write(raft.Update{HardState: &forgotten.HardState}))
		c.start(launch{name: "n2", disk: disks["n2"]})
		c.start(launch{name: "n3", disk: disks["n3"]})
		c.succeed("n3", `{"type":"barrier"}`)

		n1 := launch{name: "n1", disk: disks["n1"]}
		c.expectExit(c.start(n1), "backup --offline --allow-removed")
		c.expectExit(c.start(n1), "records a conflict: the cluster has lost acknowledged writes")
		after, _ := n1.disk.log.Load()
		isPrecious := func(e raft.Entry) bool {
			return strings.Contains(string(e.Command), "precious")
		}
		if !slices.ContainsFunc(after.Entries, isPrecious) {
			c.Errorf("n1 has given up the write: %+v", after.Entries)
		}
	})
}

// A copy of n3 takes long to load its log, and then refuses it. The original is still a member.
func TestRefusedCopyLeavesTheOriginal(t *testing.T) {
	for name, address := range map[string]string{"same address": "", "new address": "new:4000"} {
		t.Run(name, func(t *testing.T) {
			inRecordedCluster(t, func(c *raftCluster) {
				c.awaitMembers("n3", "n1 n2 n3")
				original := c.end("n3")
				damaged := c.copyOf(original)
				refuse := func(backend.Cluster) (backend.Backend, error) {
					time.Sleep(3 * time.Second) // of virtual time, in which the peers dial
					return nil, errors.New("the log is damaged")
				}
				c.expectExit(c.start(launch{
					name: "n3", address: address, peers: threeNodes, disk: damaged,
					change: func(cfg *config) { cfg.own.Start = refuse },
				}), "the log is damaged")

				c.expectValue(c.start(launch{name: "n3", disk: original}), "first", "1")
			})
		})
	}
}

// The record of an earlier release lacks a checksum too, but identity.json does not list it.
func TestRecordWithoutItsChecksum(t *testing.T) {
	inRecordedCluster(t, func(c *raftCluster) {
		disk := survival{hasJoined: true}.prepare(c)["n2"]
		c.dropMembers(disk.dir, "join.json", "checksum")
		n2 := c.start(launch{name: "n2", disk: disk, peers: threeNodes})
		c.expectExit(n2, "join.json is damaged: it lacks its checksum")
	})
}
