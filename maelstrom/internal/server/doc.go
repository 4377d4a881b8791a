// Package server runs Maelstrom nodes as a real cluster: it carries their messages between
// machines over TCP, and serves clients over HTTP. docs/cluster/cluster.md is the operator's
// manual.
//
//	curl ──HTTP──►  server   ◄══ lines, TCP ══►  server   ◄──HTTP── curl
//	                  ▲ │                          ▲ │
//	                  │ ▼                          │ ▼
//	                node n1                      node n2
//
// The server does not interpret what nodes say to each other, and knows nothing of Raft. The
// services of package maelstrom run in its process and are called directly. Any other program that
// runs under Maelstrom runs here unchanged, with JSON lines on its stdin and stdout.
//
// [Serve] runs one node, or a whole cluster on this machine. Package transport is its client.
//
// To read the code, start with member.go. It connects the node with its peers (package mesh) and
// its clients (package httpapi), and lines.go adapts a node that reads and writes lines.
//
// # The harness of the tests
//
// The files harness_*_test.go run clusters in one process, in virtual time. The list names each file
// without that prefix and suffix:
//
//	network  connections in memory, which a test can cut
//	cluster  members on that network, for tests of the server alone; see inCluster
//	stub     an in-process node for those members, with scripted replies
//	raft     members with real Raft nodes, which a test can stop, start and join
//	alerts   scrapes of real nodes, on which promtool evaluates the alert rules
package server
