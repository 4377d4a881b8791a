package join

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/naming"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/httpapi"
)

// statusClusterRefuses is the status of a refusal that every member would give. Any other status
// says something only about the address that has been asked.
const statusClusterRefuses = http.StatusConflict

// refusal is a reason that no retry will change. After any other error, the new node tries again.
type refusal struct {
	status int
	reason string
}

func (r refusal) Error() string { return r.reason }

func refuse(status int, format string, args ...any) error {
	return refusal{status, fmt.Sprintf(format, args...)}
}

// ServeHTTP serves POST /join. The body of an error is its reason, in plain text.
func (n *Node) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	request, err := n.readRequest(w, r)
	var members []backend.Member
	if err == nil {
		members, err = n.admit(r.Context(), request)
	}
	if err != nil {
		refused := refusal{status: http.StatusServiceUnavailable}
		errors.As(err, &refused)
		http.Error(w, err.Error(), refused.status)
		return
	}
	for i, m := range members {
		members[i].Address = cmp.Or(m.Address, n.Peers[m.Name])
	}
	w.Header().Set("Content-Type", "application/json")
	admission := Admission{InitialVoters: n.InitialVoters, Members: members, Fork: n.Fork}
	_ = json.NewEncoder(w).Encode(admission)
}

// readRequest returns a well-formed request for this cluster, from the node that it names.
func (n *Node) readRequest(w http.ResponseWriter, r *http.Request) (request Request, err error) {
	err = httpapi.DecodeBody(json.NewDecoder(http.MaxBytesReader(w, r.Body, maxBody)), &request)
	if err = cmp.Or(err, request.validate()); err != nil {
		return request, refuse(http.StatusBadRequest, "the request is malformed: %v", err)
	}
	if err := sockets.CheckCaller(r.TLS, request.Name); err != nil {
		return request, refuse(http.StatusForbidden, "joining needs a node certificate: %v", err)
	}
	if request.Cluster != n.Self.Cluster {
		return request, refuse(http.StatusForbidden,
			"this is cluster %q, not %q%s", n.Self.Cluster, request.Cluster,
			serviceRemedy(n.Self.Cluster, request.Cluster))
	}
	if r.TLS != nil {
		request.tlsFlag = " --tls DIR"
	}
	return request, nil
}

// serviceRemedy returns the end of the refusal of a node whose service is not the cluster's.
func serviceRemedy(cluster, requested string) string {
	service := naming.ServiceOf(cluster)
	if service == naming.ServiceOf(requested) {
		return ""
	}
	return ": for a built-in service, serve needs the arguments -- --workload " +
		cmp.Or(service, "lin-kv")
}

func (r Request) validate() error {
	if err := naming.CheckNode(r.Name); err != nil {
		return err
	}
	if err := backend.CheckAddress(r.Address); err != nil {
		return err
	}
	if r.Returning && r.Incarnation == "" {
		return nil // an initial voter
	}
	if !isIncarnation(r.Incarnation) {
		return fmt.Errorf("%.80q is not an incarnation", r.Incarnation)
	}
	return nil
}

// admit adds the node as a learner, unless it is a member, and returns the members.
func (n *Node) admit(ctx context.Context, r Request) ([]backend.Member, error) {
	members, err := n.currentMembers(ctx)
	if err != nil {
		return nil, err
	}
	holder, isTaken := backend.FindMember(members, r.Name)
	isMember := holder.ID == r.id()
	belongsToOther := isTaken && !isMember && !holder.IsReserved()
	switch {
	case isMember && r.Returning:
		return members, nil
	case r.Returning:
		return nil, refuse(http.StatusGone, "this %s is not a member: it has been removed, or was "+
			"never added. To add it, move its data directory away and start it with --join", r.Name)
	case belongsToOther, isMember && holder.Votes():
		// Even with the member's own incarnation, a node without data has forgotten its votes.
		return nil, refuse(statusClusterRefuses, "%s is already a member, and this node does not "+
			"have its data. If that is lost, first run 'maelraft member remove %s %s%s'",
			r.Name, n.Self.Address, r.Name, r.tlsFlag)
	}
	// This also waits until an earlier attempt is committed, and records a changed address.
	reply := n.call(ctx, object{"type": backend.TypeAddLearner, "node": r.id(), "address": r.Address})
	if reply.IsError() {
		return nil, changeError(reply)
	}
	n.Log.Info("admitted a node as a learner", "id", r.id(), "address", r.Address)
	members = slices.DeleteFunc(members, func(m backend.Member) bool { return m.Name == r.Name })
	return append(members, backend.Member{
		Name: r.Name, ID: r.id(), Address: r.Address, Role: backend.RoleLearner,
	}), nil
}

// changeError returns the error for a failed add_learner. If another node has taken the name
// meanwhile, the next attempt finds that out.
func changeError(reply backend.Reply) error {
	if reply.Code == official.MalformedRequest || reply.Code == official.PreconditionFailed {
		return refuse(statusClusterRefuses, "%s", reply.Text)
	}
	return errors.New(reply.Text)
}

func hasAddresses(members []backend.Member) bool {
	return slices.ContainsFunc(members, func(m backend.Member) bool { return m.Address != "" })
}
