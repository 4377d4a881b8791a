package server

import (
	"bytes"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/operator/certs"
	"maelraft/maelstrom/transport"
)

// certify makes certificates in a directory. In these tests a node's name is its address, too.
func certify(t *testing.T, dir string, nodes ...string) {
	t.Helper()
	must(t, certs.Certificates{Dir: dir, Nodes: nodes}.Make(io.Discard))
}

// With TLS, a cluster works as without, also after a partition, and refuses clients without a
// certificate. Renewed certificates apply from the next connection on.
func TestTLS(t *testing.T) {
	dir := t.TempDir()
	secure := func(c *config) {
		if c.name == "n1" { // the first one
			certify(t, dir, "n1=n1", "n2=n2,n3=n3:80")
		}
		c.credentials = sockets.NodeCredentials(dir, c.name)
	}
	inCluster(t, 3, secure, func(c *testCluster) {
		c.ask("n1", `{"type":"echo"}`, 400, "HTTPS")
		remotes, err := transport.DialRemotes(c.Context(), []string{"n1:80"},
			sockets.ClientCredentials(dir), c.dial)
		must(t, err)
		defer remotes[0].Close()
		if answer := string(remotes[0].Ask(c.Context(), []byte(viaN2))); !strings.Contains(answer, `"by":"n2"`) {
			t.Error(answer)
		}
		c.dial = sockets.ClientCredentials(dir).Dial(c.dial)
		for range 2 {
			c.client.CloseIdleConnections()
			c.ask("n1", viaN2, 200, `"by":"n2"`)
			c.ask("n3", viaN2, 200, `"by":"n2"`)
			certify(t, dir, "n1=n1", "n2=n2", "n3=n3")
			c.network.cutFor("n1", "n2", 20*time.Second)
			time.Sleep(time.Second)
		}
	})
}

// logText is what nodes have written to their logs.
type logText struct {
	mu    sync.Mutex
	bytes bytes.Buffer
}

func (l *logText) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.bytes.Write(p)
}

func (l *logText) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.bytes.String()
}

// A node with a wrong certificate gets no link. Both ends log the reason once for their own
// connection, and at most once for the one that they refuse.
func TestWrongCertificates(t *testing.T) {
	for name, test := range map[string]struct {
		n2       func(dir string) *sockets.Credentials
		at1, at2 string
	}{
		"expired": {
			func(dir string) *sockets.Credentials {
				time.Sleep(maxValidity + time.Second)
				certify(t, dir, "n1=n1")
				return sockets.NodeCredentials(dir, "n2")
			},
			"the certificate of n2 is valid only from 1999-12-31 23:00:00 to 2002-04-04 00:00:00; 'maelraft certs'",
			"the other end rejects our certificate: tls: expired certificate; 'maelraft certs'",
		},
		"of another authority": {
			func(dir string) *sockets.Credentials {
				certify(t, dir+"/foreign", "n2=n2")
				return sockets.NodeCredentials(dir+"/foreign", "n2")
			},
			"the certificate is not signed by the authority in our ca.pem",
			"the certificate is not signed by the authority in our ca.pem",
		},
		"of another member": {
			func(dir string) *sockets.Credentials {
				certify(t, dir, "n3=n2")
				return sockets.NodeCredentials(dir, "n3")
			},
			"the certificate belongs to n3, not to n2",
			"n1 refuses: the certificate belongs to n3, not to n2",
		},
		"of a client": {
			sockets.ClientCredentials,
			"certificate is not valid for any names, but wanted to match n2",
			"n1 refuses: the certificate belongs to a client, not to n2",
		},
		"missing": {
			func(string) *sockets.Credentials { return nil },
			"the other end does not use TLS: start it with --tls too",
			"the other end requires a certificate: say --tls DIR",
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir, logs := t.TempDir(), map[string]*logText{"n1": {}, "n2": {}}
			var second *sockets.Credentials
			change := func(c *config) {
				c.dial = buffer(c.dial)
				c.log = slog.New(slog.NewTextHandler(logs[c.name], nil))
				if c.name == "n1" {
					certify(t, dir, "n1=n1", "n2=n2")
					second = test.n2(dir)
					c.credentials = sockets.NodeCredentials(dir, "n1")
				} else {
					c.credentials = second
				}
			}
			inCluster(t, 2, change, func(c *testCluster) {
				// There were about ten attempts.
				wantWords(t, logs["n1"], test.at1)
				wantWords(t, logs["n2"], test.at2)
				if sends, receives := c.up("n1", "n2"); sends || receives {
					t.Errorf("n1 sends %v, receives %v", sends, receives)
				}
			})
		})
	}
}

func wantWords(t *testing.T, log *logText, want string) {
	t.Helper()
	// At most two lines are about the link. A node may also report its own certificate.
	text := log.String()
	lines := strings.Count(text, "\n")
	aboutLink := lines - strings.Count(text, "the node's certificate")
	if !strings.Contains(text, want) || lines > 3 || aboutLink > 2 {
		t.Errorf("a node does not say, or too often, that %s:\n%s", want, text)
	}
}

// A client needs a valid certificate. Otherwise both the client and the node's log get the reason.
func TestClientCertificates(t *testing.T) {
	dir, log := t.TempDir(), &logText{}
	expired := filepath.Join(dir, "expired.pem")
	secure := func(c *config) {
		certify(t, dir, "n1=n1")
		must(t, os.Rename(filepath.Join(dir, sockets.ClientFile), expired))
		time.Sleep(maxValidity + time.Second)
		certify(t, dir, "n1=n1")
		certify(t, dir+"/foreign", "n1=n1")
		c.credentials, c.log = sockets.NodeCredentials(dir, "n1"), slog.New(slog.NewTextHandler(log, nil))
	}
	inCluster(t, 1, secure, func(c *testCluster) {
		authority, foreign := filepath.Join(dir, sockets.AuthorityFile), filepath.Join(dir, "foreign", sockets.ClientFile)
		for _, test := range []struct {
			own         *sockets.Credentials
			told, noted string
		}{
			{sockets.ClientCredentials(dir), "", ""},
			{sockets.ClientCredentials(dir + "/n1"), "", ""},
			{nil, "the other end requires a certificate: say --tls DIR", ""},
			{
				sockets.NewCredentials(authority, expired, expired),
				"rejects our certificate: tls: expired certificate", "certificate has expired",
			},
			{
				sockets.NewCredentials(authority, foreign, foreign),
				"rejects our certificate: tls: unknown certificate authority",
				"signed by unknown authority",
			},
			{sockets.ClientCredentials(dir + "/foreign"), "not signed by the authority in our ca.pem", ""},
		} {
			for range 3 {
				_, err := transport.DialRemotes(c.Context(), []string{"n1:80"}, test.own,
					buffer(c.dial))
				if (err == nil) != (test.told == "") || err != nil && !strings.Contains(err.Error(), test.told) {
					t.Errorf("%+v: %v", test, err)
				}
			}
			synctest.Wait()
			if strings.Count(log.String(), test.noted) != 1 && test.noted != "" {
				t.Errorf("the log does not say once %q:\n%s", test.noted, log)
			}
		}
	})
}

// Mistakes in a node's files are reported before it starts.
func TestCheckCredentials(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	certify(t, dir, "n1=10.0.0.1", "n1=db1.example.org", "n2=10.0.0.2")
	broken := filepath.Join(dir, "n3")
	certify(t, dir, "n3=10.0.0.3")
	must(t, os.Remove(filepath.Join(broken, sockets.AuthorityFile)))
	for _, test := range []struct{ dir, name, address, why string }{
		{dir, "n1", "10.0.0.1:4000", ""},
		{dir + "/n1", "n1", "db1.example.org:4000", ""},
		{dir, "n1", "10.0.0.2:4000", "valid for 10.0.0.1, not 10.0.0.2"},
		{dir + "/n1", "n2", "10.0.0.1:4000", "the certificate belongs to n1, not to n2"},
		{dir, "n3", "10.0.0.3:4000", "no certificate of an authority in"},
		{dir, "n4", "10.0.0.4:4000", "no certificate: open " + filepath.Join(dir, "n4")},
	} {
		err := sockets.NodeCredentials(test.dir, test.name).Check(test.name, test.address)
		if (err == nil) != (test.why == "") || err != nil && !strings.Contains(err.Error(), test.why) {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

// The files are read at most once a second, because that costs more than the handshake.
func TestCredentialsAreCached(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	certify(t, dir, "n1=10.0.0.1")
	synctest.Test(t, func(t *testing.T) {
		c := sockets.NodeCredentials(dir, "n1")
		first, _ := c.Expiry()
		issue(t, dir, "n1", -time.Hour, time.Hour)
		if own, _ := c.Expiry(); !own.Equal(first) {
			t.Error("they are read again at once")
		}
		time.Sleep(2 * time.Second)
		if own, _ := c.Expiry(); own.Equal(first) {
			t.Error("the change is not noticed")
		}
	})
}

// Making more certificates keeps the authority, and only the owner can read the files.
func TestMoreCertificates(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	certify(t, dir, "n1=10.0.0.1")
	authority := read(t, dir, sockets.AuthorityFile)
	certify(t, dir, "n2=10.0.0.2")
	if read(t, dir, sockets.AuthorityFile) != authority || read(t, dir, "n2/"+sockets.AuthorityFile) != authority {
		t.Error("there is another authority")
	}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if err == nil && runtime.GOOS != "windows" && info.Mode().Perm() != 0o600 {
			t.Errorf("%s has %v", path, info.Mode())
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
	for _, wrong := range []certs.Certificates{
		{Dir: dir},
		{Dir: "n1=10.0.0.1", Nodes: []string{"n2=10.0.0.2"}},
		{Dir: dir, Nodes: []string{"n1"}},
		{Dir: dir, Nodes: []string{"c1=10.0.0.1"}},
	} {
		if wrong.Validate() == nil {
			t.Errorf("%v is taken", wrong)
		}
	}
	byNode := certs.Certificates{Dir: dir + "/n1", Nodes: []string{"n3=10.0.0.3"}}
	if err := byNode.Make(io.Discard); err == nil {
		t.Error("a node makes members")
	}
}

func read(t *testing.T, dir, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, name))
	must(t, err)
	return string(text)
}
