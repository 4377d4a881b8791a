package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"time"

	"maelraft/scripts/rig"
)

// node is one process of maelraft serve.
type node struct {
	id, address, peers string
	program            string
	rig                *rig.Rig
	process            *rig.Process
}

// newCluster returns nodes on unused loopback addresses. They are not running yet.
func newCluster(r *rig.Rig, size int) (nodes []*node, err error) {
	var peers []string
	for i := range size {
		n := &node{id: fmt.Sprintf("n%d", i+1), address: r.Address(), program: *bin, rig: r}
		nodes, peers = append(nodes, n), append(peers, n.id+"="+n.address)
	}
	for _, n := range nodes {
		n.peers = strings.Join(peers, ",")
	}
	return nodes, os.MkdirAll(r.Dir, 0o700)
}

func (n *node) start() (err error) {
	serve := exec.Command(n.program,
		"serve", "--id", n.id, "--peers", n.peers, "--data-dir", n.rig.Dir)
	n.process, err = n.rig.Start(n.id, serve)
	return err
}

// peak returns the most resident memory that the running process has had, in bytes.
func (n *node) peak() int64 {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.process.PID()))
	_, rest, _ := strings.Cut(string(text), "VmHWM:")
	var kib int64
	if _, err := fmt.Sscan(rest, &kib); err != nil {
		fmt.Fprintf(os.Stderr, "memory: the peak of %s is unknown: %v\n", n.id, err)
	}
	return kib << 10
}

var client = &http.Client{Timeout: 10 * time.Second}

// ask sends a request, and unmarshals a successful reply.
func (n *node) ask(request string, reply any) error {
	response, err := client.Post("http://"+n.address, "application/json", strings.NewReader(request))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", request, response.Status)
	}
	return json.NewDecoder(response.Body).Decode(reply)
}

type status struct {
	Role                 string
	Term, Last, Snapshot uint64
	Comparison           struct {
		Index   uint64
		Verdict string
	}
}

func (n *node) status() (s status, err error) {
	err = n.ask(`{"type":"status"}`, &s)
	return s, err
}

// poll calls try until it succeeds, the process exits or the time limit has passed.
func (n *node) poll(try func() error) error {
	deadline := time.After(*limit)
	for err := try(); err != nil; err = try() {
		select {
		case <-time.After(10 * time.Millisecond):
			continue
		case <-deadline:
		case <-n.process.Done():
		}
		return fmt.Errorf("%s: %w\n%s", n.id, err, n.process.Output())
	}
	return nil
}

func (n *node) waitFor(what string, done func(status) bool) error {
	return n.poll(func() error {
		s, err := n.status()
		if err == nil && !done(s) {
			err = fmt.Errorf("still waiting for %s", what)
		}
		return err
	})
}

// startWithKeys starts a node whose directory has all keys, and returns when it serves them.
func (n *node) startWithKeys() error {
	if err := n.start(); err != nil {
		return err
	}
	return n.waitForKeys()
}

// waitForKeys returns when the node has served a read of the first, a middle and the last key.
func (n *node) waitForKeys() error {
	return n.poll(func() error {
		for _, i := range []int{0, *keys / 2, *keys - 1} {
			var reply struct{ Value json.RawMessage }
			if err := n.ask(`{"type":"read","key":`+key(i)+`}`, &reply); err != nil {
				return err
			}
			if string(reply.Value) != value(i) {
				return fmt.Errorf("key %s has the value %s", key(i), reply.Value)
			}
		}
		return nil
	})
}
