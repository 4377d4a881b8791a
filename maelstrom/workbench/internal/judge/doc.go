// Package judge decides the verdicts of a test, and gives their causes. It has no access to the
// nodes. It has three entry points:
//
//   - [Evidence.Judge] takes what a run has observed.
//   - [Stored.Causes] takes a history from a file, with what its directory records.
//   - [Played] takes a schedule that has been played in virtual time.
//
// Each cause of a verdict becomes a finding. docs/architecture.md says where to add one.
package judge
