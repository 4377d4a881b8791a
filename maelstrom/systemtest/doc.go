// Package systemtest tests whole nodes and clusters from outside, as a client, a peer or an
// operator sees them. It has only tests.
package systemtest
