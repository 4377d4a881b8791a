package rig

import (
	"net"
	"strconv"
	"testing"
)

// Among so many ports that are merely free, two would be equal almost surely.
func TestNoTwoRigsGetTheSamePort(t *testing.T) {
	seen := map[string]bool{}
	for range 400 {
		port := NewTest(t).Rig.Port()
		if seen[port] {
			t.Fatalf("port %s is leased twice", port)
		}
		seen[port] = true
	}
}

func TestLeaseCoversTheFollowingPorts(t *testing.T) {
	r := NewTest(t).Rig
	port, _ := strconv.Atoi(r.Port())
	l, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port+2))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	r.Close()
	if lease := tryLease(port); lease != nil {
		lease.Close()
		t.Error("a port in use is leased")
	}
}
