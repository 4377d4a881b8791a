package deploy

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"maelraft/scripts/rig"
)

// maxPods is how many pods the manifest has certificates for.
const maxPods = 5

// statefulSet stands in for Kubernetes. A pod is a process, and a volume is a directory.
type statefulSet struct {
	*site
	manifest    object
	container   container
	network     string            // pod i has the host network+i
	serviceHost string            // of the Service for clients
	config      map[string]string // by CONFIGMAP/KEY
	secrets     map[string]string // the directory of each Secret
	pods        []*rig.Process
	deleted     map[string]bool // the claims that go when their pod does
	restorePod  podSpec
	rescuePod   *rig.Process
	survivor    int // the pod whose volume rescuePod has

	// The hazards that a test may set up.
	cutsOutput bool   // kubectl exec drops the end of its output, without an error
	isEvicting bool   // a pod is in its preStop sleep, which only the budget shows
	cachesDNS  bool   // a peer cannot reach a recreated pod until status has shown that
	stalePod   string // the address of that pod
}

func newStatefulSet(s *site) *statefulSet {
	set := &statefulSet{
		site: s, serviceHost: s.Rig.Host(),
		manifest: readManifest(s.T, "kubernetes.yaml")["StatefulSet/maelraft"],
		config:   map[string]string{}, secrets: map[string]string{}, deleted: map[string]bool{},
	}
	set.container = set.manifest.Spec.Template.Spec.Containers[0]
	set.network = set.serviceHost[:strings.LastIndex(set.serviceHost, ".")] + ".10"
	set.startService()
	files, err := os.Getwd()
	s.Must(err)
	s.Must(os.Mkdir(s.path("scripts"), 0o755))
	s.Must(os.Symlink(files, s.path("scripts", "deploy")))
	return set
}

func (s *statefulSet) podName(i int) string { return fmt.Sprint(s.manifest.Metadata.Name, "-", i) }

func (s *statefulSet) host(i int) string { return fmt.Sprint(s.network, i) }

func (s *statefulSet) address(i int) string { return s.host(i) + ":" + s.port }

func (s *statefulSet) claim(i int) string {
	return s.manifest.Spec.VolumeClaimTemplates[0].Metadata.Name + "-" + s.podName(i)
}

// resolve replaces the names of pods and of the Service in a text, and the ports.
func (s *statefulSet) resolve(text string) string {
	pod := regexp.MustCompile(`maelraft-(\d|\$i)\.` + s.manifest.Spec.ServiceName + `\b`)
	return strings.NewReplacer(
		"=maelraft\n", "="+s.serviceHost+"\n", "maelraft:4000", s.serviceHost+":"+s.port,
		":4000", ":"+s.port, ":9400", ":"+s.metricsPort,
	).Replace(pod.ReplaceAllString(text, s.network+"${1}"))
}

// inPod returns a command line as it runs in pod i, whose variables have been expanded.
func (s *statefulSet) inPod(i int, argv []string) []string {
	places := []string{"0.0.0.0", s.host(i)}
	for _, mount := range s.container.VolumeMounts {
		places = append(places, mount.MountPath, s.path("volumes", mount.Name+"-"+s.podName(i)))
	}
	local := []string{filepath.Join(binDir, argv[0])}
	for _, arg := range argv[1:] {
		local = append(local, strings.NewReplacer(places...).Replace(s.resolve(arg)))
	}
	return local
}

// startPod mounts the volumes of pod i, and starts its container.
func (s *statefulSet) startPod(i int) *rig.Process {
	s.Helper()
	s.Must(os.MkdirAll(s.path("volumes", s.claim(i)), 0o755))
	s.mountSecrets(i)
	var variables []string
	for _, env := range s.container.Env {
		from := env.ValueFrom
		value := s.config[from.ConfigMapKeyRef.Name+"/"+from.ConfigMapKeyRef.Key]
		if from.FieldRef.FieldPath == "metadata.name" {
			value = s.podName(i)
		}
		variables = append(variables, "$("+env.Name+")", value)
	}
	argv := dockerCommand(s.T, "ENTRYPOINT")
	for _, arg := range s.container.Args {
		argv = append(argv, strings.NewReplacer(variables...).Replace(arg))
	}
	return s.start(s.podName(i), s.inPod(i, append(argv, "--faults"))) // for setFaults
}

// mountSecrets writes the current contents of the Secrets to the volumes of pod i.
func (s *statefulSet) mountSecrets(i int) {
	s.Helper()
	for _, volume := range s.manifest.Spec.Template.Spec.Volumes {
		for _, item := range volume.Secret.Items {
			content := readFile(s.T, s.path(s.secrets[volume.Secret.SecretName], item.Key))
			file := s.path("volumes", volume.Name+"-"+s.podName(i), item.Path)
			s.Must(os.MkdirAll(filepath.Dir(file), 0o755))
			s.Must(os.WriteFile(file, []byte(content), 0o640))
		}
	}
}

// stopPod stops pod i, and removes its claim if that has been deleted.
func (s *statefulSet) stopPod(i int) {
	s.Helper()
	if s.pods[i].IsRunning() {
		s.Must(s.pods[i].Stop())
	}
	if s.deleted[s.claim(i)] {
		delete(s.deleted, s.claim(i))
		s.Must(os.RemoveAll(s.path("volumes", s.claim(i))))
	}
}

// scale starts or stops pods. Each new one must pass its liveness probe before the next starts: a
// kubelet would kill a pod that fails it while it waits for the others.
func (s *statefulSet) scale(replicas int) {
	s.Helper()
	for i := len(s.pods); i < replicas; i++ {
		s.pods = append(s.pods, s.startPod(i))
		s.waitFor(i, s.container.LivenessProbe)
	}
	for i := len(s.pods) - 1; i >= replicas; i-- {
		s.stopPod(i)
	}
	s.pods = s.pods[:replicas]
}

// waitFor waits until pod i passes a probe. It restarts a container that exits, as a kubelet does.
func (s *statefulSet) waitFor(i int, p httpProbe) {
	s.Helper()
	s.Must(rig.Until(func() error {
		if !s.pods[i].IsRunning() {
			s.pods[i] = s.startPod(i)
		}
		return s.probe(i, p)
	}))
}

func (s *statefulSet) probe(i int, p httpProbe) error {
	for _, port := range s.container.Ports {
		if port.Name == p.HTTPGet.Port {
			return probe(s.resolve(s.host(i)+":"+port.ContainerPort), p.HTTPGet.Path)
		}
	}
	return fmt.Errorf("the container has no port %q", p.HTTPGet.Port)
}

// startService forwards the connections to the Service to the ready pods, in turn.
func (s *statefulSet) startService() {
	l, err := net.Listen("tcp", s.serviceHost+":"+s.port)
	s.Must(err)
	var serving sync.WaitGroup
	serving.Go(func() {
		for turn := 0; ; turn++ {
			client, err := l.Accept()
			if err != nil {
				return
			}
			go s.forward(client, turn)
		}
	})
	s.Cleanup(func() {
		_ = l.Close()
		serving.Wait()
	})
}

func (s *statefulSet) forward(client net.Conn, turn int) {
	defer client.Close()
	for n := range maxPods {
		i := (turn + n) % maxPods
		if s.probe(i, s.container.ReadinessProbe) != nil {
			continue
		}
		if pod, err := net.Dial("tcp", s.address(i)); err == nil {
			go func() {
				_, _ = io.Copy(pod, client)
				_ = pod.Close()
			}()
			_, _ = io.Copy(client, pod)
			return
		}
	}
}
