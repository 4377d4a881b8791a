// Package docs holds the tests of the manual. The links, and the pages that Go comments name, are
// checked in make test. The other tests take minutes and need the flag -full, which make docs-check
// passes: they compile the Go examples, run the README's commands and run the example service.
//
// The tag of a fenced block says how it is checked:
//
//   - go: a whole file, which is compiled in a module of its own. A test is run, with the program
//     that precedes it. A block without a package clause must be an excerpt of such an example or
//     of a Go file of the repository.
//   - sh, in the README: the blocks are run in order in one bash, in a fresh copy of the tree. A
//     line that ends in & starts a server, and a later line must kill it and wait for it.
//   - text, console and all others: not checked.
package docs
