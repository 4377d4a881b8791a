package httpapi

import (
	"container/list"
	"context"
	"fmt"
	"net"
	"net/http"
	"runtime"
	"sync"

	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/limits"
)

const (
	// minConnections is the lowest limit with which a node starts.
	minConnections = 16
	// reservedFiles are left for the node's data, its certificates and DNS. Each node of the cluster
	// needs filesPerPeer more: its links, those of the services, and their replacements.
	reservedFiles, filesPerPeer = 64, 8
)

// ConnectionLimit returns how many connections clients may have, given the process's limit of open
// files and the size of the cluster.
func ConnectionLimit(files, nodes int) (int, error) {
	reserved := reservedFiles + filesPerPeer*nodes
	if files < reserved+minConnections {
		return 0, fmt.Errorf("this process may open %d files, and a node of a cluster of %d needs "+
			"at least %d: run ulimit -n %d first",
			files, nodes, reserved+minConnections, reserved+backend.MaxConnections)
	}
	return min(files-reserved, backend.MaxConnections), nil
}

// MonitoringLimit returns how many connections --metrics-addr may have. Unless the process has
// files to spare, they come out of reservedFiles.
func MonitoringLimit() int {
	const generous = 256
	if sockets.MaxOpenFiles() < 2*backend.MaxConnections {
		return minConnections
	}
	return generous
}

// LimitConnections makes a server enforce a limit in the same way as a Server, so that idle
// connections never delay a new one. Its handlers call MarkBusy.
func LimitConnections(s *http.Server, limit int, counter *limits.Counter) {
	newConnections(limit, counter).attach(s)
}

// markBusyKey is the context key of the function behind MarkBusy.
type markBusyKey struct{}

// MarkBusy records that a request has arrived completely. Until its response has been written, its
// connection is not closed in favor of an idle one.
func MarkBusy(r *http.Request) {
	if markBusy, ok := r.Context().Value(markBusyKey{}).(func()); ok {
		markBusy()
	}
}

// connections enforces the limit by closing the connection that has been idle for the longest. A
// new client, and above all a peer, therefore always gets in. A connection that waits for a reply
// stays, unless more than half of all do.
//
// A request may be in flight on a connection that looks idle. So when there are too many active
// clients, the server closes connections with a response (nearlyFull), which loses no request.
type connections struct {
	limit   int
	counter *limits.Counter

	mu         sync.Mutex
	idle, busy list.List // of net.Conn, the least recently used first
	elements   map[net.Conn]*list.Element
}

func newConnections(limit int, counter *limits.Counter) *connections {
	return &connections{limit: limit, counter: counter, elements: map[net.Conn]*list.Element{}}
}

// attach makes a server report the state of its connections, close them in stages, and count
// those that it closes for a limit.
func (c *connections) attach(s *http.Server) {
	s.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		return context.WithValue(ctx, markBusyKey{}, func() { c.setState(conn, http.StateActive) })
	}
	s.ConnState = func(conn net.Conn, state http.ConnState) {
		if state == http.StateActive { // not busy yet: the request may never arrive completely
			state = http.StateNew
		}
		c.setState(conn, state)
	}
	sockets.CloseInStages(s)
	countClosures(s, c.counter)
}

// setState records the use of a connection. Only http.StateActive counts as busy.
func (c *connections) setState(conn net.Conn, state http.ConnState) {
	if state == http.StateClosed { // not for StateNew: a single goroutine accepts all connections
		runtime.Gosched() // see shareCapacity
	}
	if victim := c.update(conn, state); victim != nil {
		sockets.Abort(victim) // before the next connection is accepted
		c.counter.Add(limits.Connections, "connection closed: there are too many", "max", c.limit)
	}
}

// update returns the connection to close, if there is one too many.
func (c *connections) update(conn net.Conn, state http.ConnState) (victim net.Conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.remove(conn)
	switch state {
	case http.StateClosed, http.StateHijacked:
	case http.StateActive:
		c.elements[conn] = c.busy.PushBack(conn)
	default:
		c.elements[conn] = c.idle.PushBack(conn)
	}
	if len(c.elements) <= c.limit {
		return nil
	}
	candidates := &c.idle
	if c.idle.Len() <= c.limit/2 { // otherwise a new client would have no time to send its request
		candidates = &c.busy
	}
	victim = candidates.Front().Value.(net.Conn)
	c.remove(victim)
	return victim
}

// nearlyFull reports whether more than five sixths of the connections are in use. The rest are for
// new clients. Keeping more free would make more clients reconnect for each request, which halves a
// node's throughput.
func (c *connections) nearlyFull() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.elements) > c.limit*5/6
}

func (c *connections) remove(conn net.Conn) {
	if element := c.elements[conn]; element != nil {
		c.idle.Remove(element) // does nothing if it is in the other list
		c.busy.Remove(element)
		delete(c.elements, conn)
	}
}
