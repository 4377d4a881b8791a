// Package oracle holds the checks that packages sim and explore share. It reimplements logic such
// as quorum counting, so that a bug in the nodes is not repeated in their checkers.
//
// It imports only package raft.
package oracle
