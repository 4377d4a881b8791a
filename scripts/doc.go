// Package scripts contains only tests of the repository as a whole, such as import rules and
// function complexity. README.md lists the tools in its directory.
package scripts
