// Package series runs several tests and grades them. A [Job] selects a sequence, a campaign, a
// Gossip Glomers challenge or the Raft course, and returns [Grades]. [Runner.Teach] runs a lesson.
// A series shapes its tests only through their flags and [options.Additions].
//
// To add a challenge, add an entry to the table in challenges.go. The stages of the Raft course
// are in package course.
package series
