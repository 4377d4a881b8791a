// Package inprocess lets a test run the bench under testing/synctest, on
// nodes that are functions.
//
// The tests of maelraft's own node use it, and are in this directory. If the bench's other tests
// imported that node, go test would repeat them all after each change to Raft.
package inprocess

import (
	"context"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/judge"
)

// Machine replaces the bench's access to the machine. Only Nodes is required.
type Machine struct {
	Nodes     process.Launcher
	Saturated bool                       // the CPUs have no idle time
	Strain    func() func() clock.Strain // measures each phase of a test
	Sleep     clock.Sleeper              // of the nemesis; it may stall
	// Starting gets the directory of each test, and a function that ends the test with an error.
	Starting func(dir string, fail func(error))
	// Ended gets the evidence of each test before it is judged.
	Ended func(*judge.Evidence)
}

type key struct{}

// With returns a context in which the bench runs on a machine.
func With(ctx context.Context, m Machine) context.Context {
	return context.WithValue(ctx, key{}, m)
}

// From returns what With has set, or the zero Machine.
func From(ctx context.Context) Machine {
	m, _ := ctx.Value(key{}).(Machine)
	return m
}
