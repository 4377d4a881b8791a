// Package explain tests the explanations that need real processes: those of output that is not
// flushed, of crashes and of stack traces. It also tests the binary on a pseudo-terminal of 80x24,
// under its own name and through a link named maelstrom. All other advice is tested in virtual
// time, by internal/bench/systemtest.
//
// The runs need Linux, Python and the flag -bin. `make explain` starts them, and
//
//	make explain ROWS=crash
//
// only some. The output has the last screen of each run.
package explain
