// Package series runs several tests and grades them: a sequence, a campaign, a Gossip Glomers
// challenge, the Raft course, or the attempts at a lesson. A [Job] says which, and returns
// [Grades]. A series shapes its tests only through their flags and [options.Additions].
//
// To add a challenge, add an entry to the table in challenges.go. The stages of the Raft course
// are in package course.
package series
