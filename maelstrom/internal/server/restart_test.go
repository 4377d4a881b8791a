package server

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"maelraft/internal/base/sockets"
)

// wantRestart checks what status and the metrics say about a restart of n1. An empty problem says
// that the node would return. The files must pass the check of a start exactly if they say so.
func (c secureCluster) wantRestart(problem string) {
	c.Helper()
	table := c.statusTable()
	if !strings.Contains(table, problem) || strings.Contains(table, "would") != (problem != "") {
		c.Errorf("want the problem %q:\n%s", problem, table)
	}
	_, page := c.get("side/metrics")
	if strings.Contains(page, "\nmaelraft_certificate_files_usable 1\n") != (problem == "") {
		c.Errorf("the metric does not agree with the problem %q", problem)
	}
	start := Options{ID: "n1", Peers: []string{"n1=n1:80"}, Listen: "127.0.0.1:80", TLS: c.dir}
	if err := start.validateNode(); (err != nil) != (problem == noStart) {
		c.Errorf("the problem is %q, but a start returns %v", problem, err)
	}
}

const noStart, cutOff = "would not start again", "would be cut off after a restart"

func TestStatusKnowsWhetherARestartWouldFail(t *testing.T) {
	type edit = func(secureCluster)
	edited := func(change func(*x509.Certificate)) edit {
		return func(c secureCluster) { reissue(c.T, c.dir, "n1", change) }
	}
	valid := func(from, until time.Duration) edit {
		return func(c secureCluster) { issue(c.T, c.dir, "n1", from, until) }
	}
	// foreign installs files of another authority, whose certificate lacks the host "service".
	foreign := func(c secureCluster, names ...string) {
		certify(c.T, c.dir+"/foreign", "n1=n1")
		for _, name := range names {
			c.write(name, read(c.T, c.dir+"/foreign/n1", name))
		}
	}
	type row struct {
		edit    edit
		problem string
	}
	rows := map[string]row{
		"a correct renewal":  {edited(hosts("n1", "service")), ""},
		"no host of clients": {edited(hosts("n1")), ""},
		"a damaged second authority": {func(c secureCluster) {
			ca := read(c.T, c.dir, sockets.AuthorityFile)
			c.write(sockets.AuthorityFile, ca+ca[:100])
		}, ""},
		"wrong host":        {edited(hosts("m1", "service")), noStart},
		"another node":      {edited(func(c *x509.Certificate) { c.Subject.CommonName = "n2" }), noStart},
		"expired":           {valid(-day, -time.Hour), noStart},
		"not valid yet":     {valid(time.Hour, day), noStart},
		"another key":       {func(c secureCluster) { foreign(c, sockets.NodeKeyFile) }, noStart},
		"another authority": {func(c secureCluster) { foreign(c, sockets.AuthorityFile) }, noStart},
		"a stray file that a start would prefer": {func(c secureCluster) {
			writeFile(c.T, c.dir, sockets.NodeFile, "")
		}, noStart},
		"only for servers": {edited(onlyForServers), cutOff},
		"an authority that peers lack": {func(c secureCluster) {
			foreign(c, sockets.NodeKeyFile, sockets.NodeFile)
			c.write(sockets.AuthorityFile, read(c.T, c.dir, sockets.AuthorityFile)+
				read(c.T, c.dir+"/foreign", sockets.AuthorityFile))
		}, cutOff},
	}
	for _, name := range credentialFiles {
		rows["garbage in "+name] = row{func(c secureCluster) { c.write(name, "garbage") }, noStart}
		rows["no "+name] = row{func(c secureCluster) {
			must(c.T, os.Remove(filepath.Join(c.dir, "n1", name)))
		}, noStart}
	}
	for name, test := range rows {
		t.Run(name, func(t *testing.T) {
			inSecureCluster(t, 2, func(c secureCluster) {
				reissue(c.T, c.dir, "n1", hosts("n1", "service"))
				awaitReload()
				c.presented(c.dir, "service")

				test.edit(c)
				c.wantRestart(test.problem) // a script may restart the node right after its check
				awaitReload()
				c.wantRestart(test.problem)

				must(c.T, os.RemoveAll(filepath.Join(c.dir, sockets.NodeFile)))
				certify(c.T, c.dir, "n1=n1", "n1=service")
				c.wantRestart("") // before the node has reloaded the files
			})
		})
	}
}

// The node would not trust its peer, so the handshake ends before the peer can reject it.
func TestStatusForbidsARestartWithAllFilesOfAnotherAuthority(t *testing.T) {
	inSecureCluster(t, 2, func(c secureCluster) {
		awaitReload()
		certify(c.T, c.dir+"/foreign", "n1=n1")
		for _, name := range credentialFiles {
			c.write(name, read(c.T, c.dir+"/foreign/n1", name))
		}
		c.wantRestart(cutOff)
	})
}

func TestStatusForbidsARestartUntilPeersHaveAnswered(t *testing.T) {
	for name, takeNoConnection := range map[string]func(*fakeNetwork){
		"the peer is silent": func(n *fakeNetwork) { n.listen("n2") },
		"the peer refuses":   func(n *fakeNetwork) { n.listen("n2").Close() },
	} {
		t.Run(name, func(t *testing.T) {
			inSecureCluster(t, 2, func(c secureCluster) {
				wantUnknown := func(want bool) {
					c.Helper()
					table := c.statusTable()
					if strings.Contains(table, sockets.ErrRestartUnknown.Error()) != want {
						c.Errorf("want an unknown result: %v\n%s", want, table)
					}
				}
				awaitReload()
				working := c.network.listeners["n2"]
				takeNoConnection(c.network) // the links stay up
				wantUnknown(false)

				certify(c.T, c.dir, "n1=n1")
				wantUnknown(true)
				time.Sleep(2 * sockets.DialTimeout)
				c.wantLogged(1, "certificates reloaded")
				wantUnknown(true)

				c.network.mu.Lock()
				c.network.listeners["n2"] = working
				c.network.mu.Unlock()
				time.Sleep(sockets.DialTimeout)
				wantUnknown(false)
				takeNoConnection(c.network) // the node remembers the answer
				wantUnknown(false)
			})
		})
	}
}
