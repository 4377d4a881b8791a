// Package store writes the directory of a run, and the links to it. A file that cannot be written
// changes no verdict: [Dir] collects such errors for a warning.
package store
