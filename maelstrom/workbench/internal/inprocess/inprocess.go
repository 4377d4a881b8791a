// Package inprocess lets a test outside package workbench run the bench under testing/synctest, on
// nodes that are functions.
//
// The tests of maelraft's own node use it, and are in this directory. If the tests of workbench
// imported that node, go test would repeat them all after each change to Raft.
package inprocess

import (
	"context"

	"maelraft/maelstrom/workbench/process"
)

type key struct{}

// WithNodes returns a context in which workbench.Run starts these nodes instead of a program.
func WithNodes(ctx context.Context, nodes process.Launcher) context.Context {
	return context.WithValue(ctx, key{}, nodes)
}

// Nodes returns what WithNodes has set, or nil.
func Nodes(ctx context.Context) process.Launcher {
	nodes, _ := ctx.Value(key{}).(process.Launcher)
	return nodes
}
