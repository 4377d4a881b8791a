// Package certs makes the TLS certificates of a cluster, and the authority that signs them.
package certs

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"maelraft/internal/base/naming"
	"maelraft/internal/base/sockets"
)

// authorityKeyFile has the key of the authority, which stays on the machine where it was made.
const authorityKeyFile = "ca.key"

const (
	day               = 24 * time.Hour
	clockSkew         = time.Hour // between machines
	authorityValidity = 3650 * day
	// Apple's TLS clients reject a certificate that is valid for more than 825 days.
	certificateValidity = 824 * day
)

// The key usage distinguishes nodes from clients.
var (
	forNodes   = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	forClients = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
)

// Certificates says which certificates to make, and where. The tags make it a kong command.
type Certificates struct {
	// Dir receives all files for --tls. If it already has an authority, that one is used.
	Dir string `arg:"" help:"Directory for the certificates. If it already has an authority, that one signs them."`
	// Nodes are like n1=10.0.0.1. A node that already has a certificate gets a new one.
	Nodes []string `arg:"" help:"Names and hosts of nodes, as in n1=10.0.0.1 n2=db2.example.org. Repeat a name to give it several hosts."`
}

// Validate checks the arguments. kong calls it.
func (c Certificates) Validate() error {
	if strings.Contains(c.Dir, "=") {
		return fmt.Errorf("the directory comes first, as in: maelraft certs ./certs %s", c.Dir)
	}
	_, _, err := parseHosts(c.Nodes)
	return err
}

// Make makes the certificates, and prints their paths to out.
func (c Certificates) Make(out io.Writer) error {
	ordered, hosts, err := parseHosts(c.Nodes)
	if err != nil {
		return err
	}
	_, err = os.Stat(filepath.Join(c.Dir, sockets.AuthorityFile))
	isNew := errors.Is(err, fs.ErrNotExist)
	ca, err := openAuthority(c.Dir)
	if err != nil {
		return err
	}
	certificate, key, err := ca.issue("client", nil, forClients)
	if err == nil {
		err = writePrivate(c.Dir, file{sockets.ClientFile, append(certificate, key...)})
	}
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "clients  %s and %s\n",
		filepath.Join(c.Dir, sockets.ClientFile), filepath.Join(c.Dir, sockets.AuthorityFile))
	for _, name := range ordered {
		dir := filepath.Join(c.Dir, name)
		if err := ca.writeNodeDir(dir, name, hosts[name]); err != nil {
			return err
		}
		fmt.Fprintf(out, "%-7s  %s, for %s\n", name, dir, strings.Join(hosts[name], " and "))
	}
	if isNew { // which is a mistake in a renewal
		fmt.Fprintln(out, "The authority is new. A renewal must use the same directory.")
	}
	return nil
}

// parseHosts reads a list like n1=10.0.0.1, or the list of --peers.
func parseHosts(nodes []string) (ordered []string, hosts map[string][]string, err error) {
	hosts = map[string][]string{}
	for node := range strings.SplitSeq(strings.Join(nodes, ","), ",") {
		name, address, _ := strings.Cut(node, "=")
		host := sockets.Host(address)
		if node == "" {
			return nil, nil, errors.New("name at least one node, as in n1=10.0.0.1")
		}
		if name == "" || host == "" {
			return nil, nil, fmt.Errorf("%q is not like n1=10.0.0.1", node)
		}
		if err := naming.CheckNode(name); err != nil {
			return nil, nil, err
		}
		if hosts[name] == nil {
			ordered = append(ordered, name)
		}
		hosts[name] = append(hosts[name], host)
	}
	return ordered, hosts, nil
}

// authority signs certificates.
type authority struct {
	certificate *x509.Certificate
	key         crypto.PrivateKey // nil while it signs its own certificate
}

// openAuthority returns the authority in a directory. It creates one if there is none.
func openAuthority(dir string) (authority, error) {
	path := filepath.Join(dir, sockets.AuthorityFile)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		own := newTemplate("maelraft", authorityValidity)
		own.IsCA, own.BasicConstraintsValid, own.KeyUsage = true, true, x509.KeyUsageCertSign
		certificate, key, err := authority{certificate: own}.sign(own)
		if err == nil {
			err = writePrivate(dir, file{authorityKeyFile, key}, file{sockets.AuthorityFile, certificate})
		}
		if err != nil {
			return authority{}, err
		}
	}
	pair, err := tls.LoadX509KeyPair(path, filepath.Join(dir, authorityKeyFile))
	if err != nil {
		return authority{}, fmt.Errorf("making certificates needs the key of the authority: %w", err)
	}
	return authority{pair.Leaf, pair.PrivateKey}, nil
}

// writeNodeDir writes the files that one node needs.
func (a authority) writeNodeDir(dir, name string, hosts []string) error {
	certificate, key, err := a.issue(name, hosts, forNodes)
	if err != nil {
		return err
	}
	return writePrivate(dir,
		file{sockets.NodeKeyFile, key}, file{sockets.NodeFile, certificate},
		file{sockets.AuthorityFile, encode("CERTIFICATE", a.certificate.Raw)})
}

// issue returns a certificate and its key.
func (a authority) issue(
	name string, hosts []string, usage []x509.ExtKeyUsage,
) (certificate, key []byte, err error) {
	template := newTemplate(name, certificateValidity)
	template.ExtKeyUsage = usage
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	return a.sign(template)
}

func newTemplate(name string, validity time.Duration) *x509.Certificate {
	now := time.Now()
	return &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: now.Add(-clockSkew), NotAfter: now.Add(validity),
	}
}

// sign makes a key, and a certificate for it.
func (a authority) sign(template *x509.Certificate) (certificate, key []byte, err error) {
	own, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	if a.key == nil {
		a.key = own
	}
	signed, err := x509.CreateCertificate(rand.Reader, template, a.certificate, own.Public(), a.key)
	if err != nil {
		return nil, nil, err
	}
	private, err := x509.MarshalPKCS8PrivateKey(own)
	return encode("CERTIFICATE", signed), encode("PRIVATE KEY", private), err
}

func encode(kind string, content []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: content})
}

type file struct {
	name    string
	content []byte
}

// writePrivate writes files that only their owner can read.
func writePrivate(dir string, files ...file) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for _, f := range files {
		if err := os.WriteFile(filepath.Join(dir, f.name), f.content, 0o600); err != nil {
			return err
		}
	}
	return nil
}
