package main

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// node is one process of maelraft serve.
type node struct {
	id, address, peers, dir string
	process                 *exec.Cmd
	exited                  chan struct{}
}

// newCluster returns nodes on unused loopback ports. They are not running yet.
func newCluster(dir string, size int) (nodes []*node, err error) {
	var peers []string
	for i := range size {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer l.Close() // hold each port until all are chosen, so that they differ
		n := &node{id: fmt.Sprintf("n%d", i+1), address: l.Addr().String(), dir: dir}
		nodes, peers = append(nodes, n), append(peers, n.id+"="+n.address)
	}
	for _, n := range nodes {
		n.peers = strings.Join(peers, ",")
	}
	return nodes, os.MkdirAll(dir, 0o700)
}

func (n *node) logPath() string { return filepath.Join(n.dir, n.id+".log") }

func (n *node) start() error {
	log, err := os.Create(n.logPath())
	if err != nil {
		return err
	}
	defer log.Close()
	process := exec.Command(*bin, "serve", "--id", n.id, "--peers", n.peers, "--data-dir", n.dir)
	process.Stderr = log
	if err := process.Start(); err != nil {
		return err
	}
	exited := make(chan struct{})
	n.process, n.exited = process, exited
	go func() {
		_ = process.Wait() // poll reports an unexpected exit
		close(exited)
	}()
	return nil
}

func (n *node) kill() {
	if n.process != nil {
		_ = n.process.Process.Kill() // it may have exited
		<-n.exited
	}
}

// peak returns the most resident memory that the running process has had, in bytes.
func (n *node) peak() int64 {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.process.Process.Pid))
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
		case <-n.exited:
		}
		log, _ := os.ReadFile(n.logPath())
		return fmt.Errorf("%s: %w\n%s", n.id, err, log)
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
