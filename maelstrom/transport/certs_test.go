package transport

import (
	"crypto/tls"
	"path/filepath"
	"testing"

	"maelraft/internal/base/sockets"
)

// Apple's TLS clients reject a server whose certificate is valid for more than 825 days.
func TestCertificatesSuitApple(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	certify(t, dir, "n1=127.0.0.1")
	pair, err := tls.LoadX509KeyPair(
		filepath.Join(dir, "n1", sockets.NodeFile), filepath.Join(dir, "n1", sockets.NodeKeyFile))
	must(t, err)
	if validity := pair.Leaf.NotAfter.Sub(pair.Leaf.NotBefore); validity > 825*day {
		t.Errorf("the certificate is valid for %d days", validity/day)
	}
}
