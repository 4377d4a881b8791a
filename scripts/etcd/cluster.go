package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

const (
	size         = 3                 // nodes per cluster
	clockTick    = time.Second / 100 // the unit of CPU time in /proc
	startTimeout = 20 * time.Second
	election     = 1000 // timeout in ms, etcd's default and ten heartbeat intervals
)

// build builds both servers from source.
func build(dir string) error {
	for _, args := range [][]string{
		{"-C", "../..", "-o", filepath.Join(dir, "maelraft"), "."},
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
	dir            string
	clients, peers []string // addresses
	processes      [size]*exec.Cmd
}

func (s system) start(dir string) (*cluster, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	addresses, err := freeAddresses(2 * size)
	if err != nil {
		return nil, err
	}
	c := &cluster{system: s, dir: dir, clients: addresses[:size], peers: addresses[size:]}
	for i := range size {
		if err := c.run(i); err != nil {
			c.stop()
			return nil, err
		}
	}
	if _, err := c.leader(); err != nil {
		c.stop()
		return nil, err
	}
	return c, nil
}

// freeAddresses returns n unused loopback addresses.
func freeAddresses(n int) (all []string, err error) {
	for range n {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer l.Close() // hold each port until all are chosen, so that they differ
		all = append(all, l.Addr().String())
	}
	return all, nil
}

// run starts or restarts a node.
func (c *cluster) run(i int) error {
	name := fmt.Sprintf("n%d", i+1)
	log, err := os.OpenFile(filepath.Join(c.dir, name+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	p := exec.Command(filepath.Join(c.dir, "..", "..", c.name), c.args(c.dir, name, c.clients, c.peers, i)...)
	p.Stdout, p.Stderr = log, log
	c.processes[i] = p
	return p.Start()
}

func (c *cluster) stop() {
	for i, p := range c.processes {
		if p != nil && p.Process != nil {
			c.kill(i)
		}
	}
}

// kill sends SIGKILL to a node and waits for it to exit.
func (c *cluster) kill(i int) {
	_ = c.processes[i].Process.Kill()
	_ = c.processes[i].Wait()
}

// leader waits until a node reports that it is the leader, and returns its index.
func (c *cluster) leader() (int, error) {
	for start := time.Now(); time.Since(start) < startTimeout; time.Sleep(20 * time.Millisecond) {
		for i := range size {
			if c.isLeader(c.clients[i]) {
				return i, nil
			}
		}
	}
	return 0, errors.New(c.name + " has no leader")
}

// cpuTime returns the total CPU time of all nodes since they started.
func (c *cluster) cpuTime() (all time.Duration, err error) {
	for _, p := range c.processes {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.Process.Pid))
		if err != nil {
			return 0, err
		}
		fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')'):])) // from field 2 on
		for _, f := range fields[12:14] {                                                 // utime and stime
			ticks, err := strconv.Atoi(f)
			if err != nil {
				return 0, err
			}
			all += time.Duration(ticks) * clockTick
		}
	}
	return all, nil
}
