package maelstrom

import (
	"maelraft/internal/base/cli"
	"maelraft/maelstrom/internal/node/builtin"
)

// FlagGroups arranges the help of the node. Package cli calls it.
func (Options) FlagGroups() []cli.FlagGroup {
	return []cli.FlagGroup{
		{Title: "Usual flags", Flags: []string{"workload", "data-dir", "log-level"}},
		{Title: "Cluster", Flags: []string{"cluster-name", "initial-voters", "metrics-addr"}},
		{Title: "Timing", Flags: []string{
			"election-timeout", "min-election-timeout", "max-election-timeout", "heartbeat",
			"client-timeout", "seed",
		}},
		{Title: "Replication", Flags: []string{
			"reads", "early-commit", "thrifty", "copies", "snapshot-entries",
		}},
		{Title: "Repair", Flags: []string{"skip-entries"}},
	}
}

// Completions lists the values that a shell offers for the node's flags. Package cli calls it.
func (Options) Completions() map[string][]string {
	return map[string][]string{
		"workload":  builtin.Names(),
		"reads":     {"readindex", "lease"},
		"log-level": {"debug", "info", "warn", "error"},
	}
}

// FlagGroups arranges the help of serve. Package cli calls it.
func (ServeCommand) FlagGroups() []cli.FlagGroup {
	return []cli.FlagGroup{
		{Title: "A cluster on this machine", Flags: []string{"local", "host", "port"}},
		{Title: "One node of a cluster", Flags: []string{
			"id", "peers", "join", "listen", "advertise",
		}},
		{Title: "Data", Flags: []string{"data-dir", "cluster-name"}},
		{Title: "Security", Flags: []string{"tls", "insecure"}},
		{Title: "The node's process", Flags: []string{
			"bin", "data-flag", "restart", "exit-on-failure",
		}},
		{Title: "Clients and monitoring", Flags: []string{
			"client-timeout", "metrics-addr", "faults",
		}},
	}
}
