package deploy

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"maelraft/scripts/rig"
)

// paste runs commands of the manual against the stand-in.
func (s *statefulSet) paste(script string) error {
	s.Helper()
	deadline := time.Now().Add(3 * rig.Timeout)
	return paste(s.Rig, script, func(line string) string {
		switch program, arguments, _ := strings.Cut(line, " "); {
		case time.Now().After(deadline):
			return "exit 1"
		case program == "kubectl":
			return s.kubectl(arguments)
		case program == "sleep":
			return "true"
		}
		return runLocally
	})
}

// kubectl executes a command of the manual, and returns what is left to do for the shell.
func (s *statefulSet) kubectl(line string) string {
	s.Helper()
	var m []string
	is := matcher(line, &m)
	number := func(digit string) int {
		n, _ := strconv.Atoi(digit)
		return n
	}
	switch {
	case is(`create secret generic (\S+) --from-file=(\S+)`):
		s.secrets[m[1]] = m[2]
	case is(`create secret generic (\S+) --from-file=(\S+) --dry-run=client -o yaml`):
		return "echo " + m[1] + " " + m[2]
	case is(`replace -f -`):
		secret := strings.Fields(readFile(s.T, s.path("stdin.yaml")))
		s.secrets[secret[0]] = secret[1]
		for i := range s.pods {
			s.mountSecrets(i)
		}
	case is(`logs -l app.kubernetes.io/name=maelraft --prefix --tail=-1`):
		return "cat maelraft-?.log"
	case is(`create configmap (\S+) --from-literal=(\w+)=(\S+)`):
		s.config[m[1]+"/"+m[2]] = m[3]
	case is(`patch configmap (\S+) -p (.*)`):
		s.patchConfig(m[1], m[2])
	case is(`apply -f scripts/deploy/kubernetes.yaml`):
		s.scale(s.manifest.Spec.Replicas)
	case is(`scale statefulset maelraft --replicas=(\d)`):
		s.scale(number(m[1]))
	case is(`wait --for=jsonpath={.status.readyReplicas}=(\d) --timeout=\w+ statefulset/maelraft`):
		s.waitReady(number(m[1]))
	case is(`wait --for=jsonpath={.status.disruptionsAllowed}=1 pdb/maelraft`):
		s.isEvicting = false
		s.waitReady(len(s.pods))
	case is(`wait --for=delete --timeout=\w+ pod/maelraft-(\d)`):
		return strconv.FormatBool(number(m[1]) >= len(s.pods))
	case is(`delete pod maelraft-(\d)`):
		s.recreatePod(number(m[1]))
	case is(`delete pvc (\S+) --wait=false`):
		s.deleted[m[1]] = true
	case is(`delete pvc((?: data-\S+)+)( --ignore-not-found)?`):
		return strconv.FormatBool(s.deleteClaims(strings.Fields(m[1])) || m[2] != "")
	case is(`exec maelraft-(\d) -- (maelraft status .*)`) && s.cachesDNS:
		return s.status(s.inPod(number(m[1]), strings.Fields(m[2])))
	case is(`exec maelraft-(\d) -- (.*)`):
		return s.exec(s.inPod(number(m[1]), strings.Fields(m[2])))
	default:
		return s.kubectlForRecovery(line)
	}
	return "true"
}

// kubectlForRecovery is kubectl for the pods maelraft-rescue and maelraft-restore.
func (s *statefulSet) kubectlForRecovery(line string) string {
	s.Helper()
	var m []string
	switch is := matcher(line, &m); {
	case is(`apply -f -`):
		s.createRescuePod(readManifest(s.T, s.path("stdin.yaml")))
	case is(`exec maelraft-rescue -- (.*)`) && s.rescuePod.IsRunning():
		return s.exec(s.inPod(s.survivor, strings.Fields(m[1])))
	case is(`delete pod maelraft-rescue( maelraft-restore)? --ignore-not-found`):
		if s.rescuePod.IsRunning() {
			s.Must(s.rescuePod.Stop())
		}
	case is(`apply -f scripts/deploy/(kubernetes-restore.yaml)`):
		s.createRestorePod(readManifest(s.T, m[1]))
	case is(`attach -i maelraft-restore`):
		argv := slices.Concat(dockerCommand(s.T, "ENTRYPOINT"), s.restorePod.Containers[0].Args)
		return "'" + strings.Join(s.inPod(0, argv), "' '") + "'"
	case is(`(wait .* pod/|delete pod )maelraft-restore`): // attach runs the whole pod
	case is(`wait --for=condition=Ready --timeout=\w+ pod/maelraft-rescue`): // apply has waited
	default:
		s.Fatalf("the stand-in for kubectl does not know: %s", line)
	}
	return "true"
}

// matcher returns a function that matches a whole line against a pattern, and stores the groups.
func matcher(line string, groups *[]string) func(pattern string) bool {
	return func(pattern string) bool {
		*groups = regexp.MustCompile("^" + pattern + "$").FindStringSubmatch(line)
		return *groups != nil
	}
}

func (s *statefulSet) waitReady(replicas int) {
	s.Helper()
	for i := range replicas {
		s.waitFor(i, s.container.ReadinessProbe)
	}
}

// exec repeats a command until it succeeds, because an election may interrupt it on a busy machine.
func (s *statefulSet) exec(argv []string) string {
	s.Helper()
	s.Must(rig.Until(func() error { return rig.IgnoreRemoved(s.shell(argv, "> stdout")) }))
	if s.cutsOutput {
		return "head -c -1 stdout"
	}
	return "cat stdout"
}

// status runs that command once. The DNS cache expires when status has shown its effect.
func (s *statefulSet) status(argv []string) string {
	s.Helper()
	output, err := s.Rig.Run(argv...)
	if s.stalePod != "" && strings.Contains(output, "receives nothing from") {
		// If the old address drops packets, that is only a note for an address that was not given.
		if !slices.Contains(argv, s.stalePod) {
			s.Fatalf("status lacks the address %s: %s", s.stalePod, argv)
		}
		s.setFaults(s.stalePod, "{}")
		s.stalePod = ""
	}
	return strconv.FormatBool(err == nil)
}

func (s *statefulSet) setFaults(address, faults string) {
	s.Helper()
	client := http.Client{Transport: &http.Transport{TLSClientConfig: s.tlsConfig()}}
	defer client.CloseIdleConnections()
	response, err := client.Post("https://"+address+"/faults", "", strings.NewReader(faults))
	s.Must(err)
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		s.Fatalf("POST /faults: %s", response.Status)
	}
}

func (s *statefulSet) patchConfig(name, patch string) {
	var configMap struct{ Data map[string]string }
	s.Must(json.Unmarshal([]byte(patch), &configMap))
	for key, value := range configMap.Data {
		s.config[name+"/"+key] = value
	}
}

// deleteClaims reports whether all of the claims existed.
func (s *statefulSet) deleteClaims(claims []string) (existed bool) {
	s.Helper()
	if s.rescuePod.IsRunning() {
		s.Fatal("kubectl would wait for ever, because maelraft-rescue uses a claim")
	}
	existed = true
	for _, claim := range claims {
		if _, err := os.Stat(s.path("volumes", claim)); errors.Is(err, os.ErrNotExist) {
			existed = false
		}
		s.Must(os.RemoveAll(s.path("volumes", claim)))
	}
	return existed
}

// recreatePod replaces pod i, and waits until the new one is ready or has exited.
func (s *statefulSet) recreatePod(i int) {
	s.Helper()
	s.wantNoHazard()
	s.stopPod(i)
	s.pods[i] = s.startPod(i)
	s.Must(rig.Until(func() error {
		if !s.pods[i].IsRunning() {
			return nil
		}
		return s.probe(i, s.container.ReadinessProbe)
	}))
	if s.cachesDNS {
		s.stalePod = s.address(i)
		peer := s.podName((i + 1) % len(s.pods))
		s.setFaults(s.stalePod, fmt.Sprintf(`{"from":{%q:{"loss":1}}}`, peer))
	}
}

// wantNoHazard ends the test if the cluster cannot lose a pod, although all are ready.
func (s *statefulSet) wantNoHazard() {
	s.Helper()
	if s.isEvicting {
		s.Fatal("the commands do not wait for an eviction")
	}
	if s.stalePod != "" {
		s.Fatalf("the commands do not wait until all peers reach %s", s.stalePod)
	}
}

// createRestorePod checks that the pod of a restore has the volume of pod 0, in the same place.
func (s *statefulSet) createRestorePod(objects map[string]object) {
	s.Helper()
	s.restorePod = objects["Pod/maelraft-restore"].Spec.Pod
	_, hasClaim := objects["PersistentVolumeClaim/"+s.claim(0)]
	if !hasClaim || !s.mountsVolumeOf(s.restorePod, 0) {
		s.Fatalf("the pod does not mount a new %s: %+v", s.claim(0), s.restorePod)
	}
	s.Must(os.Mkdir(s.path("volumes", s.claim(0)), 0o755))
}

// createRescuePod finds the pod whose volume the pod of a rescue has, and starts its container.
func (s *statefulSet) createRescuePod(objects map[string]object) {
	s.Helper()
	pod := objects["Pod/maelraft-rescue"].Spec.Pod
	for s.survivor = 0; !s.mountsVolumeOf(pod, s.survivor); s.survivor++ {
		if s.survivor == maxPods {
			s.Fatalf("the pod does not mount the volume of a member: %+v", pod)
		}
	}
	address, scratch := s.Rig.Address(), pod.Containers[0].VolumeMounts[1].MountPath
	places := strings.NewReplacer("127.0.0.1:4000", address, scratch, s.path("scratch"))
	argv := []string{s.bin}
	for _, arg := range pod.Containers[0].Args {
		argv = append(argv, places.Replace(arg))
	}
	s.rescuePod = s.start("maelraft-rescue", argv)
	s.Must(rig.Until(func() error { return probe(address, "/livez") }))
}

// mountsVolumeOf reports whether a pod has the volume of pod i, in the same place.
func (s *statefulSet) mountsVolumeOf(pod podSpec, i int) bool {
	return pod.Volumes[0].Claim.Name == s.claim(i) &&
		pod.Containers[0].VolumeMounts[0] == s.container.VolumeMounts[0]
}
