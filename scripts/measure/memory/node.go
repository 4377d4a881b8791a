package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"maelraft/scripts/rig"
)

// node adds the requests and figures of this measurement to a node of the rig.
type node struct{ *rig.Node }

// newCluster returns the first nodes of n1, n2 and n3. They are not running yet.
func newCluster(r *rig.Rig, program string, size int) rig.Cluster {
	if strings.ContainsRune(program, filepath.Separator) { // or else it is in the PATH
		program, _ = filepath.Abs(program) // an empty one fails to start
	}
	names := []string{"n1", "n2", "n3"}[:size]
	return r.NewCluster(rig.Config{Program: program, DataDir: "data"}, names...)
}

// peak returns the most resident memory that the running process has had, in bytes.
func (n node) peak() int64 {
	bytes, err := n.PeakMemory()
	if err != nil {
		fmt.Fprintf(os.Stderr, "memory: the peak of %s is unknown: %v\n", n.Name, err)
	}
	return bytes
}

var client = &http.Client{Timeout: 10 * time.Second}

// ask sends a request, and unmarshals a successful reply.
func (n node) ask(request string, reply any) error {
	url := "http://" + n.Address
	response, err := client.Post(url, "application/json", strings.NewReader(request))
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

func (n node) status() (s status, err error) {
	err = n.ask(`{"type":"status"}`, &s)
	return s, err
}

// poll calls try until it succeeds, the process exits or the time limit has passed.
func (n node) poll(try func() error) error {
	deadline := time.After(*limit)
	for err := try(); err != nil; err = try() {
		select {
		case <-time.After(10 * time.Millisecond):
			continue
		case <-deadline:
		case <-n.Done():
		}
		return fmt.Errorf("%s: %w\n%s", n.Name, err, n.Output())
	}
	return nil
}

func (n node) waitFor(what string, done func(status) bool) error {
	return n.poll(func() error {
		s, err := n.status()
		if err == nil && !done(s) {
			err = fmt.Errorf("still waiting for %s", what)
		}
		return err
	})
}

// startWithKeys starts a node whose directory has all keys, and returns when it serves them.
func (n node) startWithKeys() error {
	if err := n.Start(); err != nil {
		return err
	}
	return n.waitForKeys()
}

// waitForKeys returns when the node has served a read of the first, a middle and the last key.
func (n node) waitForKeys() error {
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
