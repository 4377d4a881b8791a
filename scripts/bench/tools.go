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

// figures holds medians by the name of their row.
type figures map[string]pair

type pair struct{ Ours, Peer float64 }

var (
	served = tool("maelraft serve and etcd", "scripts/etcd", "-rounds 3 -duration 1.5s")
	core   = tool("the core and etcd/raft", "scripts/peers", "-only core -bursts 1")
	memory = &measurement{"memory", measureMemory}
)

func api(clients int) *measurement {
	return tool(fmt.Sprintf("the library and hashicorp/raft (clients: %d)", clients), "scripts/peers",
		fmt.Sprint("-only api -rounds 5 -duration 300ms -clients ", clients))
}

// tool is a measurement by a command of scripts/ that prints figures with -json.
func tool(name, dir, options string) *measurement {
	return &measurement{name, func() (all figures, _ error) {
		args := append([]string{"run", "-C", dir, ".", "-json"}, strings.Fields(options)...)
		text, err := output("go", args...)
		if err == nil {
			err = json.Unmarshal(text, &all)
		}
		return all, err
	}}
}

func measureMemory() (figures, error) {
	text, err := output("go", "run", "./scripts/memory", "-keys", "1000000", "-bin", *bin)
	if err != nil {
		return nil, err
	}
	var peak pair
	_, rest, _ := strings.Cut(string(text), "peak memory: ")
	if _, err := fmt.Sscanf(rest, "%f MiB", &peak.Ours); err != nil {
		return nil, fmt.Errorf("scripts/memory printed no peak: %q", text)
	}
	return figures{"memory": peak}, nil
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
