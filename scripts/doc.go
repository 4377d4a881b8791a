// Package scripts contains only tests of the repository as a whole, such as import rules and
// function complexity. README.md lists the tools in its directory. This package keeps working, but
// is not meant for use outside this repository.
package scripts
