package systemtest

import (
	"bufio"
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

// BenchmarkSingleNode measures round trips over the pipes of a real process, with a window of
// requests in flight.
func BenchmarkSingleNode(b *testing.B) {
	for _, kind := range []string{"read", "write"} {
		for _, window := range []int{1, 16, 256} {
			b.Run(fmt.Sprintf("%s/window=%d", kind, window), func(b *testing.B) { roundTrips(b, kind, window) })
		}
	}
}

func roundTrips(b *testing.B, kind string, window int) {
	cmd := exec.Command(programPath())
	in, _ := cmd.StdinPipe()
	stdout, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}
	out := bufio.NewReader(stdout)
	ask := func(id int, kind, rest string) {
		_, _ = fmt.Fprintf(in, `{"id":%d,"src":"c1","dest":"n1","body":{"type":%q,%s,"msg_id":%d}}`+"\n", id, kind, rest, id)
	}
	ask(1, "init", `"node_id":"n1","node_ids":["n1"]`)
	_, _ = out.ReadString('\n')
	ask(2, "write", `"key":1,"value":1`)
	_, _ = out.ReadString('\n')
	b.ResetTimer()
	slots := make(chan struct{}, window)
	go func() {
		for i := range b.N {
			slots <- struct{}{}
			ask(i+3, kind, `"key":1,"value":1`)
		}
	}()
	for range b.N {
		line, err := out.ReadString('\n')
		if err != nil || !strings.Contains(line, "_ok") {
			b.Fatal(line, err)
		}
		<-slots
	}
	b.StopTimer()
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "ops/s")
	_ = in.Close()
	_ = cmd.Wait()
}
