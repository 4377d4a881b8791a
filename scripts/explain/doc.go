// Package explain tests that the bench explains common mistakes, and does so on one screen.
//
// Each node in testdata makes one mistake, which its docstring names. Each row of the tables
// runs a node in a pseudo-terminal of 80x24, and says what the first finding must name and which
// advice the node already follows. Nodes that cause the same anomaly for different reasons keep the
// bench from giving a fixed hint for an anomaly.
//
// Advice is tested by following it. A row that names a rule runs again with the node's argument
// --follow-advice. The node then applies that advice and nothing else, and must lose the finding.
//
// The runs need Linux, Python and the flag -bin. `make explain` starts them, and
//
//	make explain ROWS=counter
//
// only some. The output has the last screen of each run.
package explain
