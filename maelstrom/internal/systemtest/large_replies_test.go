package systemtest

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom"
)

// slow is a writer that takes a millisecond for each kilobyte.
type slow struct{ io.Writer }

func (s slow) Write(p []byte) (int, error) {
	time.Sleep(time.Duration(len(p)) * time.Microsecond)
	return s.Writer.Write(p)
}

// startSlowNode starts a node whose stdout is slow.
func startSlowNode(t *testing.T) *cluster {
	c := newCluster(t, 0, "n1")
	c.run = func(ctx context.Context, in io.Reader, out, stderr io.Writer, o Options) error {
		return maelstrom.ServeUntil(ctx, in, slow{out}, stderr, o)
	}
	c.launch(Options{Seed: 1})
	return c
}

// Large replies wait for room, and small replies do not wait for them. A large reply that would be
// too late becomes an error.
func TestLargeRepliesDoNotDelaySmallOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startSlowNode(t)
		n.want("write_ok", "n1", "write", `"key":1,"value":"`+strings.Repeat("x", 100_000)+`"`)
		began := time.Now()
		var large []pending
		for range 100 {
			large = append(large, n.start("n1", "read", `"key":1`))
		}
		time.Sleep(50 * time.Millisecond)
		n.want("20", "n1", "read", `"key":2`)
		if took := time.Since(began); took > 250*time.Millisecond {
			t.Errorf("a small answer took %v", took)
		}
		answers := map[string]int{}
		for _, box := range large {
			answer, _, _ := strings.Cut(n.await(box, time.Second), " ")
			answers[answer]++
		}
		if took := time.Since(began); took > time.Second || answers["read_ok"] < 5 || answers["read_ok"]+answers["11"] != 100 {
			t.Errorf("after %v large ones are %v", took, answers)
		}
	})
}

// Replies of one size are not delayed by many larger or smaller ones.
func TestLargeRepliesAreFairBySize(t *testing.T) {
	for _, size := range []struct{ documents, others int }{{10_000, 100_000}, {100_000, 10_000}} {
		t.Run(fmt.Sprint(size.documents), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := startSlowNode(t)
				for key, size := range []int{size.documents, size.others} {
					n.want("write_ok", "n1", "write", fmt.Sprintf(`"key":%d,"value":"%s"`, key, strings.Repeat("x", size)))
				}
				read := func(key, bytes int) (boxes []pending) {
					for range bytes / []int{size.documents, size.others}[key] {
						boxes = append(boxes, n.start("n1", "read", fmt.Sprintf(`"key":%d`, key)))
					}
					return boxes
				}
				others := read(1, 10_000_000)
				for _, box := range read(0, 100_000) {
					if answer, _, _ := strings.Cut(n.await(box, 350*time.Millisecond), " "); answer != "read_ok" {
						t.Error(answer)
					}
				}
				n.await(others[len(others)-1], time.Second)
			})
		})
	}
}

// A proxy fetches only a few large replies at a time.
func TestProxyFetchesFewLargeReplies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const latency, maxFetches = 10 * time.Millisecond, 4
		c := startClusterWith(t, Options{Seed: 1, InitialVoters: 2}, latency, three...)
		value := `"` + strings.Repeat("x", 2*maxSmallReply) + `"`
		c.want("write_ok", "n3", "write", `"key":1,"value":`+value)
		var came []time.Time
		c.watch(func(_ jsonl.Message, line []byte) {
			if len(line) < maxSmallReply {
				return
			}
			if n := len(came) - maxFetches; n >= 0 && time.Since(came[n]) < latency {
				t.Errorf("more than %d large answers come at a time", maxFetches)
			}
			came = append(came, time.Now())
		})
		var boxes []pending
		for range 10 {
			boxes = append(boxes, c.start("n3", "read", `"key":1`))
		}
		for _, box := range boxes {
			if got := c.await(box, time.Second); got != "read_ok "+value {
				t.Errorf("%.100s", got)
			}
		}
	})
}
