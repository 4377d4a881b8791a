// Package bench tests a node written in any language, as `maelstrom test` does but without a JVM.
// It starts several copies of a program, exchanges Maelstrom's JSON lines with them over stdin and
// stdout, routes their messages with latency and faults, issues client operations, and checks the
// history. The manual is in docs/bench/testing.md and docs/bench/checking.md.
//
// This package has the commands. docs/develop/architecture.md describes the folders below it,
// follows a test through them, and says where to add a flag, a fault, a finding or a workload.
//
// All random choices derive from the seed through independent streams. The k-th operation, the
// k-th delay of a link and the fault schedule depend only on the seed. The interleaving also
// depends on the nodes, because they determine which client is free. So do the timing and the
// content of membership changes, which are drawn from the current configuration.
package bench
