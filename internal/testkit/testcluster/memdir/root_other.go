//go:build !linux

package memdir

func root() string { return "" }
