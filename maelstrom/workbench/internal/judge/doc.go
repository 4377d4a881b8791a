// Package judge decides the verdicts of a test, and gives their causes. It has no access to the
// nodes. A test has two verdicts, Maelstrom's official one and the strict one, and each is the
// worst of its causes.
//
// Start with the table in rules.go, whose rules turn the [Evidence] into causes. decide.go then
// excuses, merges and sorts the causes. [Evidence.Judge] takes a live test through both steps, and
// [Stored.Causes] a history from a file. Two kinds of run need only a few of the rules:
//
//   - [Evidence.GiveUp] takes a test that an error leaves without a verdict, and so unknown.
//   - [Played] takes a schedule that has been played in virtual time.
package judge
