package deploy

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"maelraft/scripts/rig"
)

// The test follows the manual. After each section, the pods are the voters and have all data.
func TestKubernetesAsInTheManual(t *testing.T) {
	s := newStatefulSet(newSite(t))
	script := "PATH=" + binDir + ":$PATH\n" + s.resolve(commandsOf(t, "Certificates"))
	_, err := s.Rig.Run("sh", "-ec", script)
	s.Must(err)
	client, values := s.client(), map[string]string{}
	check := func(step string, replicas int) {
		t.Helper()
		values[step] = "written"
		s.Must(client.Write(s.resolve("maelraft:4000"), map[string]string{step: values[step]}))
		var names []string
		for i := range replicas {
			names = append(names, s.podName(i))
		}
		for i := range replicas {
			s.Must(client.WaitVoters(s.host(i)+":"+s.port, names...))
			s.Must(client.Verify(s.host(i)+":"+s.port, values))
			s.Must(s.probe(i, s.container.LivenessProbe))
		}
	}
	for _, section := range []struct {
		heading  string
		replicas int
	}{
		{"Starting the cluster", 3},
		{"Restarting and upgrading", 3},
		{"Replacing a lost volume", 3},
		{"Scaling up", 5},
		{"Scaling down", 3},
		{"Taking a backup", 3},
	} {
		t.Log(section.heading)
		for line := range strings.Lines(unroll(commandsOf(t, section.heading))) {
			s.kubectl(strings.TrimSpace(line))
		}
		if section.heading == "Replacing a lost volume" { // a repeated removal spares the new pod
			removal := regexp.MustCompile(`.* member remove .*`)
			s.kubectl(removal.FindString(commandsOf(t, section.heading)))
		}
		check(section.heading, section.replicas)
	}

	t.Log("all pods restart with --join, while the Service has no ready pod")
	s.scale(0)
	s.scale(3)
	check("restart", 3)

	t.Log("a failed backup keeps the last one, which is then restored")
	_, redirection, _ := strings.Cut(commandsOf(t, "Taking a backup"), ">")
	if s.shell([]string{"false"}, ">"+redirection) == nil {
		t.Error("a failed backup exits with code 0")
	}
	for line := range strings.Lines(commandsOf(t, "Restoring a backup")) {
		s.kubectl(strings.TrimSpace(line))
	}
	delete(values, "Taking a backup") // both were written after the backup
	delete(values, "restart")
	check("restore", 3)
}

// commandsOf returns the first block of commands under a heading of the manual.
func commandsOf(t *testing.T, heading string) string {
	_, section, _ := strings.Cut(readFile(t, root+"/docs/deploy.md"), "### "+heading+"\n")
	_, block, _ := strings.Cut(section, "```sh\n")
	block, _, found := strings.Cut(block, "```")
	if !found {
		t.Fatalf("docs/deploy.md has no commands under %q", heading)
	}
	return strings.ReplaceAll(block, "\\\n", "")
}

// unroll replaces the shell's loops by their commands. The stand-in's commands wait by themselves.
func unroll(script string) string {
	script = regexp.MustCompile(`until (.*); do\s+sleep \d+\s+done`).ReplaceAllString(script, "$1")
	loop := regexp.MustCompile(`(?s)for i in ([\d ]+); do\n(.*?)done\n`)
	return loop.ReplaceAllStringFunc(script, func(text string) (commands string) {
		m := loop.FindStringSubmatch(text)
		for i := range strings.FieldsSeq(m[1]) {
			commands += strings.ReplaceAll(m[2], "$i", i)
		}
		return commands
	})
}

// kubectl executes a command of the manual.
func (s *statefulSet) kubectl(line string) {
	s.Helper()
	var m []string
	is := func(pattern string) bool {
		m = regexp.MustCompile("^kubectl " + pattern + "$").FindStringSubmatch(line)
		return m != nil
	}
	number := func(digit string) int {
		n, _ := strconv.Atoi(digit)
		return n
	}
	switch {
	case is(`create secret generic (\S+) --from-file=(\S+)`):
		s.secrets[m[1]] = m[2]
	case is(`create configmap (\S+) --from-literal=(\w+)=(\S+)`):
		s.config[m[1]+"/"+m[2]] = m[3]
	case is(`patch configmap (\S+) -p '(.*)'`):
		s.patchConfig(m[1], m[2])
	case is(`apply -f scripts/deploy/kubernetes.yaml`):
		s.scale(s.manifest.Spec.Replicas)
	case is(`scale statefulset maelraft --replicas=(\d)`):
		s.scale(number(m[1]))
	case is(`wait --for=jsonpath='{.status.readyReplicas}'=(\d) ` +
		`--timeout=\w+ statefulset/maelraft`):
		for i := range number(m[1]) {
			s.waitFor(i, s.container.ReadinessProbe)
		}
	case is(`wait --for=condition=Ready((?: pod/maelraft-\d)+)`):
		for pod := range strings.FieldsSeq(m[1]) {
			s.waitFor(number(pod[len(pod)-1:]), s.container.ReadinessProbe)
		}
	case is(`delete pod maelraft-(\d)`):
		s.recreatePod(number(m[1]))
	case is(`delete pvc (\S+) --wait=false`):
		s.deleted[m[1]] = true
	case is(`delete pvc ([^-]\S* ?)+`):
		for _, claim := range strings.Fields(line)[3:] {
			s.Must(os.Rename(s.path("volumes", claim), s.path("deleted-"+claim)))
		}
	case is(`exec maelraft-(\d) -- ([^>]*)(.*)`):
		argv := s.inPod(number(m[1]), strings.Fields(m[2]))
		s.Must(rig.Until(func() error { return rig.IgnoreRemoved(s.shell(argv, m[3])) }))
	case is(`apply -f scripts/deploy/(kubernetes-restore.yaml)`):
		s.createRestorePod(readManifest(s.T, m[1]))
	case is(`attach -i maelraft-restore (<.*)`):
		argv := slices.Concat(dockerCommand(s.T, "ENTRYPOINT"), s.restorePod.Containers[0].Args)
		s.Must(s.shell(s.inPod(0, argv), m[1]))
	case is(`(wait .* pod/|delete pod )maelraft-restore`): // attach runs the whole pod
	default:
		s.Fatalf("the stand-in for kubectl does not know: %s", line)
	}
}

func (s *statefulSet) patchConfig(name, patch string) {
	var configMap struct{ Data map[string]string }
	s.Must(json.Unmarshal([]byte(patch), &configMap))
	for key, value := range configMap.Data {
		s.config[name+"/"+key] = value
	}
}

// recreatePod replaces pod i, and waits until the new one is ready or has exited.
func (s *statefulSet) recreatePod(i int) {
	s.Helper()
	s.stopPod(i)
	s.pods[i] = s.startPod(i)
	s.Must(rig.Until(func() error {
		if !s.pods[i].IsRunning() {
			return nil
		}
		return s.probe(i, s.container.ReadinessProbe)
	}))
}

// createRestorePod checks that the pod of a restore has the volume of pod 0, in the same place.
func (s *statefulSet) createRestorePod(objects map[string]object) {
	s.Helper()
	s.restorePod = objects["Pod/maelraft-restore"].Spec.Pod
	_, hasClaim := objects["PersistentVolumeClaim/"+s.claim(0)]
	if !hasClaim || s.restorePod.Volumes[0].Claim.Name != s.claim(0) ||
		s.restorePod.Containers[0].VolumeMounts[0] != s.container.VolumeMounts[0] {
		s.Fatalf("the pod does not mount a new %s: %+v", s.claim(0), s.restorePod)
	}
	s.Must(os.Mkdir(s.path("volumes", s.claim(0)), 0o755))
}
