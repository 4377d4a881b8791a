package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"maelraft/internal/base/naming"
	"maelraft/internal/base/repeats"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/server/mesh"
)

// lookupInterval is the time between the lookups of a node's own host name, until one succeeds.
const lookupInterval = time.Second

// errNoPeers rejects a node that could only start a cluster of its own by mistake.
var errNoPeers = errors.New("a node without data needs --peers or --join")

// knownNodes returns the nodes of which the command line tells, this one included, and their
// addresses.
func (o Options) knownNodes() (nodes []string, addresses map[string]string, err error) {
	if nodes, addresses, err = o.parsePeers(); err != nil {
		return nil, nil, err
	}
	switch needsPeers := len(nodes) > 0 || o.Bin != ""; {
	case needsPeers && addresses[o.ID] == "":
		return nil, nil, fmt.Errorf("--peers must name all nodes, this one too, and %s is not there",
			o.ID)
	case !needsPeers:
		nodes = []string{o.ID}
	}
	if err := naming.CheckNode(o.ID); err != nil {
		return nil, nil, fmt.Errorf("--id: %w", err)
	}
	addresses[o.ID], err = o.ownAddress(addresses[o.ID])
	return nodes, addresses, err
}

// parsePeers returns the names in --peers, in their order, and their addresses.
func (o Options) parsePeers() (nodes []string, peers map[string]string, err error) {
	peers = map[string]string{}
	for _, peer := range o.Peers {
		name, address, _ := strings.Cut(strings.TrimSpace(peer), "=")
		switch {
		case !sockets.IsAddress(address):
			return nil, nil, fmt.Errorf("--peers: %q is not like n1=10.0.0.1:4000", peer)
		case !naming.Valid(name):
			return nil, nil, fmt.Errorf("--peers: %q is not like n1=10.0.0.1:4000: %w",
				peer, naming.Check(name))
		case peers[name] != "":
			return nil, nil, fmt.Errorf("--peers names %s twice", name)
		case slices.Contains(slices.Collect(maps.Values(peers)), address):
			return nil, nil, fmt.Errorf("--peers gives %s to two nodes", address)
		}
		if err := naming.CheckNode(name); err != nil {
			return nil, nil, fmt.Errorf("--peers: %w", err)
		}
		nodes, peers[name] = append(nodes, name), address
	}
	return nodes, peers, nil
}

// ownAddress returns the address by which the other nodes reach this one. If the command line has
// none, that is the address of the last start.
func (o Options) ownAddress(inPeers string) (string, error) {
	switch {
	case o.Advertise != "" && !isDialable(o.Advertise):
		return "", fmt.Errorf("--advertise must be a host and a port that other nodes can connect "+
			"to, such as db1:4000, not %q", o.Advertise)
	case o.Advertise != "" || inPeers != "":
		return cmp.Or(o.Advertise, inPeers), nil
	}
	identity, err := mesh.ReadIdentity(o.OwnDir())
	switch {
	case err != nil:
		return "", unusableError{err}
	case isDialable(o.Listen):
		return o.Listen, nil
	case identity.Address != "":
		return identity.Address, nil
	case o.Listen != "":
		return "", fmt.Errorf("other nodes cannot connect to %q: "+
			"say by which address they reach this one, as in --advertise db1:4000", o.Listen)
	}
	return "", fmt.Errorf("%s has no address: it needs --peers, or --listen if it joins a cluster "+
		"or has data", o.ID)
}

// isDialable reports whether an address names one host and one port.
func isDialable(address string) bool {
	host, port, _ := net.SplitHostPort(address)
	isAnyHost := host == "" || net.ParseIP(host).IsUnspecified()
	return sockets.IsAddress(address) && !isAnyHost && port != "" && port != "0"
}

// unresolvedError says that the host name to listen on has no address yet.
type unresolvedError struct{ error }

// listenAddress returns the address to listen on. One that other machines can reach needs --tls or
// --insecure. The result is cached, because a lookup takes seconds if a DNS server is down.
func (o *Options) listenAddress(addresses map[string]string) (*net.TCPAddr, error) {
	if o.listenAt != nil {
		return o.listenAt, nil
	}
	resolve := net.ResolveTCPAddr
	if o.resolver != nil {
		resolve = o.resolver.ResolveTCPAddr
	}
	address := cmp.Or(o.Listen, addresses[o.ID])
	resolved, err := resolve("tcp", address)
	var lookup *net.DNSError
	switch {
	case errors.As(err, &lookup) && lookup.Name == sockets.Host(address):
		return nil, unresolvedError{fmt.Errorf("cannot listen on %s: %w", address, err)}
	case err != nil:
		return nil, fmt.Errorf("cannot listen on %s: %w", address, err)
	case !resolved.IP.IsLoopback() && o.TLS == "" && !o.Insecure:
		return nil, fmt.Errorf("other machines can reach %s: say --tls DIR, or --insecure "+
			"if all of them may read and change everything", address)
	}
	o.listenAt = resolved
	return resolved, nil
}

// warnOfOtherAddress warns if the node listens on one IP address, and is known by another that
// --advertise has not confirmed. That works only if something forwards the connections.
func (o Options) warnOfOtherAddress(listen *net.TCPAddr, known string, log *slog.Logger) {
	ip := net.ParseIP(sockets.Host(known))
	isOneHost := listen.IP != nil && !listen.IP.IsUnspecified()
	if o.Advertise == "" && isOneHost && ip != nil && !ip.Equal(listen.IP) {
		log.Warn("this node does not listen on the address that it tells the others: "+
			"correct --listen or --peers, or give the right address with --advertise",
			"listen", listen, "address", known)
	}
}

// addressResolver replaces the system's resolver in tests.
type addressResolver interface {
	ResolveTCPAddr(network, address string) (*net.TCPAddr, error)
}

// awaitListenAddress is listenAddress, but waits until the host name resolves. An orchestrator may
// register the name only after it has started the node.
func (o *Options) awaitListenAddress(
	ctx context.Context, addresses map[string]string, log *slog.Logger,
) (*net.TCPAddr, error) {
	for failures := repeats.New(log); ctx.Err() == nil; {
		address, err := o.listenAddress(addresses)
		if !errors.As(err, new(unresolvedError)) {
			return address, err
		}
		failures.Warn("", "waiting until this node's host name resolves", "error", err)
		sockets.Sleep(ctx, lookupInterval)
	}
	return nil, ctx.Err()
}

// PeerNames returns the sorted names in Peers. It fails if the list is malformed or lacks ID.
func (o Options) PeerNames() ([]string, error) {
	names, _, err := o.parsePeers()
	if err != nil {
		return nil, err
	}
	if !slices.Contains(names, o.ID) {
		return nil, fmt.Errorf("--peers must name all nodes, this one too, and %q is not there",
			o.ID)
	}
	return slices.Sorted(slices.Values(names)), nil
}
