package compat_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"maelraft/scripts/compat"
	"maelraft/scripts/rig"
)

// servedFixture is an archive with what serve, backup and restore of a release have written, and a
// manifest, which is a list of servedCluster.
const servedFixture = "served.zip"

// servedCluster says how a release ran a cluster, and what the cluster answered at the end.
type servedCluster struct {
	Name      string // also its --data-dir
	Service   string
	Addresses map[string]string
	Joined    map[string]string // the --join of the nodes that have no --peers
	Backups   []string          // files with the cluster's last state
	Answers   []servedAnswer    // to requests that change nothing
	Members   any               // from member list --json

	nodes rig.Cluster // made by configure
}

type servedAnswer struct {
	Request rig.Request
	Reply   map[string]any
}

// site runs clusters with one program.
type site struct {
	rig.Test
	program string
}

func (c servedCluster) first() string { return c.nodes[0].Address }

// configure makes the nodes of a cluster, with the flags that they had under the release.
func (s site) configure(c *servedCluster) {
	flags := []string{"--workload", c.Service, "--snapshot-entries", snapshotEntries}
	config := rig.Config{Program: s.program, DataDir: c.Name, NodeFlags: flags}
	var founders rig.Cluster
	for _, name := range slices.Sorted(maps.Keys(c.Addresses)) {
		n := s.Rig.NewNode(config, name, c.Addresses[name])
		if via := c.Joined[name]; via != "" {
			n.Flags = n.JoinFlags(via)
		} else {
			founders = append(founders, n)
		}
		c.nodes = append(c.nodes, n)
	}
	founders.SetPeers()
}

// newCluster returns a cluster at new addresses, which does not run yet.
func (s site) newCluster(dataDir, service string, names ...string) servedCluster {
	c := servedCluster{Name: dataDir, Service: service, Addresses: map[string]string{}}
	for _, name := range names {
		c.Addresses[name] = s.Rig.Address()
	}
	s.configure(&c)
	return c
}

// start starts some nodes of a cluster, and waits until the whole cluster is healthy.
func (s site) start(c servedCluster, nodes ...*rig.Node) {
	s.Helper()
	s.Must(rig.Cluster(nodes).Start())
	for _, n := range c.nodes { // a request costs far less than a run of status
		s.Must(s.Rig.Client.WaitVoters(n.Address, c.nodes.Names()...))
	}
	s.Must(s.Rig.Retry(append([]string{s.program, "status"}, c.nodes.Addresses()...)...))
}

// restore restores a backup of a cluster to new nodes, and returns their cluster.
func (s site) restore(from servedCluster, file, dataDir string, names ...string) servedCluster {
	s.Helper()
	c := s.newCluster(dataDir, from.Service, names...)
	c.Answers = from.Answers
	s.Must(c.nodes.Restore(file))
	return c
}

// send sends a request. One with a number comes from a named client, which has a session.
func (s site) send(address string, request rig.Request) rig.Reply {
	if request["msg_id"] != nil {
		address += "/?client=alice"
	}
	return s.Rig.Client.Retry(address, request)
}

// members returns the members, once the leader has recorded their addresses.
func (s site) members(c servedCluster) any {
	s.Helper()
	var list struct{ Members any }
	s.Must(rig.Until(func() error {
		out, err := s.Rig.Command(s.program, "member", "list", "--json", c.first()).Output()
		if !strings.Contains(string(out), c.first()) {
			return errors.Join(fmt.Errorf("no address in %s", out), err)
		}
		return errors.Join(err, json.Unmarshal(out, &list))
	}))
	return list.Members
}

// check starts a cluster, and checks that it is healthy and that each node gives the release's
// answers.
func (s site) check(c servedCluster) {
	s.Helper()
	s.start(c, c.nodes...)
	defer c.nodes.Kill() // after SIGTERM, the last leader would wait for a successor
	for name, address := range c.Addresses {
		for _, a := range c.Answers {
			if got := s.send(address, a.Request); !reflect.DeepEqual(got.Fields, a.Reply) {
				s.Fatalf("%s answers %v with %+v, want %v", name, a.Request, got, a.Reply)
			}
		}
	}
	if c.Members == nil {
		return
	}
	if got := s.members(c); !reflect.DeepEqual(got, c.Members) {
		s.Errorf("the members are %v, want %v", got, c.Members)
	}
}

// forEachServed runs a test on a fresh copy of each recorded cluster of each release.
func forEachServed(t *testing.T, test func(site, compat.Release, servedCluster)) {
	if *upgradeTo == "" {
		t.Skip("make compat runs this test")
	}
	releases, err := compat.Releases()
	if err != nil {
		t.Fatal(err)
	}
	for _, release := range releases {
		if release.Backup == 0 {
			continue
		}
		var clusters []servedCluster
		files := openFixture(t, release, servedFixture, &clusters)
		if len(clusters) == 0 {
			t.Fatalf("the fixture of %s has no clusters", release)
		}
		for _, c := range clusters {
			t.Run(release.String()+"/"+c.Name, func(t *testing.T) {
				t.Parallel()
				s := site{rig.NewTest(t), *upgradeTo}
				s.configure(&c)
				s.Must(os.CopyFS(s.Rig.Dir, files))
				test(s, release, c)
			})
		}
	}
}

// TestServedDirectoriesOpen starts each cluster twice with its old flags and addresses: to migrate,
// and to read what the migration has written.
func TestServedDirectoriesOpen(t *testing.T) {
	forEachServed(t, func(s site, _ compat.Release, c servedCluster) {
		host, _, _ := net.SplitHostPort(c.first())
		if s.Rig.Host() == "127.0.0.1" {
			compat.SkipOutsideCI(s, "this system lacks the loopback address %s", host)
		}
		s.check(c)
		s.check(c)
	})
}

// TestServedDirectoriesMove gives all nodes new addresses through --peers. The addresses are
// stored in the same way for every service.
func TestServedDirectoriesMove(t *testing.T) {
	forEachServed(t, func(s site, _ compat.Release, c servedCluster) {
		if c.Service != "lin-kv" {
			return
		}
		moved := s.newCluster(c.Name, c.Service, c.nodes.Names()...)
		moved.Answers = c.Answers
		s.check(moved)
	})
}

func TestServedBackupsRestore(t *testing.T) {
	forEachServed(t, func(s site, release compat.Release, c servedCluster) {
		names := []string{"m1", "m2"}[:min(2, len(c.nodes))]
		for _, file := range c.Backups {
			text, err := os.ReadFile(filepath.Join(s.Rig.Dir, file))
			s.Must(err)
			want := fmt.Sprintf("maelraft backup %d\n", release.Backup)
			if !strings.HasPrefix(string(text), want) {
				s.Errorf("%s does not start with %q", file, want)
			}
			s.check(s.restore(c, file, file+".restored", names...))
		}
	})
}
