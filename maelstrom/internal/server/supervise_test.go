package server

import (
	"bufio"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// issue gives a node a certificate whose validity is relative to now.
func issue(t *testing.T, dir, name string, from, until time.Duration) {
	t.Helper()
	reissue(t, dir, name, func(c *x509.Certificate) {
		c.NotBefore, c.NotAfter = time.Now().Add(from), time.Now().Add(until)
	})
}

// reissue gives a node a certificate for the host of its name, which change may edit.
func reissue(t *testing.T, dir, name string, change func(*x509.Certificate)) {
	t.Helper()
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, DNSNames: []string{name},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(maxValidity),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	change(template)
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)
	ca := authorityOf(t, dir)
	signed, err := x509.CreateCertificate(rand.Reader, template, ca.Leaf, key.Public(),
		ca.PrivateKey)
	must(t, err)
	writeFile(t, filepath.Join(dir, name), sockets.NodeKeyFile, toPEM("PRIVATE KEY", private))
	writeFile(t, filepath.Join(dir, name), sockets.NodeFile, toPEM("CERTIFICATE", signed))
}

// maxValidity is that of the certificates that certify makes.
const maxValidity = 824 * day

const day = 24 * time.Hour

func authorityOf(t *testing.T, dir string) tls.Certificate {
	t.Helper()
	ca, err := tls.LoadX509KeyPair(
		filepath.Join(dir, sockets.AuthorityFile), filepath.Join(dir, "ca.key"))
	must(t, err)
	return ca
}

func toPEM(kind string, content []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: content}))
}

func writeFile(t *testing.T, dir, name, content string) {
	t.Helper()
	must(t, os.MkdirAll(dir, 0o700))
	must(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
}

// credentialFiles are the files of a node with TLS.
var credentialFiles = []string{sockets.NodeKeyFile, sockets.NodeFile, sockets.AuthorityFile}

// secureCluster is a cluster with TLS. The log, the signals and the address "side" are n1's.
type secureCluster struct {
	*testCluster
	dir    string
	log    *logText
	reload chan os.Signal
}

func inSecureCluster(t *testing.T, nodes int, test func(c secureCluster)) {
	s := secureCluster{dir: t.TempDir(), log: &logText{}}
	inCluster(t, nodes, func(c *config) {
		certify(t, s.dir, c.name+"="+c.name)
		c.credentials, c.dial = sockets.NodeCredentials(s.dir, c.name), distant(c.dial, 0)
		if c.name == "n1" {
			s.reload = make(chan os.Signal)
			c.log, c.supervision.reload = slog.New(slog.NewTextHandler(s.log, nil)), s.reload
		}
	}, func(c *testCluster) {
		s.testCluster = c
		time.Sleep(time.Millisecond) // so that no node reads its files while the test writes them
		test(s)
	})
}

// write replaces a file of n1.
func (c secureCluster) write(name, content string) {
	c.Helper()
	writeFile(c.T, filepath.Join(c.dir, "n1"), name, content)
}

// wantLogged checks how often a text is in the log.
func (c secureCluster) wantLogged(count int, text string) {
	c.Helper()
	synctest.Wait()
	if got := strings.Count(c.log.String(), text); got != count {
		c.Errorf("%q is logged %d times, want %d:\n%s", text, got, count, c.log)
	}
}

// open connects to n1 twice as the owner of a directory. The result reports whether a request is
// still served on the stream, and on the HTTP connection.
func (c secureCluster) open(dir string) (works func() (stream, keepAlive bool)) {
	const echo = `{"type":"echo"}` + "\n"
	dial := sockets.ClientCredentials(dir).Dial(distant(c.dial, 0))
	connect := func() (exchange func(request, end string) bool) {
		conn, err := dial(c.Context(), "n1")
		must(c.T, err)
		context.AfterFunc(c.Context(), func() { conn.Close() })
		in := bufio.NewReader(conn)
		return func(request, end string) bool {
			_, err := io.WriteString(conn, request)
			for line := ""; err == nil && !strings.HasPrefix(line, end); {
				line, err = in.ReadString('\n')
			}
			return err == nil
		}
	}
	stream, keepAlive := connect(), connect()
	stream("GET /stream HTTP/1.1\r\nHost: n1\r\nUpgrade: maelstrom\r\n\r\n", "\r\n")
	post := fmt.Sprintf("POST / HTTP/1.1\r\nHost: n1\r\nContent-Length: %d\r\n\r\n%s",
		len(echo), echo)
	works = func() (bool, bool) {
		return stream(echo, `{"type":"echo_ok"`), keepAlive(post, `{"type":"echo_ok"`)
	}
	c.wantBoth("the new connections of a client", true)(works())
	return works
}

func (c secureCluster) wantBoth(what string, want bool) func(first, second bool) {
	return func(first, second bool) {
		c.Helper()
		if first != want || second != want {
			c.Errorf("%s work: %v and %v, want %v\n%s", what, first, second, want, c.log)
		}
	}
}

// Only n1 changes its files, so it must close the connections in both directions by itself.
func TestReplacedAuthorityEndsConnections(t *testing.T) {
	inSecureCluster(t, 2, func(c secureCluster) {
		next := filepath.Join(c.dir, "next")
		certify(c.T, next, "n1=n1")
		old := c.open(c.dir)

		both := read(c.T, c.dir, sockets.AuthorityFile) + read(c.T, next, sockets.AuthorityFile)
		c.write(sockets.AuthorityFile, both)
		time.Sleep(2 * time.Second)
		c.wantBoth("with both authorities, old connections", true)(old())
		c.wantLogged(0, "connections closed")

		for _, name := range credentialFiles {
			c.write(name, read(c.T, filepath.Join(next, "n1"), name))
		}
		time.Sleep(2 * time.Second)
		c.wantBoth("old connections", false)(old())
		c.wantBoth("links", false)(c.up("n1", "n2"))
		c.wantLogged(1, `msg="connections closed" count=4`)
		c.open(next)
	})
}

func TestExpiryEndsConnections(t *testing.T) {
	inSecureCluster(t, 1, func(c secureCluster) {
		certify(c.T, c.dir, "n2=n2")
		issue(c.T, c.dir, "n2", -time.Hour, 5*time.Second)
		expiring, lasting := c.open(filepath.Join(c.dir, "n2")), c.open(c.dir)
		time.Sleep(4 * time.Second)
		c.wantBoth("before the expiry, connections", true)(expiring())
		time.Sleep(3 * time.Second)
		c.wantBoth("after the expiry, connections", false)(expiring())
		c.wantBoth("the connections of others", true)(lasting())
	})
}

// A link keeps the certificate of its handshake. When that expires, the peers connect again.
func TestLinksOutliveARenewedCertificate(t *testing.T) {
	inSecureCluster(t, 2, func(c secureCluster) {
		issue(c.T, c.dir, "n2", -time.Hour, 10*time.Second)
		c.network.cutFor("n1", "n2", 2*time.Second) // so that the next links have that certificate
		time.Sleep(3 * time.Second)
		certify(c.T, c.dir, "n2=n2")
		time.Sleep(8 * time.Second)
		c.wantLogged(1, `count=2 reason="the certificate of n2 is valid only from`)
		c.wantBoth("links", true)(c.up("n1", "n2"))
	})
}

func TestNotReadyWithAnExpiredCertificate(t *testing.T) {
	inSecureCluster(t, 1, func(c secureCluster) {
		for i, test := range []struct {
			change func()
			reason string
		}{
			{
				func() { issue(c.T, c.dir, "n1", -time.Hour, 2*time.Second) },
				"n1 is valid only from",
			},
			{
				func() {
					c.write(sockets.AuthorityFile, shortenAuthority(c.T, c.dir, 2*time.Second))
				},
				"maelraft is valid only from",
			},
		} {
			test.change()
			time.Sleep(4 * time.Second)
			live, _ := c.get("side/livez")
			ready, reason := c.get("side/readyz")
			isExplained := strings.Contains(reason, test.reason)
			if live != http.StatusOK || ready == http.StatusOK || !isExplained {
				c.Errorf("%s: livez %d, readyz %d %s", test.reason, live, ready, reason)
			}
			c.wantLogged(i+1, "must reject the node's certificate")

			certify(c.T, c.dir, "n1=n1")
			time.Sleep(2 * time.Second)
			if ready, reason := c.get("side/readyz"); ready != http.StatusOK {
				c.Errorf("after a renewal: %s", reason)
			}
		}
	})
}

// shortenAuthority returns the certificate of a directory's authority with another validity.
func shortenAuthority(t *testing.T, dir string, validity time.Duration) string {
	ca := authorityOf(t, dir)
	short := *ca.Leaf
	short.NotAfter = time.Now().Add(validity)
	signed, err := x509.CreateCertificate(nil, &short, &short, short.PublicKey, ca.PrivateKey)
	must(t, err)
	return toPEM("CERTIFICATE", signed)
}

func TestExpiryIsAnnounced(t *testing.T) {
	inSecureCluster(t, 1, func(c secureCluster) {
		validity := map[string]time.Duration{
			"node": 30*day + 5*time.Second, "authority": 30*day + 10*time.Second,
		}
		began := time.Now()
		issue(c.T, c.dir, "n1", -time.Hour, validity["node"])
		c.write(sockets.AuthorityFile, shortenAuthority(c.T, c.dir, validity["authority"]))
		time.Sleep(3 * time.Second)
		_, page := c.get("side/metrics")
		for name, d := range validity {
			want := fmt.Sprintf(
				"maelraft_certificate_expiry_timestamp_seconds{certificate=%q} %g\n",
				name, float64(began.Add(d).Unix()))
			if !strings.Contains(page, want) {
				c.Errorf("there is no %s", want)
			}
		}
		c.wantLogged(0, "level=WARN")
		time.Sleep(4 * time.Second)
		c.wantLogged(1, "level=WARN")
		time.Sleep(10 * time.Second)
		c.wantLogged(1,
			`certificate must be renewed" reason="it is valid only until 2000-01-31T00:00:06Z`)
		c.wantLogged(1,
			`authority must be replaced" reason="it is valid only until 2000-01-31T00:00:11Z`)
	})
}

func TestBadFilesKeepTheOldCertificates(t *testing.T) {
	inSecureCluster(t, 1, func(c secureCluster) {
		old := c.open(c.dir)
		for i, name := range credentialFiles {
			good := read(c.T, filepath.Join(c.dir, "n1"), name)
			c.write(name, good[:len(good)/2])
			time.Sleep(3 * time.Second)
			c.wantLogged(i+1, "the old ones stay in use")
			if path := filepath.Join(c.dir, "n1", name); !strings.Contains(c.log.String(), path) {
				c.Errorf("the log does not name %s:\n%s", path, c.log)
			}
			c.wantBoth("old connections", true)(old())
			c.open(c.dir)
			if ready, reason := c.get("side/readyz"); ready != http.StatusOK {
				c.Errorf("with a truncated %s: %s", name, reason)
			}
			c.write(name, good)
			time.Sleep(2 * time.Second)
		}
	})
}

// No time passes here, so only the signal can have caused the reload.
func TestSignalReloadsAtOnce(t *testing.T) {
	inSecureCluster(t, 1, func(c secureCluster) {
		synctest.Wait()
		c.reload <- syscall.SIGHUP
		c.wantLogged(1, "certificates reloaded")
		issue(c.T, c.dir, "n1", -time.Hour, 50*day)
		c.reload <- syscall.SIGHUP
		c.wantLogged(1, `msg="certificates reloaded" expires=2000-02-20`)
		c.write(sockets.NodeFile, "")
		for i := range 2 {
			c.reload <- syscall.SIGHUP
			c.wantLogged(i+1, "the old ones stay in use")
		}
		c.wantLogged(2, "certificates reloaded")
	})
}

func TestSoleVoterDoesNotExitWithTheLastCopyOfItsLog(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		voters         string
		logLost, exits bool
	}{{"n1", true, false}, {"n1", false, true}, {"n1 n2", true, true}} {
		synctest.Test(t, func(t *testing.T) {
			status := fmt.Sprintf(`{"type":"status_ok","failed":true,"log_lost":%v}`, test.logLost)
			m := newLoneMember(func(c *config) {
				c.useStub(scripted(status, ""))
				c.supervision.exitOnFailure = true
			})
			var members []backend.Member
			for name := range strings.FieldsSeq(test.voters) {
				voter := backend.Member{Name: name, ID: name, Role: backend.RoleVoter}
				members = append(members, voter)
			}
			m.mesh.SetMembers(backend.Position{}, members)
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			err := m.serve(ctx, newFakeNetwork().listen("n1"), func() {})
			if exited := err != nil; exited != test.exits {
				t.Errorf("%+v: %v", test, err)
			}
		})
	}
}

func TestExitOnFailure(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ flag, failed bool }{{true, true}, {true, false}, {false, true}} {
		synctest.Test(t, func(t *testing.T) {
			status := fmt.Sprintf(`{"type":"status_ok","failed":%v}`, test.failed)
			m := newLoneMember(func(c *config) {
				c.useStub(scripted(status, ""))
				c.supervision.exitOnFailure = test.flag
			})
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			err := m.serve(ctx, newFakeNetwork().listen("n1"), func() {})
			exited := err != nil && strings.Contains(err.Error(), "has failed")
			if exited != (test.flag && test.failed) {
				t.Errorf("%+v: %v", test, err)
			}
		})
	}
	args := strings.Join(Options{ExitOnFailure: true}.childArgs(""), " ")
	if !strings.Contains(args, " --exit-on-failure ") {
		t.Errorf("a node of --local gets %s", args)
	}
}
