package rig

import (
	"io"
	"math/rand/v2"
	"net"
	"strconv"
)

// A port that is free now may be taken before a node listens on it, or while the node restarts. So
// the ports of tests lie below the ephemeral ones, which the kernel gives to any socket, and each
// is leased. A lease is a UDP socket with the port's number: it excludes the rigs of all processes,
// leaves the TCP port to the node, and ends with its process.
const (
	firstPort, lastPort = 10_000, 29_999
	// portsPerLease suffices for serve --local 3 on one host, which counts up from its port.
	portsPerLease = 4
)

// Port returns the first of a few consecutive ports that no other rig gets, on any host, until this
// one is closed.
func (r *Rig) Port() string {
	const blocks = (lastPort - firstPort + 1) / portsPerLease
	var port int
	for range 100 {
		port = firstPort + portsPerLease*rand.N(blocks)
		if lease := tryLease(port); lease != nil {
			r.leases = append(r.leases, lease)
			break
		}
	}
	return strconv.Itoa(port) // if it is not free, the node says why
}

// tryLease returns nil if the ports are leased, or if another program listens on one of them.
func tryLease(port int) io.Closer {
	lease, err := net.ListenPacket("udp", "127.0.0.1:"+strconv.Itoa(port))
	if err != nil {
		return nil
	}
	for next := range portsPerLease {
		if !canListen("127.0.0.1:" + strconv.Itoa(port+next)) {
			_ = lease.Close()
			return nil
		}
	}
	return lease
}

func canListen(address string) bool {
	l, err := net.Listen("tcp", address)
	return err == nil && l.Close() == nil
}
