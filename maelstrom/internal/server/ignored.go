package server

import (
	"log/slog"
	"maps"
	"slices"
	"strings"

	"maelraft/maelstrom/internal/backend"
)

// This file warns of flags that have no effect.

// defaultPort is the default of --port.
const defaultPort = 4000

// warnOfIgnoredFlags warns of the flags that do not apply to one node of several machines.
func (o Options) warnOfIgnoredFlags(log *slog.Logger) {
	if o.Port != 0 && o.Port != defaultPort {
		log.Warn("--port has no effect with --id: the port comes from --listen or --peers")
	}
}

// warnOfOtherPeers warns if a node with data is given nodes in --peers that are not its members.
func (m *member) warnOfOtherPeers() {
	members := m.mesh.Members()
	isMember := func(name string) bool {
		_, found := backend.FindMember(members, name)
		return found
	}
	others := slices.DeleteFunc(slices.Sorted(maps.Keys(m.peers)), isMember)
	if len(m.own.Founders) > 0 && len(members) > 0 && len(others) > 0 {
		m.log.Warn("--peers does not change the members of a node that has data: "+
			"use --join and 'maelraft member' for that", "not_members", strings.Join(others, ","))
	}
}
