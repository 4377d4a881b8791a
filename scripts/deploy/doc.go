// Package deploy contains only tests of the files beside it: a systemd unit, a Dockerfile and a
// Kubernetes manifest. The tests read the command lines and probes out of those files, and run them
// as processes on loopback addresses. See docs/deploy.md.
package deploy
