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

// build builds both servers from source.
func build(dir string) error {
	for _, args := range [][]string{
		{"-C", "../../..", "-o", filepath.Join(dir, "maelraft"), "."},
		{"-o", filepath.Join(dir, "etcd"), "go.etcd.io/etcd/server/v3"},
	} {
		command := exec.Command("go", append([]string{"build"}, args...)...)
		command.Stderr = os.Stderr
		if err := command.Run(); err != nil {
			return fmt.Errorf("go build %v: %w", args, err)
		}
	}
	return nil
}

// system describes how to run maelraft or etcd.
type system struct {
	name string
	args func(dir, name string, clients, peers []string, i int) []string
	// isLeader queries a node's status.
	isLeader func(address string) bool
}

var maelraft = system{
	name: "maelraft",
	args: func(dir, name string, clients, _ []string, _ int) []string {
		return []string{
			"serve", "--id", name, "--data-dir", dir, "--peers", list(clients, ""),
			"--client-timeout", fmt.Sprint(requestTimeout.Milliseconds()), "--",
			"--election-timeout", fmt.Sprint(election), "--heartbeat", fmt.Sprint(election / 10),
		}
	},
	isLeader: func(address string) bool {
		var status struct{ Role string }
		err := post(context.Background(), http.DefaultClient, address, "/", `{"type":"status"}`, &status)
		return err == nil && status.Role == "leader"
	},
}

var etcd = system{
	name: "etcd",
	args: func(dir, name string, clients, peers []string, i int) []string {
		client, peer := "http://"+clients[i], "http://"+peers[i]
		return []string{
			"--name", name, "--data-dir", filepath.Join(dir, name), "--log-level", "error",
			"--listen-client-urls", client, "--advertise-client-urls", client,
			"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
			"--initial-cluster", list(peers, "http://"),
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

// list formats addresses as the peer list of both systems.
func list(addresses []string, prefix string) string {
	var all []string
	for i, a := range addresses {
		all = append(all, fmt.Sprintf("n%d=%s%s", i+1, prefix, a))
	}
	return strings.Join(all, ",")
}

// cluster is the running processes of one system.
type cluster struct {
	system
	rig            *rig.Rig
	clients, peers []string // addresses
	processes      [size]*rig.Process
}

func (s system) start(dir string) (*cluster, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	c := &cluster{system: s, rig: rig.New(dir)}
	for range size {
		c.clients, c.peers = append(c.clients, c.rig.Address()), append(c.peers, c.rig.Address())
	}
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
func (c *cluster) run(i int) (err error) {
	name, dir := fmt.Sprintf("n%d", i+1), c.rig.Dir
	program := filepath.Join(dir, "..", "..", c.name)
	server := exec.Command(program, c.args(dir, name, c.clients, c.peers, i)...)
	c.processes[i], err = c.rig.Start(name, server)
	return err
}

// leader waits until a node reports that it is the leader, and returns its index.
func (c *cluster) leader() (i int, err error) {
	err = rig.Until(func() error {
		if i = slices.IndexFunc(c.clients, c.isLeader); i < 0 {
			return errors.New(c.name + " has no leader")
		}
		return nil
	})
	return i, err
}

// cpuTime returns the total CPU time of all nodes since they started.
func (c *cluster) cpuTime() (all time.Duration, err error) {
	for _, p := range c.processes {
		own, _, err := usage.CPU(p.PID())
		if err != nil {
			return 0, err
		}
		all += own
	}
	return all, nil
}
