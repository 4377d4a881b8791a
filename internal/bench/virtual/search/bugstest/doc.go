// Package bugstest checks that the search finds and shrinks each bug of the Raft in Python. These
// tests have their own package because go test gives each package ten minutes. On two cores, they
// and the other tests of the search together need nearly that long.
package bugstest
