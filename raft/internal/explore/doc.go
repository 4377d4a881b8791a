// Package explore is a bounded model checker for small clusters of real nodes. It checks every
// reachable state against the safety properties of the Raft paper. Package sim samples long runs,
// whereas this package enumerates short ones.
//
// The search is breadth-first (explore.go), so a violation comes with a shortest path to it. A
// state (world.go) consists of the nodes, the messages in flight, and a history of leaders,
// committed entries and client replies (check.go). A step delivers any message, fires any node's
// election timer, submits a write or read, crashes or wipes a node, or advances time. A leader may
// also send heartbeats, or receive a transfer or membership change. Equal states are visited once;
// clone.go copies and fingerprints them.
//
// Most tests start from a scripted prefix, such as Figure 8 of the paper. `make explore STATES=N`
// sets the limit per search.
//
// # Simplifications
//
// Apart from the first two simplifications, every explored run is one that a real cluster can have,
// so a violation is a bug in the nodes. The simplifications and the bounds may hide violations.
//
//   - Pre-votes are always granted. The real vote may still be refused.
//   - Clocks advance only in tick steps, and messages take no time. No timer fires on its own, so
//     appends are not retransmitted. An election timer may fire at any moment, and a voter has
//     forgotten its leader when a vote request of a later term arrives, as after a long silence.
//     Lease promises are still kept.
//   - A batch is written, synced, sent and applied in the step that produced it. A crash therefore
//     loses only volatile state.
//   - The network is a set: delivery is in any order, equal messages are merged, and a message that
//     is never delivered counts as lost. No message is delivered twice.
//   - A message with a lower term than its receiver's is dropped, because the reply would carry
//     only the term. Refused votes and NotMember messages are dropped too, and the outcomes of
//     admin requests are ignored. The messages of a recovery count in any term.
//   - Logs are too short for snapshots.
//   - Membership changes involve only the initial members, because catching up a new node takes
//     more messages than a search can follow.
//   - A state with more than Bounds.InFlight messages is not expanded.
package explore
