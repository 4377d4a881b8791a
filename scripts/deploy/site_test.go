package deploy

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"

	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testcache"
	"maelraft/scripts/rig"
)

// root is the top of the repository.
const root = "../.."

// The directories that all three deployments use.
const (
	certsDir = "/etc/maelraft/certs"
	dataDir  = "/var/lib/maelraft"
)

// binDir receives the program, which the first test that needs it builds.
var binDir string

func TestMain(m *testing.M) {
	var err error
	if binDir, err = os.MkdirTemp("", "maelraft-deploy"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(binDir)
	m.Run()
}

var build = sync.OnceValues(func() ([]byte, error) {
	if err := testcache.DependOn("maelraft"); err != nil {
		return nil, err
	}
	program := filepath.Join(binDir, "maelraft")
	return exec.Command("go", "build", "-C", root, "-o", program, ".").CombinedOutput()
})

// site stands for the machines of one deployment.
type site struct {
	rig.Test
	bin               string
	port, metricsPort string // instead of 4000 and 9400
}

func newSite(t *testing.T) *site {
	short.Skip(t, "builds the program, and runs it in real time")
	if runtime.GOOS != "linux" {
		t.Skip("this test needs many loopback addresses")
	}
	t.Parallel()
	if out, err := build(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	s := &site{Test: rig.NewTest(t), bin: filepath.Join(binDir, "maelraft")}
	s.port, s.metricsPort = s.Rig.Port(), s.Rig.Port()
	return s
}

func (s *site) path(elements ...string) string {
	return filepath.Join(s.Rig.Dir, filepath.Join(elements...))
}

func (s *site) start(name string, argv []string) *rig.Process {
	s.Helper()
	process, err := s.Rig.Start(name, s.Rig.Command(argv...))
	s.Must(err)
	return process
}

// shell runs a command, followed by some text for the shell, such as a redirection.
func (s *site) shell(argv []string, rest string) error {
	_, err := s.Rig.Run(append([]string{"sh", "-c", `"$@" ` + rest, "sh"}, argv...)...)
	return err
}

// backup writes the file from which the manual restores.
func (s *site) backup(address string) {
	s.Helper()
	s.Must(s.Rig.Retry(s.bin, "backup", "--tls", "certs", address, "saved.backup"))
}

// restore runs the restore command under a heading of the manual, after some replacements.
func (s *site) restore(heading string, places *strings.Replacer) {
	s.Helper()
	arguments := regexp.MustCompile(` restore .*`).FindString(commandsOf(s.T, heading))
	s.Must(s.shell([]string{s.bin}, places.Replace(arguments)))
}

// waitForCertificate waits until the node at an address presents the certificate in a file.
func (s *site) waitForCertificate(address, file string) {
	s.Helper()
	want, _ := pem.Decode([]byte(readFile(s.T, file)))
	s.Must(rig.Until(func() error {
		conn, err := tls.Dial("tcp", address, s.tlsConfig())
		if err != nil {
			return err
		}
		defer conn.Close()
		if !bytes.Equal(conn.ConnectionState().PeerCertificates[0].Raw, want.Bytes) {
			return fmt.Errorf("%s does not present %s", address, file)
		}
		return nil
	}))
}

// wantExitWithoutDisk deletes a node's data while the cluster at an address takes writes. The node
// must exit, because neither systemd nor Docker restarts a process that runs.
func (s *site) wantExitWithoutDisk(node *rig.Process, dir, address string) {
	s.Helper()
	s.Must(os.RemoveAll(dir))
	client := http.Client{Transport: &http.Transport{TLSClientConfig: s.tlsConfig()}}
	defer client.CloseIdleConnections()
	s.Must(rig.Until(func() error {
		write := strings.NewReader(`{"type":"write","key":"lost","value":1}`)
		if response, err := client.Post("https://"+address, "", write); err == nil {
			response.Body.Close()
		}
		if node.IsRunning() {
			return errors.New("the node still runs without its data")
		}
		return nil
	}))
}

// client returns a client with the certificate in the directory certs.
func (s *site) client() *rig.Client { return rig.NewClient(s.tlsConfig()) }

func (s *site) tlsConfig() *tls.Config {
	s.Helper()
	file := s.path("certs", "client.pem")
	certificate, err := tls.LoadX509KeyPair(file, file)
	s.Must(err)
	config := &tls.Config{Certificates: []tls.Certificate{certificate}, RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM([]byte(readFile(s.T, s.path("certs", "ca.pem"))))
	return config
}

// probe sends a GET without TLS, as a kubelet does.
func probe(address, path string) error {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: rig.Timeout}
	response, err := client.Get("http://" + address + path)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s%s: %s", address, path, response.Status)
	}
	return nil
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
