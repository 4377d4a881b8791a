// Package docs holds the tests of the manual.
//
// Make test checks the links, the pages that comments and messages name, the list of packages and
// the troubleshooting page. The other tests take minutes and need the flag -full, which make
// docs-check passes.
//
// With the flag -release, which make compat passes, the examples are those of the latest release's
// manual, on the pages where they differ from today's. They still run against the work tree, and
// names_test.go checks that manual's Go names.
//
// The tag of a fenced block says how it is checked:
//
//   - console, in docs/: a line that starts with "$ " is a command, and the lines below it are its
//     output. The commands of a page run in order in one bash, in a new directory and on a terminal
//     of 80x24. expected_test.go says how the output is compared.
//   - Any tag with title=FILE, in docs/: the block is saved as that file before the page's next
//     command. With the tag diff, the block changes the file instead.
//   - go, without a title: a whole file is compiled in a module of its own. A block without a
//     package clause must be an excerpt of an example or of a Go file of the repository.
//   - sh, in the README: the blocks are run in order in one bash, in a fresh copy of the tree. A
//     line that ends in & starts a server, and a later line must kill it and wait for it.
//   - sh in other pages, text and all others: not checked here. Use sh for commands that need
//     another machine or program. Package deploy runs most of those in docs/cluster/deploy.md.
package docs
