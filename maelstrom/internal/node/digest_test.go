package node

import (
	"encoding/json"
	"testing"
)

func TestDefaultDigestIgnoresTheOrderOfMembers(t *testing.T) {
	of := func(text string) uint64 { return digest(json.RawMessage(text)) }
	if of(`{"a":1,"b":{"c":2,"d":3}}`) != of(`{"b":{"d":3, "c":2},"a":1}`) {
		t.Error("equal commands have different digests")
	}
	if of(`{"a":9007199254740993}`) == of(`{"a":9007199254740992}`) {
		t.Error("different commands have the same digest")
	}
}
