package deploy

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"maelraft/scripts/rig"
)

// The test follows the manual. After each section, the pods are the voters and have all data.
func TestKubernetesAsInTheManual(t *testing.T) {
	s := newStatefulSet(newSite(t))
	s.makeCertificates()
	client, values := s.client(), map[string]string{}
	write := func(address, key string) {
		t.Helper()
		values[key] = "written"
		s.Must(client.Write(address, map[string]string{key: values[key]}))
	}
	check := func(step string, replicas int) {
		t.Helper()
		write(s.resolve("maelraft:4000"), step)
		var names []string
		for i := range replicas {
			names = append(names, s.podName(i))
		}
		for i := range replicas {
			s.Must(client.WaitVoters(s.address(i), names...))
			s.Must(client.Verify(s.address(i), values))
			s.Must(s.probe(i, s.container.LivenessProbe))
		}
	}
	follow := func(heading string, replicas int) {
		t.Helper()
		t.Log(heading)
		s.Must(s.paste(commandsOf(t, heading)))
		s.wantNoHazard()
		check(heading, replicas)
	}

	follow("Starting the cluster", 3)

	s.isEvicting, s.cachesDNS = true, true
	follow("Restarting and upgrading", 3)
	s.cachesDNS = false

	follow("Replacing a lost volume", 3)
	removal := regexp.MustCompile(`(.* member remove .*) &&`)
	s.Must(s.paste(removal.FindStringSubmatch(commandsOf(t, "Replacing a lost volume"))[1]))
	check("a repeated removal spares the new pod", 3)

	follow("Scaling up", 5)
	follow("Scaling down", 3)
	s.renewCertificates()
	follow("Taking a backup", 3)

	t.Log("a backup that fails or is cut short keeps the last one")
	backup, last := commandsOf(t, "Taking a backup"), readFile(t, s.path("saved.backup"))
	if paste(s.Rig, backup, func(string) string { return "false" }) == nil {
		t.Error("a failed backup exits with code 0")
	}
	s.wantCutOutputToFail(backup)
	if readFile(t, s.path("saved.backup")) != last {
		t.Error("saved.backup has changed")
	}

	t.Log("all pods restart with --join, while the Service has no ready pod")
	s.scale(0)
	s.scale(3)
	check("restart", 3)

	t.Log("only maelraft-1 survives, with writes that the backup lacks")
	s.loseVolume(2)
	write(s.address(1), "the last write") // it needs both remaining pods
	s.loseVolume(0)
	rescue := blocksOf(t, "Rescuing the data of a survivor")
	restore := commandsOf(t, "Restoring a backup")
	s.wantCutOutputToFail(rescue[0] + rescue[1] + restore)
	s.Must(s.paste(rescue[0] + rescue[1] + restore))
	check("restore", 3)
}

func (s *statefulSet) makeCertificates() {
	s.Helper()
	s.Must(s.paste("set -e\n" + s.resolve(commandsOf(s.T, "Certificates"))))
}

// renewCertificates follows the manual, and checks that each pod takes its new certificate.
func (s *statefulSet) renewCertificates() {
	s.Helper()
	s.makeCertificates()
	commands := commandsOf(s.T, "Renewing under Kubernetes")
	replacement, logs, _ := strings.Cut(commands, "kubectl logs")
	s.Must(s.paste(replacement))
	for i := range s.pods {
		s.waitForCertificate(s.address(i), s.path("certs", s.podName(i), "node.pem"))
	}
	search := "{ kubectl logs" + logs + "} | grep -q 'certificates reloaded.*expires'"
	s.Must(rig.Until(func() error { return s.paste(search) }))
}

// loseVolume kills pod i, and deletes its claim.
func (s *statefulSet) loseVolume(i int) {
	s.Helper()
	s.pods[i].Kill()
	s.Must(os.RemoveAll(s.path("volumes", s.claim(i))))
}

// wantCutOutputToFail runs commands while kubectl exec drops the last byte of its output.
func (s *statefulSet) wantCutOutputToFail(script string) {
	s.Helper()
	s.cutsOutput = true
	if s.paste(script) == nil {
		s.Fatalf("a truncated backup goes unnoticed:\n%s", script)
	}
	s.cutsOutput = false
}

// Each command of a recipe fails in turn. No volume may be deleted after that, and none at all if
// the command is one of maelraft, which proves that the data is safe elsewhere.
func TestFailedStepDeletesNoVolume(t *testing.T) {
	const earlierChoice = "touch saved.backup; backup=saved.backup\n"
	runsMaelraft := regexp.MustCompile(`(^|-- )maelraft `)
	restore := commandsOf(t, "Restoring a backup")
	for name, script := range map[string]string{
		"replace":    commandsOf(t, "Replacing a lost volume"),
		"scale down": commandsOf(t, "Scaling down"),
		"restore":    earlierChoice + restore,
		"rescue":     earlierChoice + blocksOf(t, "Rescuing the data of a survivor")[1] + restore,
	} {
		deletes := func(line string) bool { return strings.HasPrefix(line, "kubectl delete pvc") }
		all := dryRun(t, script, -1)
		if !slices.ContainsFunc(all, deletes) {
			t.Errorf("%s deletes no volume without a failure: %q", name, all)
		}
		for i, failing := range all {
			lines := dryRun(t, script, i)
			if !runsMaelraft.MatchString(failing) {
				lines = lines[i+1:]
			}
			if slices.ContainsFunc(lines, deletes) {
				t.Errorf("%s deletes a volume although this fails: %s", name, failing)
			}
		}
	}
}

// dryRun returns the commands that a script runs if the one at an index fails.
func dryRun(t *testing.T, script string, failing int) (lines []string) {
	_ = paste(rig.New(t.TempDir()), script, func(line string) string {
		lines = append(lines, line)
		switch {
		case len(lines)-1 == failing:
			return "false"
		case strings.HasPrefix(line, "maelraft restore"):
			return `test -f "$3" && mkdir backup.check`
		}
		return "true"
	})
	return lines
}
