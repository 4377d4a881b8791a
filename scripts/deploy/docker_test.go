package deploy

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/testkit/testcache"
	"maelraft/scripts/rig"
)

// readDockerfile returns the arguments of each instruction, in their order.
func readDockerfile(t *testing.T) map[string][]string {
	instructions := map[string][]string{}
	for line := range strings.Lines(strings.ReplaceAll(readFile(t, "Dockerfile"), "\\\n", " ")) {
		name, arguments, _ := strings.Cut(strings.TrimSpace(line), " ")
		instructions[name] = append(instructions[name], arguments)
	}
	return instructions
}

// dockerCommand returns the image's ENTRYPOINT or CMD.
func dockerCommand(t *testing.T, instruction string) (argv []string) {
	if err := json.Unmarshal([]byte(readDockerfile(t)[instruction][0]), &argv); err != nil {
		t.Fatalf("%s: %v", instruction, err)
	}
	return argv
}

func TestImageHasWhatTheBuildNeeds(t *testing.T) {
	instructions := readDockerfile(t)
	if from := instructions["FROM"][0]; !strings.HasPrefix(from, "golang:1 ") {
		t.Errorf("FROM %s is not the latest stable Go", from)
	}
	if err := testcache.DependOn("maelraft"); err != nil {
		t.Fatal(err)
	}
	packages, err := exec.Command("go", "list", "-deps", "maelraft").Output()
	if err != nil {
		t.Fatal(err)
	}
	for path := range strings.FieldsSeq(string(packages)) {
		path, isOurs := strings.CutPrefix(path, "maelraft/")
		top, _, _ := strings.Cut(path, "/")
		if isOurs && !slices.Contains(instructions["COPY"], top+" "+top) {
			t.Errorf("the Dockerfile does not copy %s", path)
		}
	}
}

func TestImageServesAndKeepsItsData(t *testing.T) {
	s := newSite(t)
	host := s.Rig.Host()
	_, err := s.Rig.Run(s.bin, "certs", "certs", "n1="+host)
	s.Must(err)
	container := strings.NewReplacer("127.0.0.1", host, "0.0.0.0", host,
		":4000", ":"+s.port, ":9400", ":"+s.metricsPort,
		certsDir, s.path("certs", "n1"), readDockerfile(t)["VOLUME"][0], s.path("volume"))
	argv := slices.Concat(dockerCommand(t, "ENTRYPOINT"), dockerCommand(t, "CMD"))
	for i := range argv {
		argv[i] = container.Replace(argv[i])
	}
	argv[0] = binDir + "/" + argv[0]
	client, values := s.client(), map[string]string{"key": "value"}

	node := s.start("n1", argv)
	s.Must(client.Write(host+":"+s.port, values))
	s.Must(node.Stop())
	node = s.start("n1", argv)
	s.Must(rig.Until(func() error { return probe(host+":"+s.metricsPort, "/readyz") }))
	s.Must(client.Verify(host+":"+s.port, values))
	_, err = s.Rig.Run(s.bin, "inspect", s.path("volume", "n1"))
	s.Must(err)

	renewal := strings.ReplaceAll(commandsOf(t, "Renewing under Docker"), "sudo ", "")
	s.Must(paste(s.Rig, container.Replace(renewal), func(string) string { return runLocally }))
	s.waitForCertificate(host+":"+s.port, s.path("certs", "n1", "node.pem"))

	s.backup(host + ":" + s.port)
	if !slices.Contains(argv, "--exit-on-failure") {
		t.Error("Docker would not restart a node that has failed")
	}
	// The node stays up without its volume, because Docker would restart it with an empty state.
	s.Must(rig.Until(func() error { return os.RemoveAll(s.path("volume")) }))
	s.Must(rig.Until(func() error {
		out, _ := s.Rig.Run(s.bin, "status", "--tls", "certs", host+":"+s.port)
		if !strings.Contains(out, "A restart cannot bring the log back") {
			return errors.New("status says: " + out)
		}
		return nil
	}))
	node.Kill()
	s.restore("Restoring under Docker", container)
	s.start("n1", argv)
	s.Must(client.Verify(host+":"+s.port, values))
}
