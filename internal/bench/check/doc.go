// Package check checks a history that is stored in a file, whether by the bench, by Maelstrom or by
// another Jepsen test. [Find] resolves a path, and [Source.Check] reads the history and what its
// directory records, and has package judge decide.
package check
