package deploy

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

// object has the fields of Kubernetes objects that the tests use.
type object struct {
	Kind     string
	Metadata struct{ Name string }
	Spec     struct {
		ClusterIP                string                `yaml:"clusterIP"`
		PublishNotReadyAddresses bool                  `yaml:"publishNotReadyAddresses"`
		ServiceName              string                `yaml:"serviceName"`
		PodManagementPolicy      string                `yaml:"podManagementPolicy"`
		UpdateStrategy           struct{ Type string } `yaml:"updateStrategy"`
		Replicas                 int
		Selector                 map[string]any
		Template                 struct {
			Metadata struct{ Labels map[string]any }
			Spec     podSpec
		}
		VolumeClaimTemplates []object `yaml:"volumeClaimTemplates"`
		Pod                  podSpec  `yaml:",inline"`
	}
}

type podSpec struct {
	GracePeriod int `yaml:"terminationGracePeriodSeconds"`

	Containers []container
	Volumes    []struct {
		Name  string
		Claim struct {
			Name string `yaml:"claimName"`
		} `yaml:"persistentVolumeClaim"`
		Secret struct {
			SecretName string `yaml:"secretName"`
			Items      []struct{ Key, Path string }
		}
	}
}

type container struct {
	Args []string
	Env  []struct {
		Name      string
		ValueFrom struct {
			FieldRef struct {
				FieldPath string `yaml:"fieldPath"`
			} `yaml:"fieldRef"`
			ConfigMapKeyRef struct{ Name, Key string } `yaml:"configMapKeyRef"`
		} `yaml:"valueFrom"`
	}
	Ports []struct {
		Name          string
		ContainerPort string `yaml:"containerPort"`
	}
	Lifecycle struct {
		PreStop struct{ Sleep struct{ Seconds int } } `yaml:"preStop"`
	}
	LivenessProbe  httpProbe `yaml:"livenessProbe"`
	ReadinessProbe httpProbe `yaml:"readinessProbe"`
	VolumeMounts   []struct {
		Name      string
		MountPath string `yaml:"mountPath"`
	} `yaml:"volumeMounts"`
}

type httpProbe struct {
	HTTPGet struct{ Path, Port string } `yaml:"httpGet"`
}

// readManifest returns the objects in a file, by KIND/NAME.
func readManifest(t *testing.T, file string) map[string]object {
	objects := map[string]object{}
	for documents := yaml.NewDecoder(strings.NewReader(readFile(t, file))); ; {
		var o object
		if err := documents.Decode(&o); errors.Is(err, io.EOF) {
			return objects
		} else if err != nil {
			t.Fatal(err)
		}
		objects[o.Kind+"/"+o.Metadata.Name] = o
	}
}

// No pod is ready without a majority, so the pods must start and find each other before that. The
// stand-in for Kubernetes takes this for granted.
func TestPodsFindEachOtherBeforeTheyAreReady(t *testing.T) {
	objects := readManifest(t, "kubernetes.yaml")
	set := objects["StatefulSet/maelraft"].Spec
	peers := objects["Service/"+set.ServiceName].Spec
	if set.PodManagementPolicy != "Parallel" {
		t.Errorf("podManagementPolicy is %q, want Parallel", set.PodManagementPolicy)
	}
	if peers.ClusterIP != "None" || !peers.PublishNotReadyAddresses {
		t.Errorf("the Service %q must be headless, and publish unready pods", set.ServiceName)
	}
}

// With parallel pod management, a rolling update does not wait for pods with lower numbers.
func TestKubernetesDoesNotRollOutByItself(t *testing.T) {
	set := readManifest(t, "kubernetes.yaml")["StatefulSet/maelraft"].Spec
	if set.UpdateStrategy.Type != "OnDelete" {
		t.Errorf("updateStrategy is %q, want OnDelete", set.UpdateStrategy.Type)
	}
}

func TestEverySelectorMatchesThePods(t *testing.T) {
	objects := readManifest(t, "kubernetes.yaml")
	labels := objects["StatefulSet/maelraft"].Spec.Template.Metadata.Labels
	for name, o := range objects {
		selector := o.Spec.Selector
		if nested, ok := selector["matchLabels"].(map[string]any); ok {
			selector = nested
		}
		if len(selector) == 0 || !maps.Equal(selector, labels) {
			t.Errorf("%s selects %v, but the pods have %v", name, selector, labels)
		}
	}
}

// The budget allows an eviction while a peer may still have the old address of the last pod.
func TestStoppingPodOutlastsTheDNSCache(t *testing.T) {
	const dnsCache, reconnect = 30, 5 // seconds
	spec := readManifest(t, "kubernetes.yaml")["StatefulSet/maelraft"].Spec.Template.Spec
	sleep := spec.Containers[0].Lifecycle.PreStop.Sleep.Seconds
	if sleep < dnsCache+reconnect {
		t.Errorf("preStop sleeps %d s, want at least %d s", sleep, dnsCache+reconnect)
	}
	page := readFile(t, root+"/docs/cluster/deploy.md")
	if !strings.Contains(page, fmt.Sprintf("another %d s", sleep)) {
		t.Errorf("docs/cluster/deploy.md does not say that a pod serves for another %d s", sleep)
	}
}

func TestEveryRecipeWaitsForTheLongestStop(t *testing.T) {
	const longestStop = 46 // seconds; see docs/cluster/reference/serve.md
	unit, _ := strconv.Atoi(readSettings(t, "maelraft.service")["TimeoutStopSec"])
	spec := readManifest(t, "kubernetes.yaml")["StatefulSet/maelraft"].Spec.Template.Spec
	pod := spec.GracePeriod - spec.Containers[0].Lifecycle.PreStop.Sleep.Seconds
	page := readFile(t, root+"/docs/cluster/deploy.md")
	flag := regexp.MustCompile(`--stop-timeout \d+`).FindString(page)
	docker, _ := strconv.Atoi(strings.TrimPrefix(flag, "--stop-timeout "))
	if min(unit, pod, docker) <= longestStop {
		t.Errorf("systemd waits %d s, Kubernetes %d s, and Docker %d s", unit, pod, docker)
	}
}
