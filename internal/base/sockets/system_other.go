//go:build !unix

package sockets

import "net"

// MaxOpenFiles returns how many files this process may open. This system has no relevant limit.
func MaxOpenFiles() int { return 1 << 20 }

// NonBlockingWriter returns nil, because this system cannot write without blocking.
func NonBlockingWriter(net.Conn) func(text []byte) int { return nil }
