// Package maelstrom runs a replicated service as a Maelstrom node or as a durable cluster.
//
// [Main] is a whole program for a service.Service of your own. [RunNode] and [RunServer] are the
// same without the command line. [ServeUntil], [RunBuiltinServer] and [Options.Run] run one of
// the built-in services, by default lin-kv.
//
// This package has only options and wiring. docs/develop/architecture.md follows a request through
// the packages below it, and docs/cluster/reference/protocol.md describes the requests and their
// limits.
//
// The tests of whole nodes and clusters are in internal/systemtest. Those under random faults in
// virtual time are here (swarm_test.go).
package maelstrom
