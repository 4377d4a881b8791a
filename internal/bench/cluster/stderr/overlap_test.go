package stderr

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// threadTrace returns what Python prints when a thread fails at a line of node.py.
func threadTrace(line, message string) string {
	return `Exception in thread Thread-2 (handle):
Traceback (most recent call last):
  File "/usr/lib/python3.11/threading.py", line 982, in run
    target()
  File "/app/client.py", line 9, in handle
    handler(body)
  File "/app/node.py", line ` + line + `, in echo
    return body[key]
           ~~~~^^^^^
` + message + "\n"
}

// interleave merges the lines of the texts, in bursts of random length.
func interleave(seed uint64, texts ...string) string {
	random := rand.New(rand.NewPCG(seed, 0))
	var threads [][]string
	for _, text := range texts {
		threads = append(threads, slices.Collect(strings.Lines(text)))
	}
	var log []string
	for maxBurst := 1 + random.IntN(10); len(threads) > 0; {
		i := random.IntN(len(threads))
		n := min(1+random.IntN(maxBurst), len(threads[i]))
		log = append(log, threads[i][:n]...)
		if threads[i] = threads[i][n:]; len(threads[i]) == 0 {
			threads = slices.Delete(threads, i, i+1)
		}
	}
	return strings.Join(log, "")
}

const atLine4 = "node.py:4, called from client.py:9: "

func TestInterleavedTracesCountOnce(t *testing.T) {
	trace := threadTrace("4", "KeyError: 1")
	for seed := range uint64(100) {
		threads := []int{2, 3, 20}[seed%3]
		log := interleave(seed, append(slices.Repeat([]string{trace}, threads), logLine)...)
		got := Kinds(strings.NewReader(log))
		if len(got) != 1 || got[0].Count != threads ||
			strings.TrimPrefix(got[0].First, atLine4) != "KeyError: 1" {
			t.Fatalf("seed %d: got %v for\n%s", seed, got, log)
		}
		want := []Kind{{atLine4 + "KeyError: 1", threads + 1}}
		if got := Kinds(strings.NewReader(log + trace)); !slices.Equal(got, want) {
			t.Fatalf("seed %d: got %v for a whole trace after\n%s", seed, got, log)
		}
	}
}

func TestInterleavedTraceGetsNoOtherPlace(t *testing.T) {
	right := []string{
		"KeyError: 1", atLine4 + "KeyError: 1",
		"TypeError: 2", "node.py:5, called from client.py:9: TypeError: 2",
	}
	for seed := range uint64(100) {
		log := interleave(seed, threadTrace("4", "KeyError: 1"), threadTrace("5", "TypeError: 2"))
		got := Kinds(strings.NewReader(threadTrace("6", "KeyError: 3") + log))
		if len(got) != 3 {
			t.Fatalf("seed %d: got %v for\n%s", seed, got, log)
		}
		for _, shown := range []string{got[1].First, got[2].First, Gist(quote(log, 100))} {
			if !slices.Contains(right, shown) {
				t.Fatalf("seed %d: got %q for\n%s", seed, shown, log)
			}
		}
	}
}

// A message is lost if the node is killed, or if another thread has begun the line.
func TestTraceWithoutMessageLeavesTheOthersWhole(t *testing.T) {
	log := threadTrace("4", "Exception in thread KeyError: 1") + threadTrace("4", "KeyError: 2") +
		strings.Repeat(logLine, 30) + "NetError: 1\n"
	want := []Kind{{atLine4 + "KeyError: 2", 2}, {"NetError: 1", 1}}
	if got := Kinds(strings.NewReader(log)); !slices.Equal(got, want) {
		t.Errorf("got %v", got)
	}
}

func TestOverlapIsBounded(t *testing.T) {
	var tail Tail
	_, _ = tail.Write([]byte(strings.Repeat(threadTrace("4", "no message"), 2*maxOverlap)))
	if len(tail.overlap) != maxOverlap {
		t.Errorf("the tail keeps %d traces", len(tail.overlap))
	}
}
