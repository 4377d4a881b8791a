package deploy

import (
	"fmt"
	"maps"
	"os"
	"strings"
	"testing"

	"maelraft/scripts/rig"
)

// readSettings returns the lines NAME=VALUE of a unit or an environment file. A line that is
// commented out has the name #NAME.
func readSettings(t *testing.T, file string) map[string]string {
	settings := map[string]string{}
	for line := range strings.Lines(strings.ReplaceAll(readFile(t, file), "\\\n", " ")) {
		if name, value, ok := strings.Cut(strings.TrimSpace(line), "="); ok {
			settings[name] = value
		}
	}
	return settings
}

// expandCommand follows systemd: a word $NAME becomes the words of the value, and ${NAME} stays
// within its word.
func expandCommand(line string, env map[string]string) (argv []string) {
	for word := range strings.FieldsSeq(line) {
		if value, ok := env[strings.TrimPrefix(word, "$")]; ok && word[0] == '$' {
			argv = append(argv, strings.Fields(value)...)
		} else {
			argv = append(argv, os.Expand(word, func(name string) string { return env[name] }))
		}
	}
	return argv
}

func TestUnitOwnsItsDataDirectory(t *testing.T) {
	unit := readSettings(t, "maelraft.service")
	state := "/var/lib/" + unit["StateDirectory"]
	if state != dataDir || !strings.Contains(unit["ExecStart"], "--data-dir "+state+" ") {
		t.Errorf("the unit may write only to %s, but runs %s", state, unit["ExecStart"])
	}
}

func TestUnitRestartsAfterEveryExit(t *testing.T) {
	if restart := readSettings(t, "maelraft.service")["Restart"]; restart != "always" {
		t.Errorf("Restart is %q, want always", restart)
	}
}

func TestUnitStartsRestartsJoinsAndRestores(t *testing.T) {
	s := newSite(t)
	unit, example := readSettings(t, "maelraft.service"), readSettings(t, "maelraft.env")
	hosts := map[int]string{}
	places := []string{":4000", ":" + s.port, ":9400", ":" + s.metricsPort}
	for i := 1; i <= 4; i++ {
		hosts[i] = s.Rig.Host()
		places = append(places, fmt.Sprint("10.0.0.", i), hosts[i])
		_, err := s.Rig.Run(s.bin, "certs", "certs", fmt.Sprintf("n%d=%s", i, hosts[i]))
		s.Must(err)
	}
	machine := func(i int) *strings.Replacer {
		name := fmt.Sprint("n", i)
		return strings.NewReplacer(append([]string{
			"/usr/local/bin/maelraft", s.bin, "127.0.0.1", hosts[i], "--id n1", "--id " + name,
			certsDir, s.path("certs", name), dataDir, s.path("disk", name),
		}, places...)...)
	}
	nodes := map[int]*rig.Process{}
	start := func(i int, cluster string) {
		name, env := fmt.Sprint("n", i), maps.Clone(example)
		env["NAME"], env["CLUSTER"] = name, cluster
		env["ADDRESS"] = strings.Replace(env["ADDRESS"], "10.0.0.1", hosts[i], 1)
		argv := expandCommand(unit["ExecStart"], env)
		for j := range argv {
			argv[j] = machine(i).Replace(argv[j])
		}
		nodes[i] = s.start(name, argv)
	}
	address := func(i int) string { return hosts[i] + ":" + s.port }
	client, values := s.client(), map[string]string{"key": "value"}

	start(1, example["CLUSTER"])
	start(2, example["CLUSTER"])
	start(3, example["CLUSTER"])
	s.Must(client.Write(address(1), values))

	start(4, example["#CLUSTER"])
	s.Must(client.WaitVoters(address(4), "n1", "n2", "n3", "n4"))
	s.Must(nodes[1].Stop())
	start(1, example["CLUSTER"])
	s.Must(client.WaitVoters(address(1), "n1", "n2", "n3", "n4"))
	for i, host := range hosts {
		s.Must(rig.Until(func() error { return probe(host+":"+s.metricsPort, "/readyz") }))
		s.Must(client.Verify(address(i), values))
	}

	// The unit reads the certificates where they are made, so the manual's install has no part.
	_, err := s.Rig.Run(s.bin, "certs", "certs", "n1="+hosts[1])
	s.Must(err)
	pid := map[string]string{"MAINPID": fmt.Sprint(nodes[1].PID())}
	reload := strings.Join(expandCommand(unit["ExecReload"], pid), " ")
	_, err = s.Rig.Run("sh", "-c", strings.TrimPrefix(reload, "/bin/"))
	s.Must(err)
	s.waitForCertificate(address(1), s.path("certs", "n1", "node.pem"))

	s.backup(address(1))
	s.wantExitWithoutDisk(nodes[4], s.path("disk", "n4"), address(1))
	for _, node := range nodes {
		node.Kill()
	}
	s.Must(os.RemoveAll(s.path("disk")))
	for i := 1; i <= 3; i++ {
		s.restore("Restoring under systemd", machine(i))
		start(i, example["CLUSTER"])
	}
	s.Must(client.Verify(address(3), values))
}
