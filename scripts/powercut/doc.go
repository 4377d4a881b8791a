// Package powercut has the tests of nodes and stores under power cuts, and nothing else. They need
// a built binary; see make power-cut.
package powercut
