package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os/exec"
	"strings"
)

// measurement yields the figures of one or more rows.
type measurement struct {
	name string
	run  func() (figures, error)
}

// figures holds the pairs of each row, by its name.
type figures map[string][]pair

// pair is one round of maelraft and of the peer: their figures, and their CPU times per operation.
type pair struct{ Ours, Peer, OurCPU, PeerCPU float64 }

var (
	served = tool("maelraft serve and etcd", "scripts/measure/etcd", "-duration 8s")
	core   = tool("the core and etcd/raft", "scripts/measure/peers",
		"-only core -bursts 1 -commits 200000")
	memory = &measurement{"memory", measureMemory}
)

func api(clients int) *measurement {
	return tool(fmt.Sprintf("the library and hashicorp/raft (clients: %d)", clients),
		"scripts/measure/peers", fmt.Sprint("-only api -duration 1s -clients ", clients))
}

// tool is a measurement by a command of scripts/ that prints figures with -json.
func tool(name, dir, options string) *measurement {
	return &measurement{name, func() (all figures, _ error) {
		args := []string{"run", "-C", dir, ".", "-json", "-rounds", fmt.Sprint(*pairs)}
		text, err := output("go", append(args, strings.Fields(options)...)...)
		if err == nil {
			err = json.Unmarshal(text, &all)
		}
		return all, err
	}}
}

func measureMemory() (figures, error) {
	text, err := output("go", "run", "./scripts/measure/memory", "-keys", "1000000", "-bin", *bin)
	if err != nil {
		return nil, err
	}
	var peak pair
	_, rest, _ := strings.Cut(string(text), "peak memory: ")
	if _, err := fmt.Sscanf(rest, "%f MiB", &peak.Ours); err != nil {
		return nil, fmt.Errorf("scripts/measure/memory printed no peak: %q", text)
	}
	return figures{"memory": {peak}}, nil
}

// output runs a program and returns its stdout. An error includes its stderr.
func output(program string, args ...string) ([]byte, error) {
	var stderr bytes.Buffer
	command := exec.Command(program, args...)
	command.Stderr = &stderr
	text, err := command.Output()
	if err != nil {
		err = fmt.Errorf("%v: %w\n%s", command, err, bytes.TrimSpace(stderr.Bytes()))
	}
	return text, err
}
