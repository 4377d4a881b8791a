// Package deploy contains only tests of the files beside it: a systemd unit, a Dockerfile and a
// Kubernetes manifest. The tests read the command lines and probes out of those files, and run them
// as processes on loopback addresses. See docs/cluster/deploy.md.
//
// The tests start, grow, restart, rescue and restore clusters, with TLS. For Kubernetes they paste
// the manual's commands into a shell, in their order, with a stand-in for kubectl, the StatefulSet
// and the Service. They never run systemd, its sandbox, runuser, Docker, a kubelet or its hooks,
// cluster DNS, volumes or Secrets.
//
// The tests also run the alerts of ../prometheus-rules.yml under Prometheus.
package deploy
