package systemtest

import (
	"io"
	"strconv"
	"time"

	"maelraft/internal/bench/cluster/process"
)

// pacedWriter delays each message of a node until the node's next slot, so that a seed determines
// the whole run. Without it, constant latencies and periods make many events share an instant, and
// the order of goroutines decides which comes first.
type pacedWriter struct {
	io.Writer
	slot time.Duration // no other node sends at this offset in a cycle
}

// pacingCycle is twice a prime, so a message that takes whole milliseconds arrives at an even
// offset, but not at that of its sender.
const pacingCycle = 2 * 1009 * time.Nanosecond

// pace returns a pacedWriter for the output of a node such as n3.
func pace(stdout io.Writer, id string) io.Writer {
	number, _ := strconv.Atoi(id[1:]) // a probe runs alone, so it may have any slot
	return pacedWriter{stdout, 2 * time.Duration(number)}
}

func (w pacedWriter) Write(message []byte) (int, error) {
	time.Sleep(pacingCycle + w.slot - time.Duration(time.Now().UnixNano())%pacingCycle)
	defer time.Sleep(time.Nanosecond) // the bench routes the message before the node reads again
	return w.Writer.Write(message)
}

// paced delays the messages of nodes that are not sketches.
func paced(nodes process.Launcher) process.Launcher {
	return func(id string, args []string) (*process.Running, error) {
		node, err := nodes(id, args)
		if err != nil {
			return nil, err
		}
		direct, copied := *node, make(chan struct{})
		delayed, out := io.Pipe()
		go func() {
			defer close(copied)
			_, err := io.Copy(pace(out, id), direct.Stdout)
			out.CloseWithError(err)
		}()
		node.Stdout = delayed
		node.Kill = func() { direct.Kill(); _ = delayed.Close() }
		node.Wait = func() string { <-copied; return direct.Wait() }
		return node, nil
	}
}
