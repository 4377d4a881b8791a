package systemtest

import (
	"encoding/json"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testbuild"
)

// The longest request costs each node a few passes over its bytes, so it delays no other client for
// long. The unit is the CPU time in which encoding/json decodes its value, because the speed of the
// machine affects both alike.
func TestLongRequestsDoNotDelayOthers(t *testing.T) {
	short.Skip(t, "replicates many requests of a megabyte")
	if testbuild.Has("-race") {
		t.Skip("the test bounds CPU time, which the race detector multiplies")
	}
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, time.Millisecond, three...)
		leader := c.ready()
		value := `"` + strings.Repeat(`\"`, maxRequest/2-100) + `"` // escapes take longest
		for _, id := range []string{leader, c.others(leader)[0]} {
			write := inDecodings(value, func() {
				c.want("write_ok", id, "write", `"key":1,"value":`+value)
			})
			read := inDecodings(value, func() { c.want("read_ok "+value, id, "read", `"key":1`) })
			t.Logf("at %s a write takes %.1f decodings, and a read %.1f", id, write, read)
			if most := 24.0; write > most || read > most {
				t.Errorf("at %s a request takes more than %v decodings", id, most)
			}
		}
	})
}

// inDecodings returns the CPU time of a function as a multiple of that for decoding a JSON string.
// It takes the lowest of several ratios, because other processes share the processor's caches.
func inDecodings(text string, f func()) float64 {
	const rounds, decodings = 5, 10
	lowest := math.Inf(1)
	for range rounds {
		began := processTime()
		for range decodings {
			_ = json.Unmarshal([]byte(text), new(string))
		}
		decoded := processTime()
		f()
		lowest = min(lowest, decodings*float64(processTime()-decoded)/float64(decoded-began))
	}
	return lowest
}
