// Package judge decides the verdicts of a test, and gives their causes. It has no access to the
// nodes, and none to the advice, which follows the decision. A test has two verdicts, Maelstrom's
// official one and the strict one, and each is the worst of its causes.
//
// Start with [Decide], which every command calls once. The [Evidence] says how the run ended, and
// so which table of rules.go applies. Its rules turn the evidence into causes, which Decide then
// excuses, merges and sorts.
package judge
