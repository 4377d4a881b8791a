package server

import (
	"cmp"
	"fmt"
	"net"

	"maelraft/internal/base/sockets"
)

// explainListen adds the remedy to the error of a node whose machine lacks the address to listen
// on. On a cloud machine or in a container, the address by which the others reach a node often
// belongs to a router. The node cannot tell that from a mistake, so it names both remedies.
func (o Options) explainListen(err error, own string, listen *net.TCPAddr) error {
	if !sockets.IsForeignAddress(err) {
		return fmt.Errorf("%s: %w", o.ID, err)
	}
	cause := fmt.Sprintf("this machine does not have the address %s", listen.IP)
	if host := sockets.Host(cmp.Or(o.Listen, own)); net.ParseIP(host) == nil {
		cause += ", to which " + host + " resolves"
	}
	return fmt.Errorf("%s: %w: %s. %s", o.ID, err, cause, o.listenRemedy(own, listen))
}

// listenRemedy says what to change, which depends on the flag that has given the address.
func (o Options) listenRemedy(own string, listen *net.TCPAddr) string {
	everywhere := &net.TCPAddr{IP: net.IPv4zero, Port: listen.Port}
	if listen.IP.To4() == nil {
		everywhere.IP = net.IPv6unspecified
	}
	forwarded, mistaken := "add --listen "+everywhere.String(), ""
	switch {
	case o.Child:
		return "Correct --host, or leave it out"
	case o.Listen != "":
		forwarded, mistaken = "change --listen to "+everywhere.String(), "correct --listen"
		if o.Advertise == "" && len(o.Peers) == 0 { // --listen has also been the node's address
			forwarded += " and add --advertise " + own
		}
	case o.Advertise != "":
		mistaken = "correct --advertise"
	case len(o.Peers) > 0:
		mistaken = "correct --peers or --id"
	default: // the address is that of the last start
		mistaken = "give the node's new address with --listen"
	}
	if listen.IP.IsLoopback() { // which nothing forwards, and which needs neither --tls nor --insecure
		return "Use 127.0.0.1 instead: " + mistaken
	}
	return "If that address is forwarded to this machine, as in a cloud or a container, " +
		forwarded + ". Otherwise " + mistaken
}
