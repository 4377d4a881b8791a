// Package judge decides the verdicts of a test, and gives their causes. It has no access to the
// nodes. It takes one of three inputs:
//
//   - [Evidence] is what a run has observed.
//   - [Stored] is a history from a file, with what its directory records.
//   - [Played] takes a schedule that has been played in virtual time.
//
// Each cause of a verdict becomes a finding. To add a finding about a test as a whole, record a
// cause in applyRules, in evidence.go. An anomaly of a history belongs in package checker, a rule
// of Raft in raftcheck, and the advice on a finding in diagnosis.
package judge
