// Package health judges a running cluster for the command status.
//
// survey.go finds the members from some addresses, report.go and state.go judge them, and table.go
// prints the result. Only remote.go and compare.go send requests.
package health

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"maelraft/maelstrom/internal/backend"
)

// maxObservations ends a survey of nodes that keep naming new addresses.
const maxObservations = 512

// Observation is the response from one address.
type Observation struct {
	Address string
	Err     string // why there is no response; the fields below Refused are then empty
	Refused bool   // Err is a refused connection

	Cluster, Name, Version string
	Up                     bool              // the node takes messages
	IsProgram              bool              // of --bin, which has no Status
	Status                 *backend.Status   // nil if the node has not reported it
	NotReady               string            // why /readyz fails
	Hears                  map[string]bool   // for each peer, whether its messages arrive
	LinkErrors             map[string]string // for each peer, why connecting to it fails, or ""

	Addresses  map[string]string // of the peers, by name
	Identities []string          // the random identities of the node and its peers
	// Waiting says why a node has not found its cluster yet, or has not finished its move.
	Waiting string
	// DownError says why the node does not run although its process does.
	DownError string

	ServicesError string            // why the services of a program are unavailable
	Fork          string            // tells a cluster from its copies
	Process       string            // tells the process from others of its name
	PeerProcesses map[string]string // the Process of each peer that is connected

	ReloadError string // why the node keeps its old certificates
	// RestartError says why its certificate files may keep the node from returning after a
	// restart, or is empty.
	RestartError string
}

// id returns the node's ID in Raft.
func (o *Observation) id() string {
	if o.Status == nil {
		return o.Name
	}
	return cmp.Or(o.Status.ID, o.Name)
}

func (o *Observation) leads() bool { return o.Status != nil && o.Status.Role == "leader" }

func (o *Observation) hasLeader() bool { return o.Status != nil && o.Status.HasLeader }

func (o *Observation) failsRestart() bool { return o.RestartError != "" }

// diskHangs is false for nil, which stands for a node that has not responded.
func (o *Observation) diskHangs() bool {
	if o == nil || o.Status == nil || o.Status.Disk == nil {
		return false
	}
	return o.Status.Disk.Trouble == backend.DiskHung
}

func (o *Observation) members() []backend.Member {
	if o.Status == nil || o.Status.Configuration == nil {
		return nil
	}
	return o.Status.Configuration.AllMembers()
}

// knowsIdentities is false for a program, and for a node that may not have met its peers.
func (o *Observation) knowsIdentities() bool { return o.Up && len(o.Identities) > 0 }

// isRelated reports whether two nodes belong, or once belonged, to one cluster. Many clusters have
// the default name, but only the nodes of one cluster know each other's identities.
func (o *Observation) isRelated(other *Observation) bool {
	if o.Cluster != other.Cluster || o.IsProgram != other.IsProgram {
		return false
	}
	if !o.knowsIdentities() || !other.knowsIdentities() {
		return true
	}
	if o.Fork != other.Fork {
		return false
	}
	isShared := func(identity string) bool { return slices.Contains(other.Identities, identity) }
	return slices.ContainsFunc(o.Identities, isShared)
}

// differ reports whether two values of Process are known, and are not the same.
func differ(process, other string) bool { return process != "" && other != "" && process != other }

// survey is what is known of a cluster so far.
type survey struct {
	all   []*Observation // those of the given addresses first
	given int

	// update derives these:
	related   []*Observation // the nodes of the cluster, former members included
	reference *Observation   // the node whose membership counts; nil if no node responds
	members   []backend.Member
}

// Survey judges the cluster of the first given node that runs. It calls observe, concurrently, for
// the addresses of the other members. If observe is nil, it judges by the given nodes alone.
func Survey(given []*Observation, observe func(address string) *Observation) Report {
	s := &survey{all: slices.Clone(given), given: len(given)}
	for s.update(); observe != nil && len(s.all) < maxObservations; s.update() {
		addresses := s.nextAddresses()
		if len(addresses) == 0 {
			break
		}
		found := make([]*Observation, min(len(addresses), maxObservations))
		var requests sync.WaitGroup
		for i := range found {
			requests.Go(func() { found[i] = observe(addresses[i]) })
		}
		requests.Wait()
		s.all = append(s.all, found...)
	}
	return s.report()
}

// update finds the nodes of the cluster, and takes the membership from the one with the most
// up-to-date log. A removed or lagging node thus only leads the way to the others.
func (s *survey) update() {
	s.related, s.reference, s.members = nil, s.first(), nil
	if s.reference == nil {
		return
	}
	s.related = relatives(s.reference, s.all)
	for _, o := range s.related {
		if o.isAhead(s.reference) {
			s.reference = o
		}
	}
	if s.members = s.reference.members(); s.members != nil {
		return
	}
	// Programs, and the nodes of a cluster that has not started, have only their --peers.
	names := append(slices.Collect(maps.Keys(s.reference.Hears)), s.reference.Name)
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		s.members = append(s.members, backend.Member{Name: name, ID: name, Role: roleUnknown})
	}
}

// first returns a node of the cluster to judge: that of the first node that runs, or else responds.
// It prefers a node that can tell its cluster from others of that name.
func (s *survey) first() *Observation {
	running := find(s.all, func(o *Observation) bool { return o.Up })
	if running == nil {
		return find(s.all, func(o *Observation) bool { return o.Err == "" })
	}
	canTell := func(o *Observation) bool { return o.knowsIdentities() && o.isRelated(running) }
	return cmp.Or(find(s.all, canTell), running)
}

// relatives returns a node, and all that are related to it directly or through others.
func relatives(first *Observation, all []*Observation) []*Observation {
	related := []*Observation{first}
	for i := 0; i < len(related); i++ {
		known := related[i]
		if i > 0 && !known.knowsIdentities() {
			continue // it would vouch for any cluster of its name
		}
		for _, o := range all {
			if o.Err == "" && !slices.Contains(related, o) && known.isRelated(o) {
				related = append(related, o)
			}
		}
	}
	return related
}

// isAhead reports whether the node's log is more up to date than another's (§5.4.1).
func (o *Observation) isAhead(other *Observation) bool {
	if o.members() == nil || other.members() == nil {
		return o.members() != nil
	}
	a, b := o.Status, other.Status
	order := cmp.Or(cmp.Compare(a.LastTerm, b.LastTerm), cmp.Compare(a.Last, b.Last))
	return order > 0 || (order == 0 && o.leads())
}

// nextAddresses returns the new addresses at which a missing member may be. Without a leader, the
// membership may be out of date, so it also returns those of all other peers.
func (s *survey) nextAddresses() (addresses []string) {
	for _, m := range s.members {
		if s.isMissing(m) {
			addresses = append(addresses, s.addressesOf(m)...)
		}
	}
	if s.leader() == "" {
		for _, o := range s.related {
			addresses = slices.AppendSeq(addresses, maps.Values(o.Addresses))
		}
	}
	slices.Sort(addresses)
	return slices.DeleteFunc(slices.Compact(addresses), func(address string) bool {
		return address == "" || s.at(address) != nil
	})
}

// addressesOf returns where a member may be, the most likely address first.
func (s *survey) addressesOf(m backend.Member) []string {
	addresses := []string{m.Address, s.reference.Addresses[m.Name]}
	for _, o := range s.related {
		addresses = append(addresses, o.Addresses[m.Name])
	}
	return slices.DeleteFunc(addresses, func(address string) bool { return address == "" })
}

// observationOf returns the response of a member, or nil.
func (s *survey) observationOf(m backend.Member) *Observation {
	if o := find(s.related, func(o *Observation) bool { return o.id() == m.ID }); o != nil {
		return o
	}
	// A node without a status does not tell its incarnation.
	return find(s.related, func(o *Observation) bool { return o.Status == nil && o.Name == m.Name })
}

// isMissing reports whether a member should have responded, and has not.
func (s *survey) isMissing(m backend.Member) bool {
	return s.observationOf(m) == nil && !m.IsReserved()
}

// reachesMembers reports whether some member has responded at the address by which the cluster
// knows it. Otherwise the command may run outside the cluster's network, behind a tunnel.
func (s *survey) reachesMembers() bool {
	return slices.ContainsFunc(s.members, func(m backend.Member) bool {
		o := s.observationOf(m)
		return o != nil && slices.Contains(s.addressesOf(m), o.Address)
	})
}

// leader returns the name of the leader of the highest term that has one, or "".
func (s *survey) leader() (name string) {
	var term uint64
	for _, o := range s.related {
		if !o.hasLeader() {
			continue
		}
		if name != "" && o.Status.Term <= term {
			continue
		}
		name, term = o.Status.Leader, o.Status.Term
		if o.leads() {
			name = o.Name
		}
	}
	return name
}

func (s *survey) at(address string) *Observation {
	return find(s.all, func(o *Observation) bool { return o.Address == address })
}

func find(all []*Observation, matches func(*Observation) bool) *Observation {
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return all[i]
	}
	return nil
}
