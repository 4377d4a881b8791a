package systemtest

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/internal/backend/drops"
)

const (
	writeSeven = `{"type":"write","key":1,"value":7}`
	readSeven  = `{"type":"read","key":1}`
)

// withAndWithoutFrames runs a test on a cluster that sends JSON, and on one that sends frames.
func withAndWithoutFrames(t *testing.T, test func(*testing.T, *dynamicCluster)) {
	for _, frames := range []bool{false, true} {
		t.Run(fmt.Sprint("frames=", frames), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { test(t, startDynamicCluster(t, frames)) })
		})
	}
}

func TestNewIncarnationTakesARemovedName(t *testing.T) {
	withAndWithoutFrames(t, func(t *testing.T, c *dynamicCluster) {
		c.wantReported("n2", "n1//voter n2//voter n3//voter")
		c.wantText("n3", writeSeven, "write_ok")
		c.stop("n3")
		c.wantText("n2", `{"type":"add_voter","node":"n3@`+incarnationA+`"}`, `"code":21`)
		c.wantText("n2", `{"type":"remove","node":"n3"}`, `"voters":["n1","n2"]`)
		if n := c.withIDs.Load(); n > 0 {
			t.Errorf("plain members have sent %d messages with IDs", n)
		}

		c.join("n3", incarnationA)
		for _, name := range []string{"n1", "n2", "n3"} {
			c.wantReported(name, "n1//voter n2//voter n3@"+incarnationA+"/n3:1/voter")
		}
		c.wantText("n2", `{"type":"transfer","node":"n3"}`, `"leader":"n3",`)
		c.stop("n1")
		c.wantText("n2", readSeven, `"value":7`)
		c.wantText("n3", `{"type":"status"}`, `"voted_for":"n3","leader":"n3"`)
		c.wantText("n3", `{"type":"configuration"}`, `"voters":["n1","n2","n3"]`)
	})
}

// The front end delivers the member's messages to another node of its name, also through a relay.
func TestMessagesForAnotherIncarnationAreDropped(t *testing.T) {
	withAndWithoutFrames(t, func(t *testing.T, c *dynamicCluster) {
		c.join("n4", incarnationA)
		for _, c2 := range []struct {
			name, incarnation string
			relayed           bool
		}{
			{"n4", incarnationB, false},
			{"n4", "", false},
			{"n4", incarnationB, true},
			{"n3", incarnationB, false},
		} {
			c.cutAll(none)
			c.Cut("n1", c2.name, c2.relayed)
			if c2.name == "n3" {
				c.wantText("n1", `{"type":"remove","node":"n4"}`, "remove_ok")
			}
			c.launchAs(c2.name, c2.incarnation)
			c.wantText("n1", writeSeven, "write_ok")
			time.Sleep(3 * time.Second)
			c.wantText(c2.name, `{"type":"status"}`, `"last":0,`)
			if c.status(c2.name).Dropped[drops.WrongIncarnation] == 0 {
				t.Errorf("%+v has dropped nothing", c2)
			}
		}
	})
}

// Only n4, which is in no node's initial list, connects the leader with n2.
func TestJoinedNodeRelays(t *testing.T) {
	withAndWithoutFrames(t, func(_ *testing.T, c *dynamicCluster) {
		c.join("n4", incarnationA)
		c.stop("n3")
		c.wantText("n1", `{"type":"remove","node":"n3"}`, "remove_ok")
		c.cutAll(func(from, to int) bool { return five[from] != "n4" && five[to] != "n4" })
		time.Sleep(3 * time.Second)
		c.wantText("n2", writeSeven, "write_ok")
		c.wantText("n2", `{"type":"status"}`, `"leader":"n1","has_leader":true`)
	})
}

// The removed leader answers its own removal, and then forwards to a member that has joined.
func TestRemovedNodeForwardsToJoinedMembers(t *testing.T) {
	withAndWithoutFrames(t, func(_ *testing.T, c *dynamicCluster) {
		c.join("n4", incarnationA)
		c.wantText("n1", `{"type":"replace","voters":["n4"]}`, `"voters":["n4"]`)
		c.wantText("n1", writeSeven, "write_ok")
		c.wantText("n2", readSeven, `"value":7`)
		c.wantText("n4", `{"type":"set_addresses","addresses":{"n4":"new:2"}}`, "set_addresses_ok")
		c.wantReported("n4", "n4@"+incarnationA+"/new:2/voter")
	})
}

// n2 has missed the replacement of n3, and must not report the removal of the old one.
func TestNameIsResolvedInTheCurrentConfiguration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startDynamicCluster(t, false)
		c.join("n4", incarnationA)
		c.join("n5", incarnationA)
		c.isolate("n2", true)
		c.wantText("n1", `{"type":"remove","node":"n3"}`, "remove_ok")
		c.join("n3", incarnationB)
		c.isolate("n2", false)
		c.wantText("n2", `{"type":"remove","node":"n3"}`, `"voters":["n1","n2","n4","n5"]`)
	})
}

func TestRequestsWithIDsAndAddresses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startDynamicCluster(t, false)
		c.join("n4", incarnationA)
		for _, step := range [][2]string{
			{`{"type":"add_voter","node":"n4"}`, "add_voter_ok"},
			{`{"type":"add_voter","node":"n4","address":"n4:1"}`, "add_voter_ok"},
			{`{"type":"add_voter","node":"n4","address":"other:1"}`, `"code":21`},
			{`{"type":"add_learner","node":"n4@` + incarnationB + `","address":"n4:1"}`, `"code":21`},
			{`{"type":"promote","node":"n4@` + incarnationB + `"}`, `"code":20`},
			{`{"type":"remove","node":"n4@` + incarnationB + `"}`, `"voters":["n1","n2","n3","n4"]`},
			{`{"type":"add_learner","node":"n5"}`, `there is no node`},
			{`{"type":"add_learner","node":"n5@x","address":"n5:1"}`, `"code":12`},
			{`{"type":"add_learner","node":"n 5","address":"n5:1"}`, `"code":12`},
			{`{"type":"add_learner","node":"n5","address":"n5"}`, `"code":12`},
			{`{"type":"add_learner","node":"n5","address":"0.0.0.0:1"}`, `"code":12`},
			{`{"type":"add_learner","node":"n5","address":5}`, `"code":12`},
			{`{"type":"set_addresses","addresses":{}}`, `"code":12`},
			{`{"type":"set_addresses","addresses":{"n1":""}}`, `"code":12`},
			{`{"type":"set_addresses","addresses":{"n1":"n1:1","n9":"n9:1"}}`, `"code":20`},
			{`{"type":"set_addresses","addresses":{"n2":"[::1]:2"}}`, "set_addresses_ok"},
			{`{"type":"replace","voters":["n4","n4@` + incarnationA + `"]}`, `"code":12`},
			{`{"type":"remove","node":"n4"}`, `"voters":["n1","n2","n3"]`},
			{`{"type":"remove","node":"n4"}`, "remove_ok"},
			{`{"type":"remove","node":"n9"}`, `"code":12`},
		} {
			c.wantText("n2", step[0], step[1])
		}
		c.wantReported("n3", "n1//voter n2/[::1]:2/voter n3//voter")
	})
}

// A refused addition either keeps the reservation, or says that it has removed it.
func TestRefusedAdditionAndReservation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startDynamicCluster(t, false)
		const reserved = "n4@0000000000000000"
		c.wantText("n1", `{"type":"replace","voters":["n1"]}`, "replace_ok")
		c.wantText("n1", `{"type":"add_learner","node":"`+reserved+`","address":"n4:1"}`, "add_learner_ok")
		c.wantText("n1", `{"type":"add_learner","node":"n4@x","address":"n4:1"}`, `"code":12`)
		c.wantReported("n1", "n1//voter "+reserved+"/n4:1/learner")
		c.wantText("n1", `{"type":"add_witness","node":"n4@`+incarnationA+`","address":"n4:1"}`,
			"the reservation of n4 has been removed; otherwise, not changed: too few voters")
		c.wantReported("n1", "n1//voter")
	})
}

// The leader has just crashed, and looks caught up to its successor.
func TestRemovalAfterCrashOfLeaderKeepsQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startDynamicCluster(t, false)
		c.wantText("n1", `{"type":"transfer","node":"n3"}`, `"leader":"n3"`)
		c.isolate("n3", true)
		c.wantText("n1", `{"type":"remove","node":"n2"}`, `"type":"error"`)
		time.Sleep(10 * time.Second)
		c.wantText("n1", writeSeven, "write_ok")
		c.wantReported("n1", "n1//voter n2//voter n3//voter")
	})
}
