// Package operator has the commands with which an operator looks after a cluster and its data. Each
// has a file of its name. Those for a running cluster reach it through package transport.
package operator
