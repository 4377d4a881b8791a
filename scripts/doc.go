// Package scripts contains only tests of the repository as a whole, such as import rules and
// function complexity. Its directory also holds the development tools. This package keeps working,
// but is not meant for use outside this repository.
//
// Tests of the product:
//
//   - mutants plants bugs: gallery checks that the tests catch them, and grading that the test
//     bench and its course do. Guards checks that the tests need each condition of Raft.
//   - official compares with other tools: dropin, tutorial and differential with the official
//     Maelstrom, histories with Knossos, Porcupine and Elle.
//   - explain checks that the test bench explains crashes and unflushed output, on a terminal.
//   - compat checks compatibility with earlier releases.
//   - replace replaces all nodes of a cluster under load, and restores a backup of it.
//   - mistakes makes an operator's mistakes on clusters under load.
//   - deploy has files for systemd, Docker and Kubernetes, and tests of them.
//   - docs checks the manual.
//   - maelstrom.sh runs the node under the official Maelstrom.
//   - cluster.sh runs a cluster as if on three machines.
//   - report_browser.sh opens reports in a browser.
//
// Measurements:
//
//   - measure takes figures for results/: bench compares speed and memory with peers, by running
//     etcd, peers, memory, map-node, which has no Raft, and etcd-raft-node, our comparison node on
//     etcd/raft. Availability compares maelraft and that node under faults, in virtual time.
//     Figures summarizes a run of the official Maelstrom.
//
// Support:
//
//   - rig runs nodes as processes.
//   - internal has what the measurements share: pages rewrites a section of a page in results/,
//     stats has the median, and usage reads the CPU time and the memory of a process.
//   - python finds the tests' interpreter. Short is deprecated; the tests use internal/short.
//   - tools pins the linters, and has the API comparison and the checks of the report's player.
//
// See docs/contributing.md.
package scripts
