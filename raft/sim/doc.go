// Package sim is a deterministic simulator. It runs a cluster of real nodes in one goroutine, in
// virtual time, and injects faults drawn from a seed.
//
// A [Cluster] owns the nodes, their disks and clocks, and the network. Time jumps from event to
// event, so a minute of cluster time takes milliseconds, and a seed always produces the same run.
// After every event the simulator checks the safety properties of the paper's Figure 3, and others
// such as durability on a quorum and read freshness. The first [Violation] ends the run.
//
// A [Swarm] is the fault configuration that a seed selects. A run has two phases. In phase one
// ([Cluster.Weather]) faults are injected and only safety is required. In phase two
// ([Cluster.Calm]) a random quorum is healed, while the other nodes may stay broken. The quorum
// must then serve every request and hold every acknowledged write. [Shrink] minimizes a failing
// configuration, and Cluster.Trace logs the events. README.md explains how to replay a seed.
//
// [Cluster.Slow] gives a node long delays, thin links or a slow disk. TestFaultyMinority uses that,
// and damage to files, to check that a faulty minority costs no more than a dead one.
//
// Suggested reading order:
//
//   - cluster.go, callbacks.go: the API for tests
//   - events.go, network.go, partitions.go, disk.go, clock.go, busy.go: the environment
//   - slow.go, links.go: slow nodes, and links with a limited bandwidth
//   - invariants.go, rules.go, receivers.go, members.go: checks of states and their changes
//   - claims.go, claims_*.go: checks that each message is true when it is sent
//   - storms.go: the limit on the messages in flight
//   - swarm.go, nemesis.go, overlaps.go, mixed.go: fault injection
//   - stalls.go, maintenance.go, rejoins.go: the OperationalFaults
//   - incarnations.go: reused names, returning disks and addresses, with their checks
//   - trace.go: violations and the event log
//   - workload_test.go, swarm_test.go: the clients, and the runner for many seeds
//   - rest_test.go: the checks that a cluster comes to rest
//   - files_test.go: the same over package wal on a simulated file system
//   - minority_test.go, damage_test.go: a slow or damaged minority beside a dead one
//
// The package imports raft, core, driver and oracle. The state machine is a parameter.
package sim
