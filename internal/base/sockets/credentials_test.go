package sockets

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// watchOnce returns what n1 logs about a certificate that is its own authority. The authority's
// file ends with the first bytes of a second copy.
func watchOnce(t *testing.T, extra int, usages ...x509.ExtKeyUsage) string {
	public, private, keyErr := ed25519.GenerateKey(rand.Reader)
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "n1"}, DNSNames: []string{"n1"}, ExtKeyUsage: usages,
		NotAfter: time.Now().AddDate(1, 0, 0),
	}
	der, createErr := x509.CreateCertificate(rand.Reader, template, template, public, private)
	key, marshalErr := x509.MarshalPKCS8PrivateKey(private)
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	dir := t.TempDir()
	write := func(name string, text []byte) error {
		return os.WriteFile(filepath.Join(dir, name), text, 0o600)
	}
	if err := errors.Join(keyErr, createErr, marshalErr, write(NodeFile, certificate),
		write(AuthorityFile, slices.Concat(certificate, certificate[:extra])),
		write(NodeKeyFile, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})),
	); err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	NodeCredentials(dir, "n1").Watch(ended, Holder{Name: "n1", Address: "n1:4000"}, nil,
		slog.New(slog.NewTextHandler(&log, nil)))
	return log.String()
}

func TestFaultsOfCertificatesAreLoggedWithTheirCause(t *testing.T) {
	const server, client = x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth
	for want, log := range map[string]string{
		"lacks the extended key usage serverAuth": watchOnce(t, 0),
		"extended key usage clientAuth":           watchOnce(t, 0, server),
		"truncated or malformed":                  watchOnce(t, 100, server, client),
	} {
		if !strings.Contains(log, want) {
			t.Errorf("got %s, want %q", log, want)
		}
	}
	if log := watchOnce(t, 0, server, client); strings.Contains(log, "reason") {
		t.Errorf("valid files: %s", log)
	}
}
