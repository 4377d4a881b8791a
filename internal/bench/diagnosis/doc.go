// Package diagnosis finds the causes of a test's findings in its history and its messages. The
// checkers only say what is wrong, and guess no cause.
//
// The evidence of a finding is the messages of its own operations: operations.go chooses the
// requests, handling.go finds their calls, and transcripts.go writes them.
//
// A rule adds what these do not show. It gives advice only for a cause that accounts for the
// finding's own operation, and that nothing in the run contradicts. A match elsewhere in the run is
// not enough, and a list of possible causes is not advice.
//
// rules.go lists the rules. Those for causes that can explain other findings come first, and the
// finding of the first rule that gives advice, or that finds a stuck node, becomes the first
// finding of the test.
//
// Add a rule only if the messages do not lead to its cause. Write a function in the file of its
// workload, list it in rules.go, and test it with a run that has its cause and with one that has
// the same finding from another cause. Such runs are the mistakes in the advice_*_test.go files of
// package systemtest. There each piece of advice needs a mended node, which follows it to the
// letter and loses the finding.
package diagnosis
