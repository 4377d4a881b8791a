package main

import (
	"testing"

	"maelraft/maelstrom/service/servicetest"
)

// A difference between nodes of these versions would otherwise not be the product's fault.
func TestCorrectVersions(t *testing.T) {
	requests := []string{
		`{"type":"add","element":1}`, `{"type":"add","element":2}`, `{"type":"issue"}`,
		`{"type":"scale","by":1e308}`, `{"type":"split"}`, `{"type":"read"}`,
	}
	servicetest.Check(t, first("first"), requests...)
	requests = append(requests, `{"type":"issue","ticket":0}`, `{"type":"revoke"}`)
	servicetest.Check(t, second(), requests...)
}
