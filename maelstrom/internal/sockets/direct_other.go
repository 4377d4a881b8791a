//go:build !linux || race

package sockets

import "net"

// Direct returns conn. Only Linux has a faster form.
func Direct(conn net.Conn) net.Conn { return conn }
