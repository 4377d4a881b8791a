package server

import (
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"

	"maelraft/internal/base/sockets"
)

func TestServeExplainsForeignAddress(t *testing.T) {
	t.Parallel()
	if !sockets.IsOtherMachine(otherMachine) {
		t.Skip("this machine can bind any address")
	}
	o := Options{ID: "n1", Peers: []string{"n1=" + otherMachine}, Insecure: true, DataDir: t.TempDir()}
	err := Serve(t.Context(), o, Own{Start: failToStart}, io.Discard)
	if err == nil || !strings.Contains(err.Error(), "add --listen 0.0.0.0:50000") {
		t.Errorf("got %v", err)
	}
}

func TestForeignListenAddressIsExplained(t *testing.T) {
	t.Parallel()
	peers := []string{"n1=any:4000"}
	for _, test := range []struct {
		Options
		own, ip, want string
	}{
		{Options{Peers: peers}, "10.0.0.1:4000", "10.0.0.1", "add --listen 0.0.0.0:4000. Otherwise correct --peers"},
		{Options{Peers: peers}, "[fd00::1]:4000", "fd00::1", "add --listen [::]:4000. "},
		{Options{Peers: peers}, "db1:4000", "10.0.0.1", "the address 10.0.0.1, to which db1 resolves. "},
		{Options{Peers: peers}, "[::1]:4000", "::1", "::1. Use 127.0.0.1 instead: correct --peers"},
		{Options{Peers: peers, Child: true}, "10.0.0.1:4000", "10.0.0.1", "10.0.0.1. Correct --host"},
		{Options{Advertise: "db1:80"}, "db1:80", "10.0.0.1", "Otherwise correct --advertise"},
		{Options{}, "10.0.0.1:4000", "10.0.0.1", "Otherwise give the node's new address with --listen"},
		{
			Options{Peers: peers, Listen: "10.0.0.1:4000"},
			"db1:4000", "10.0.0.1", "change --listen to 0.0.0.0:4000. Otherwise correct --listen",
		},
		{
			Options{Listen: "db1:4000"},
			"db1:4000", "10.0.0.1", "change --listen to 0.0.0.0:4000 and add --advertise db1:4000. ",
		},
	} {
		listen := &net.TCPAddr{IP: net.ParseIP(test.ip), Port: 4000}
		explain := func(errno syscall.Errno) string {
			return test.explainListen(os.NewSyscallError("bind", errno), test.own, listen).Error()
		}
		if got := explain(syscall.EADDRNOTAVAIL); !strings.Contains(got, test.want) {
			t.Errorf("got %q, want %q", got, test.want)
		}
		if got := explain(syscall.EADDRINUSE); strings.Contains(got, "--") {
			t.Errorf("a port in use gets a remedy for another cause: %s", got)
		}
	}
}

func TestRefusedJoinNamesTheFlagsOfTheMember(t *testing.T) {
	for _, test := range []struct {
		host      string
		cause     error
		hasAdvice bool
	}{
		{"192.0.2.1", syscall.ECONNREFUSED, true},
		{"192.0.2.1", syscall.EHOSTUNREACH, false},
		{"127.0.0.1", syscall.ECONNREFUSED, false},
	} {
		member := &net.TCPAddr{IP: net.ParseIP(test.host), Port: 4000}
		got := explainRefusedJoin(&net.OpError{Op: "dial", Addr: member, Err: test.cause}).Error()
		const advice = "--listen 0.0.0.0:4000 --advertise 192.0.2.1:4000"
		if strings.Contains(got, advice) != test.hasAdvice {
			t.Errorf("%s, %v: got %q", test.host, test.cause, got)
		}
	}
}
