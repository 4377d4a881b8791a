package server

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/operator/certs"
	"maelraft/maelstrom/transport"
)

// presented returns the certificate that a client of a directory gets from n1 under a host name.
func (c secureCluster) presented(dir, host string) *x509.Certificate {
	c.Helper()
	toN1 := func(ctx context.Context, _ string) (net.Conn, error) {
		return distant(c.dial, 0)(ctx, "n1")
	}
	conn, err := sockets.ClientCredentials(dir).Dial(toN1)(c.Context(), host)
	if err != nil {
		c.Fatalf("%v\n%s", err, c.log)
	}
	defer conn.Close()
	return conn.(interface{ ConnectionState() tls.ConnectionState }).
		ConnectionState().PeerCertificates[0]
}

// awaitReload waits until the nodes have read their files.
func awaitReload() { time.Sleep(2 * time.Second) }

// wantLinks breaks the links of n1 and n2, and checks that they come back.
func (c secureCluster) wantLinks() {
	c.Helper()
	c.network.cutFor("n1", "n2", time.Second)
	time.Sleep(2 * time.Second)
	c.wantBoth("new links", true)(c.up("n1", "n2"))
}

// statusTable returns the output of status for n1.
func (c secureCluster) statusTable() string {
	c.Helper()
	credentials := sockets.ClientCredentials(c.dir)
	remotes, err := transport.DialRemotes(c.Context(), []string{"n1:80"}, credentials,
		buffer(c.dial))
	must(c.T, err)
	defer remotes[0].Close()
	table, _ := tableOf(c.T, remotes...)
	return table
}

func hosts(names ...string) func(*x509.Certificate) {
	return func(c *x509.Certificate) { c.DNSNames = names }
}

func onlyForServers(c *x509.Certificate) {
	c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
}

func TestFaultyRenewalKeepsTheCertificate(t *testing.T) {
	edited := func(change func(*x509.Certificate)) func(secureCluster) {
		return func(c secureCluster) { reissue(c.T, c.dir, "n1", change) }
	}
	foreign := func(names ...string) func(secureCluster) {
		return func(c secureCluster) {
			certify(c.T, c.dir+"/foreign", "n1=n1")
			for _, name := range names {
				c.write(name, read(c.T, c.dir+"/foreign/n1", name))
			}
		}
	}
	for name, test := range map[string]struct {
		renew  func(secureCluster)
		reason string
	}{
		"mistyped host":      {edited(hosts("m1", "service")), "valid for m1, service, not n1"},
		"no host of clients": {edited(hosts("n1")), "not valid for service, to which clients"},
		"another node": {
			edited(func(c *x509.Certificate) { c.Subject.CommonName = "n2" }), "belongs to n2",
		},
		"only for servers": {edited(onlyForServers), "extended key usage clientAuth"},
		"expired": {
			func(c secureCluster) { issue(c.T, c.dir, "n1", -day, -time.Hour) }, "valid only from",
		},
		"not valid yet": {
			func(c secureCluster) { issue(c.T, c.dir, "n1", time.Hour, day) }, "valid only from",
		},
		"another signer":    {foreign(sockets.NodeKeyFile, sockets.NodeFile), "not signed by"},
		"another authority": {foreign(sockets.AuthorityFile), "not signed by"},
	} {
		t.Run(name, func(t *testing.T) {
			inSecureCluster(t, 2, func(c secureCluster) {
				reissue(c.T, c.dir, "n1", hosts("n1", "service"))
				awaitReload()
				working := c.presented(c.dir, "service")

				test.renew(c)
				awaitReload()
				c.wantLinks()
				if !c.presented(c.dir, "service").Equal(working) {
					c.Error("the node has another certificate")
				}
				if ready, reason := c.get("side/readyz"); ready != http.StatusOK {
					c.Errorf("the node is not ready: %s", reason)
				}
				c.wantLogged(1, "level=ERROR")
				c.wantLogged(1, test.reason)
				if table := c.statusTable(); !strings.Contains(table, test.reason) {
					c.Errorf("status lacks the reason:\n%s", table)
				}

				certify(c.T, c.dir, "n1=n1", "n1=service")
				awaitReload()
				c.wantLogged(2, "certificates reloaded")
				if table := c.statusTable(); strings.Contains(table, "certificates") {
					c.Errorf("after the correction:\n%s", table)
				}
			})
		})
	}
}

func TestUnusualRenewalsAreAccepted(t *testing.T) {
	const used = "db.example.org"
	for name, change := range map[string]func(*x509.Certificate){
		"a wildcard":                hosts("n1", "*.example.org"),
		"an unused host is dropped": hosts("n1", used),
		"a host for a planned move": hosts("n1", used, "unused", "next"),
		"other case":                hosts("N1", strings.ToUpper(used)),
		"a shorter validity": func(c *x509.Certificate) {
			c.DNSNames, c.NotAfter = []string{"n1", used}, time.Now().Add(time.Hour)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inSecureCluster(t, 2, func(c secureCluster) {
				reissue(c.T, c.dir, "n1", hosts("n1", used, "unused"))
				awaitReload()
				old := c.presented(c.dir, used)
				reissue(c.T, c.dir, "n1", change)
				awaitReload()
				if c.presented(c.dir, used).Equal(old) {
					c.Errorf("the node keeps the old certificate:\n%s", c.log)
				}
				c.wantLinks()
			})
		})
	}
}

func TestRenewalNeedsNoPeer(t *testing.T) {
	inSecureCluster(t, 2, func(c secureCluster) {
		c.network.cut("n1", "n2", true) // which n1 has not noticed at its next reload
		certify(c.T, c.dir, "n1=n1")
		time.Sleep(4 * time.Second)
		c.wantLogged(1, "certificates reloaded")
	})
}

// The only member connects to no peer, so a public authority's certificate will do.
func TestOnlyMemberNeedsNoClientCertificate(t *testing.T) {
	dir := t.TempDir()
	secure := func(c *config) {
		certify(t, dir, "n1=n1")
		c.credentials = sockets.NodeCredentials(dir, "n1")
	}
	inRaftCluster(t, "n1", secure, func(c *raftCluster) {
		reissue(t, dir, "n1", onlyForServers)
		c.awaitLog(c.processes["n1"], "certificates reloaded")
		if problem := c.processes["n1"].restartError(); problem != "" {
			c.Error(problem)
		}
	})
}

func TestEarlyRenewalTakesEffectOnTime(t *testing.T) {
	inSecureCluster(t, 1, func(c secureCluster) {
		issue(c.T, c.dir, "n1", 5*time.Second, 99*day)
		awaitReload()
		c.wantLogged(0, "certificates reloaded")
		time.Sleep(5 * time.Second)
		c.wantLogged(1, "certificates reloaded")
	})
}

// A certificate that lacks a host is better than one that has expired.
func TestExpiredCertificateIsNotKept(t *testing.T) {
	inSecureCluster(t, 1, func(c secureCluster) {
		reissue(c.T, c.dir, "n1", func(c *x509.Certificate) {
			c.DNSNames, c.NotAfter = []string{"n1", "service"}, time.Now().Add(6*time.Second)
		})
		awaitReload()
		c.presented(c.dir, "service")
		certify(c.T, c.dir, "n1=n1")
		time.Sleep(6 * time.Second)
		c.presented(c.dir, "n1")
	})
}

// Each node gets the new authority together with its new certificate, which is too early.
func TestCertificateWaitsUntilPeersTrustItsAuthority(t *testing.T) {
	inSecureCluster(t, 2, func(c secureCluster) {
		next := filepath.Join(c.dir, "next")
		certify(c.T, next, "n1=n1", "n2=n2")
		both := read(c.T, c.dir, sockets.AuthorityFile) + read(c.T, next, sockets.AuthorityFile)
		install := func(node string) {
			must(c.T, os.RemoveAll(filepath.Join(c.dir, node)))
			must(c.T, os.CopyFS(filepath.Join(c.dir, node), os.DirFS(filepath.Join(next, node))))
			writeFile(c.T, filepath.Join(c.dir, node), sockets.AuthorityFile, both)
			time.Sleep(3 * time.Second)
			c.wantLinks()
		}
		install("n1")
		c.wantLogged(1, "the peer at n2 rejects it")
		c.network.cutFor("n1", "n2", 5*time.Second)
		c.presented(c.dir, "n1")
		install("n2")
		c.presented(next, "n1")
	})
}

func TestFaultyCertificateDoesNotDelayALockout(t *testing.T) {
	inSecureCluster(t, 1, func(c secureCluster) {
		leaked := filepath.Join(c.dir, "leaked")
		certify(c.T, leaked, "n1=n1")
		both := read(c.T, c.dir, sockets.AuthorityFile) + read(c.T, leaked, sockets.AuthorityFile)
		c.write(sockets.AuthorityFile, both)
		writeFile(c.T, leaked, sockets.AuthorityFile, both)
		awaitReload()
		intruder := c.open(leaked)
		certify(c.T, c.dir, "n1=mistyped") // and only the current authority
		awaitReload()
		c.wantBoth("the connections with the leaked key", false)(intruder())
		c.presented(c.dir, "n1")
	})
}

func TestCertsSaysThatTheAuthorityIsNew(t *testing.T) {
	certs := certs.Certificates{Dir: t.TempDir(), Nodes: []string{"n1=n1"}}
	for _, want := range []bool{true, false} {
		var out strings.Builder
		must(t, certs.Make(&out))
		if strings.Contains(out.String(), "authority is new") != want {
			t.Errorf("the authority is new: %v, but the output is:\n%s", want, &out)
		}
	}
}
