// Package run runs one test in real time. [Test] takes its description, starts the nodes or
// contacts a running cluster, drives the clients and the nemesis, and collects the evidence. It
// then has package judge decide, stores the run, and prints the result.
package run
