// Package scripts contains only tests of the repository as a whole, such as import rules and
// function complexity. Its directory also holds the development tools:
//
//   - maelstrom.sh runs the official Maelstrom.
//   - cluster.sh runs a cluster as if on three machines.
//   - replace replaces all nodes of a cluster under load, and restores a backup of it.
//   - deploy has files for systemd, Docker and Kubernetes, and tests of them.
//   - rig runs nodes as processes, for replace, deploy and compat.
//   - report_browser.sh opens reports in a browser.
//   - gallery checks that the tests catch a list of mutants.
//   - tutorial compares exit codes with the official Maelstrom on its tutorial.
//   - compat checks compatibility with earlier releases.
//   - tools pins the versions of the linters.
//   - bench compares speed and memory with peers and with targets.
//   - etcd, figures, messages and peers take measurements for results/.
//
// See docs/contributing.md.
package scripts
