// Package scripts contains only tests of the repository as a whole, such as import rules and
// function complexity. README.md lists the tools in its directory. This package is for maelraft's
// own use.
package scripts
