package server

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/mesh"
	"maelraft/maelstrom/transport"
)

// A node that has data does not join. --join then says to which cluster the data should belong.

const (
	// joinCheckTimeout limits the request to one address, and is the pause between two rounds.
	joinCheckTimeout = 2 * time.Second
	// maxStatus limits the response to GET /status, in bytes.
	maxStatus = 1 << 20
)

// kinship is what an address of --join has turned out to be.
type kinship int

const (
	unknownCluster kinship = iota
	ownCluster
	otherCluster
	thisNode // under another address, such as that of a load balancer
)

// checkJoin stops the node if --join names another cluster than its own. A sole voter would
// acknowledge writes at once, so it asks before it returns, and then until it has an answer. Any
// other node asks once, in the background. The result waits for that to end.
func (m *member) checkJoin(ctx context.Context) (wait func()) {
	j := m.joining
	if j == nil || j.applies || len(j.through) == 0 {
		return func() {}
	}
	var background sync.WaitGroup
	switch {
	case !m.isSoleVoter():
		background.Go(func() { m.judgeJoin(ctx) })
	case m.judgeJoin(ctx):
	case m.mesh.IsRestored() || m.mesh.HasHadPeers():
		// Its --join is meant for its own cluster, in which no other node may be left to answer.
		background.Go(func() { m.awaitJoinAnswer(ctx) })
	case ctx.Err() == nil:
		m.holdDown(fmt.Errorf("it has the data of a cluster of one node, and no address of "+
			"--join %s has confirmed that it belongs to that cluster. To join another cluster, "+
			"start %s with an empty directory. To serve this data, leave out --join",
			strings.Join(j.flag, ","), m.name))
		m.awaitJoinAnswer(ctx)
		m.whyDown.Store(nil)
	}
	return background.Wait
}

// isSoleVoter reports whether the node can commit a write without any other.
func (m *member) isSoleVoter() bool {
	isLearner := func(member backend.Member) bool { return !member.Votes() }
	voters := slices.DeleteFunc(m.mesh.Members(), isLearner)
	return len(voters) == 1 && voters[0].Name == m.name
}

// awaitJoinAnswer repeats judgeJoin until it is conclusive, the node has a conflict or another
// voter, or the context ends.
func (m *member) awaitJoinAnswer(ctx context.Context) {
	for ctx.Err() == nil && m.mesh.Conflict() == nil {
		sockets.Sleep(ctx, joinCheckTimeout)
		if !m.isSoleVoter() || m.judgeJoin(ctx) {
			return
		}
	}
}

// judgeJoin asks the addresses of --join, and reports whether their answers were conclusive.
func (m *member) judgeJoin(ctx context.Context) bool {
	j := m.joining
	answers := make([]kinship, len(j.through))
	var requests sync.WaitGroup
	for i, address := range j.through {
		// A node of another cluster at the address of a member is in the wrong, not this one.
		isAt := func(member backend.Member) bool { return member.Address == address }
		if slices.ContainsFunc(m.mesh.Members(), isAt) {
			answers[i] = ownCluster
			continue
		}
		requests.Go(func() { answers[i] = m.kinshipOf(ctx, address) })
	}
	requests.Wait()
	other := slices.Index(answers, otherCluster)
	if other < 0 {
		// The node's own answer says nothing about the other addresses.
		return slices.Contains(answers, ownCluster) || !slices.Contains(answers, unknownCluster)
	}
	// One address may by now belong to another cluster, and must not stop a member of this one.
	mayBeStale := slices.Contains(answers, unknownCluster) && !m.mesh.IsOnlyMember()
	if mayBeStale || slices.Contains(answers, ownCluster) {
		m.log.Warn("--join names a node of another cluster", "address", j.through[other])
		return true
	}
	_ = m.mesh.Stop(mesh.Conflict{Join: j.flag, Reason: fmt.Sprintf("%s has the data of another "+
		"cluster than that of --join %s. To join that cluster, start %[1]s with an empty "+
		"directory. To keep this one, correct --join or leave it out",
		m.name, strings.Join(j.flag, ","))})
	return true
}

// kinshipOf asks an address to which cluster it belongs.
func (m *member) kinshipOf(ctx context.Context, address string) kinship {
	s, err := m.statusAt(ctx, address)
	isShared := func(identity string) bool { return slices.Contains(s.Identities, identity) }
	switch {
	case err != nil:
		return unknownCluster
	case s.Process == m.mesh.Process() && m.isSoleVoter():
		return thisNode
	case !s.Up:
		return unknownCluster
	case s.Fork != m.mesh.Fork() && (s.Waiting != "" || m.mesh.Waiting() != ""):
		return unknownCluster // the fork of an unfinished move is not final
	case s.Cluster != m.cluster || s.Fork != m.mesh.Fork():
		return otherCluster
	case slices.ContainsFunc(m.mesh.Identities(), isShared):
		return ownCluster
	case m.incarnation != "" && len(m.mesh.Identities()) == 1: // it has not met its peers yet
		return unknownCluster
	}
	return otherCluster
}

// statusAt returns the response to GET /status at an address.
func (m *member) statusAt(ctx context.Context, address string) (s transport.Status, err error) {
	ctx, cancel := context.WithTimeout(ctx, joinCheckTimeout)
	defer cancel()
	dial := m.credentials.Dial(m.dial)
	response, err := sockets.Request(ctx, dial, http.MethodGet, address, "/status", nil)
	if err != nil {
		return s, err
	}
	defer response.Body.Close()
	err = json.NewDecoder(io.LimitReader(response.Body, maxStatus)).Decode(&s)
	return s, err
}
