package sockets

import (
	"net"
	"testing"
)

func TestIsLoopback(t *testing.T) {
	for address, want := range map[string]bool{
		"127.0.0.1:1": true, "127.0.1.1:1": true, "[::1]:1": true,
		"0.0.0.0:1": true, "[::]:1": true, ":1": true,
		"192.0.2.1:1": false, "[2001:db8::1]:1": false,
	} {
		if got := IsLoopback(t.Context(), address); got != want {
			t.Errorf("%s: got %v", address, got)
		}
	}
}

func TestOwnAddressIsNoOtherMachine(t *testing.T) {
	interfaces, _ := net.InterfaceAddrs()
	for _, address := range interfaces {
		own, ok := address.(*net.IPNet)
		if ok && own.IP.To4() != nil && IsOtherMachine(net.JoinHostPort(own.IP.String(), "1")) {
			t.Errorf("%s is taken for another machine", own.IP)
		}
	}
}
