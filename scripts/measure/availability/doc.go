// Package availability measures which requests maelraft and our comparison node on etcd/raft serve
// under faults, and how fast. results/node.md has the method and the figures.
//
// Both nodes run as functions, with the test bench's network, clients, nemesis and checker, in the
// virtual time of testing/synctest. Only a test can use that package, so TestMeasure is the
// command:
//
//	make results-availability                            # rewrites the page
//	make results-availability ROWS='500 ms' RANGE=1-8    # only prints
//
// A missed target is a result. The command fails only if a test fails, or a history of maelraft is
// not valid.
package availability
