//go:build !linux

package systemtest

func askForRing() {}
