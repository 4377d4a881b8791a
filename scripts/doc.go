// Package scripts contains only tests of the repository as a whole, such as import rules and
// function complexity. Its directory also holds the development tools:
//
//   - maelstrom.sh runs the official Maelstrom.
//   - cluster.sh runs a cluster as if on three machines.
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
