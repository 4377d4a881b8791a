// Package kv is the state machine for Maelstrom's lin-kv workload: a map from JSON values to JSON
// values, with read, write, compare-and-set and delete. It depends on neither Raft nor Maelstrom,
// and imports only the standard library.
//
// Read it in this order:
//
//	value.go      Value: a JSON text, and equality of values
//	command.go    Command and Result
//	store.go      Store: the commands and the limit on its size
//	snapshot.go   writing and reading its state as a stream
//	table.go      the copy-on-write tree that makes snapshots cheap
//	leaf.go       how that tree packs keys and values
//
// Two values are equal if they mean the same, however they are spelled: {"a":1,"b":"\u0041"} and
// {"b":"A","a":1} are the same key. Numbers are compared exactly, never as floating point:
// 1152921504606846977 differs from 1152921504606846976, and 1.50 equals 15e-1. But 1 is not 1.0,
// because a client that wrote an integer expects to read an integer. A read returns a value as it
// was written, without white space. The exception is a spelling that exceeds the canonical form by
// more than a quarter plus 64 bytes, which is replaced by the canonical form.
//
// The store is deterministic: its state depends only on the commands and their order, not on map
// iteration, clocks or the process. Hash, Digest and equality use only canonical forms, so replicas
// agree even if a transport re-encodes the JSON with another member order or other escapes.
package kv
