package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"maelraft/scripts/internal/usage"
	"maelraft/scripts/rig"
)

const (
	size         = 3 // nodes per cluster
	startTimeout = 20 * time.Second
	election     = 1000 // timeout in ms, etcd's default and ten heartbeat intervals
)

// root is the directory of maelraft's module.
const root = "../../.."

// build puts both servers into a directory. It builds them from source, unless -bin names ours.
func build(dir string) error {
	err := goCommand("build", "-o", filepath.Join(dir, etcd.name), "go.etcd.io/etcd/server/v3")
	if err != nil {
		return err
	}
	if *bin != "" {
		return os.Symlink(*bin, filepath.Join(dir, maelraft.name))
	}
	return goCommand("build", "-C", root, "-o", filepath.Join(dir, maelraft.name), ".")
}

func goCommand(args ...string) error {
	command := exec.Command("go", args...)
	command.Stderr = os.Stderr
	if err := command.Run(); err != nil {
		return fmt.Errorf("go %v: %w", args, err)
	}
	return nil
}

// system describes how to run maelraft or etcd.
type system struct {
	name string
	// loadEnv and loadFlags tune a node for throughput on shared cores. They cost memory, so a join
	// does not use them.
	loadEnv, loadFlags []string
	// command returns the command line of node i.
	command func(c *cluster, i int) []string
	// isLeader queries a node's status.
	isLeader func(address string) bool
}

var maelraft = system{
	name: "maelraft",
	command: func(c *cluster, i int) []string {
		return c.nodes[i].ServeCommand("--peers", c.nodes.Peers(),
			"--client-timeout", fmt.Sprint(requestTimeout.Milliseconds()))
	},
	isLeader: func(address string) bool {
		var status struct{ Role string }
		err := post(context.Background(), http.DefaultClient, address, "/", `{"type":"status"}`, &status)
		return err == nil && status.Role == "leader"
	},
}

var etcd = system{
	name: "etcd",
	// The log is synced as by default. The flags only postpone the snapshots and the commits of the
	// backend, which etcd recovers from that log.
	loadEnv: []string{"GOGC=400", "GOMAXPROCS=1"},
	loadFlags: []string{
		"--backend-batch-interval", "1s", "--backend-batch-limit", "100000",
		"--snapshot-count", "100000",
	},
	command: func(c *cluster, i int) []string {
		n := c.nodes[i]
		client, peer := "http://"+n.Address, "http://"+c.peers[i].Address
		return []string{
			n.Program, "--name", n.Name, "--data-dir", n.Dir(), "--log-level", "error",
			"--listen-client-urls", client, "--advertise-client-urls", client,
			"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
			"--initial-cluster", strings.ReplaceAll(c.peers.Peers(), "=", "=http://"),
			"--election-timeout", fmt.Sprint(election), "--heartbeat-interval", fmt.Sprint(election / 10),
		}
	},
	isLeader: func(address string) bool {
		var status struct {
			Leader string
			Header struct {
				ID string `json:"member_id"`
			}
		}
		err := post(context.Background(), http.DefaultClient, address, "/v3/maintenance/status", "{}", &status)
		return err == nil && status.Leader != "" && status.Leader == status.Header.ID
	},
}

// cluster is the running processes of one system.
type cluster struct {
	system
	rig   *rig.Rig
	nodes rig.Cluster
	peers rig.Cluster // only for the addresses on which the nodes of etcd reach each other
}

// newCluster returns nodes that do not run yet.
func (s system) newCluster(r *rig.Rig, program string, names ...string) *cluster {
	config := rig.Config{
		Program: program, DataDir: "data",
		NodeFlags: []string{
			"--election-timeout", fmt.Sprint(election), "--heartbeat", fmt.Sprint(election / 10),
		},
	}
	return &cluster{s, r, r.NewCluster(config, names...), r.NewCluster(config, names...)}
}

func (s system) start(dir string) (*cluster, error) {
	c := s.newCluster(rig.New(dir), filepath.Join(dir, "..", "..", s.name), "n1", "n2", "n3")
	for i := range size {
		if err := c.run(i); err != nil {
			c.rig.Close()
			return nil, err
		}
	}
	if _, err := c.leader(); err != nil {
		c.rig.Close()
		return nil, err
	}
	return c, nil
}

// run starts or restarts a node.
func (c *cluster) run(i int) error {
	argv := slices.Concat([]string{"env"}, c.loadEnv, c.command(c, i), c.loadFlags)
	return c.nodes[i].StartCommand(argv)
}

// leader waits until a node reports that it is the leader, and returns its index.
func (c *cluster) leader() (i int, err error) {
	err = rig.Until(func() error {
		if i = slices.IndexFunc(c.nodes.Addresses(), c.isLeader); i < 0 {
			return errors.New(c.name + " has no leader")
		}
		return nil
	})
	return i, err
}

// cpuTime returns the total CPU time of nodes since they started.
func cpuTime(nodes rig.Cluster) (all time.Duration, err error) {
	for _, n := range nodes {
		own, _, err := usage.CPU(n.PID())
		if err != nil {
			return 0, err
		}
		all += own
	}
	return all, nil
}
