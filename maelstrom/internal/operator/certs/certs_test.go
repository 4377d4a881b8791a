package certs

import (
	"crypto/tls"
	"io"
	"path/filepath"
	"testing"

	"maelraft/internal/base/sockets"
)

// Apple's TLS clients reject a server whose certificate is valid for more than 825 days.
func TestCertificatesSuitApple(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := (Certificates{dir, []string{"n1=127.0.0.1"}}).Make(io.Discard); err != nil {
		t.Fatal(err)
	}
	pair, err := tls.LoadX509KeyPair(
		filepath.Join(dir, "n1", sockets.NodeFile), filepath.Join(dir, "n1", sockets.NodeKeyFile))
	if err != nil {
		t.Fatal(err)
	}
	if validity := pair.Leaf.NotAfter.Sub(pair.Leaf.NotBefore); validity > 825*day {
		t.Errorf("the certificate is valid for %d days", validity/day)
	}
}
