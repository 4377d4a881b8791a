package server

import (
	"log/slog"
	"net"
	"strings"
	"testing"
)

// Invalid options get an error that says how to correct them.
func TestValidate(t *testing.T) {
	t.Parallel()
	one := func(change func(*Options)) Options {
		o := Options{ID: "n1", Peers: []string{"n1=127.0.0.1:0", "n2=10.0.0.2:4000"}, ClusterName: "test", ClientTimeout: 1000, Port: 4000}
		change(&o)
		return o
	}
	listen := func(address string) Options { return one(func(o *Options) { o.Listen = address }) }
	peers := func(list ...string) Options { return one(func(o *Options) { o.Peers = list }) }
	host := func(address string) Options {
		return one(func(o *Options) { o.ID, o.Local, o.Peers, o.Host = "", 3, nil, address })
	}
	for _, c := range []struct {
		o   Options
		why string // "" if there is nothing wrong
	}{
		{one(func(*Options) {}), ""},
		{one(func(o *Options) { o.ID = "" }), "either --local 3"},
		{one(func(o *Options) { o.Local = 3 }), "either --local 3"},
		{one(func(o *Options) { o.ID, o.Local = "", 3 }), "leave out --peers"},
		{one(func(o *Options) { o.ID, o.Local, o.Peers = "", 3, nil }), ""},
		{one(func(o *Options) { o.ID, o.Local, o.Peers = "", 100, nil }), "--local must be"},
		{one(func(o *Options) { o.ID, o.Local, o.Peers, o.Port = "", 3, nil, 65535 }), "out of range"},
		{one(func(o *Options) { o.ClientTimeout = 0 }), "--client-timeout"},
		{one(func(o *Options) { o.ClusterName = "../x" }), "--cluster-name"},
		{one(func(o *Options) { o.DataDir = "d/{node}" }), ""},
		{one(func(o *Options) { o.DataDir = "d/{id}" }), "{id}"},
		{one(func(o *Options) { o.DataFlag = "--dir" }), "--data-flag"},
		{one(func(o *Options) { o.Bin = "nowhere" }), "--bin"},
		{one(func(o *Options) { o.Host = "127.0.0.1" }), "--host needs --local"},
		{host("127.0.0.1"), ""},
		{host("::1"), ""},
		{host("localhost"), ""},
		{host("127.0.0.1:4000"), "without a port"},
		{host("0.0.0.0"), "say --tls DIR, or --insecure"},
		{listen("127.0.0.11:4000"), ""},
		{listen("localhost:4000"), ""},
		{listen("[::1]:4000"), ""},
		{listen("10.0.0.1:4000"), "say --tls DIR, or --insecure"},
		{listen("0.0.0.0:4000"), "say --tls DIR, or --insecure"},
		{listen(":4000"), "say --tls DIR, or --insecure"},
		{listen("4000"), "cannot listen"},
		{one(func(o *Options) { o.Listen, o.Insecure = "10.0.0.1:4000", true }), ""},
		{peers(), "n1 has no address"},
		{peers("n2=10.0.0.2:4000"), "n1 is not there"},
		{peers("n1=127.0.0.1:0", "n1=127.0.0.2:0"), "names n1 twice"},
		{peers("n1=127.0.0.1:0", " n2=127.0.0.2:0"), ""},
		{peers("n1=127.0.0.1:4000", "n2=127.0.0.1:4000"), "to two nodes"},
		{peers("n1=127.0.0.1:0", "n2"), "not like"},
		{peers("n1=127.0.0.1:0", "c2=127.0.0.2:0"), "taken for a client"},
		{peers("n1=127.0.0.1:0", "../n2=127.0.0.2:0"), "not like"},
	} {
		err := c.o.Validate()
		if (err == nil) != (c.why == "") || err != nil && !strings.Contains(err.Error(), c.why) {
			t.Errorf("%+v:\n%v, want %q", c.o, err, c.why)
		}
	}
}

// A node looks up its own address once, because a DNS server that is down costs five seconds each
// time.
func TestOwnAddressIsLookedUpOnce(t *testing.T) {
	t.Parallel()
	o := Options{
		ID: "n1", Peers: []string{"n1=localhost:4000"}, ClusterName: "test", ClientTimeout: 1000,
	}
	must(t, o.Validate())
	if a, err := o.listenAddress(nil); err != nil || a.Port != 4000 { // from the cache
		t.Error(a, err)
	}
}

func TestListeningElsewhereIsWarnedOf(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		listen, known, advertise string
		warns                    bool
	}{
		{"127.0.0.2", "127.0.0.1:4000", "", true},
		{"127.0.0.2", "127.0.0.1:4000", "127.0.0.1:4000", false},
		{"127.0.0.1", "127.0.0.1:4000", "", false},
		{"127.0.0.1", "db1:4000", "", false},
		{"0.0.0.0", "127.0.0.1:4000", "", false},
		{"", "127.0.0.1:4000", "", false},
	} {
		var log strings.Builder
		Options{Advertise: c.advertise}.warnOfOtherAddress(
			&net.TCPAddr{IP: net.ParseIP(c.listen)}, c.known, slog.New(slog.NewTextHandler(&log, nil)))
		if (log.Len() > 0) != c.warns {
			t.Errorf("%+v: logged %q", c, &log)
		}
	}
}
