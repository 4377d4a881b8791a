package main

import (
	"regexp"
	"strings"
	"testing"
	"time"
)

func TestTimesTakeAUnitOrKeepTheirOwn(t *testing.T) {
	timeLimit := func(c *commands) any { return c.Test.TimeLimit }
	latency := func(c *commands) any { return c.Test.Latency }
	clientTimeout := func(c *commands) any { return c.Serve.ClientTimeout }
	timeout := func(c *commands) any { return c.Backup.Timeout }
	for _, row := range []struct {
		line string
		read func(*commands) any
		want any
	}{
		{"test --time-limit 20", timeLimit, 20.0},
		{"test --time-limit 1m30s", timeLimit, 90.0},
		{"test --time-limit=500ms", timeLimit, 0.5},
		{"test --latency 010", latency, 10},
		{"test --latency 0x10", latency, 16},
		{"test --latency 0.1s", latency, 100},
		{"serve --local 1 --client-timeout 5s", clientTimeout, 5000},
		{"--heartbeat 20ms", func(c *commands) any { return c.Node.Heartbeat }, 20},
		{"backup 127.0.0.1:1 file", timeout, time.Minute},
		{"backup 127.0.0.1:1 file --timeout 5", timeout, 5 * time.Second},
		{"backup 127.0.0.1:1 file --timeout=1.5", timeout, 1500 * time.Millisecond},
		{"backup 127.0.0.1:1 file --timeout 2m", timeout, 2 * time.Minute},
	} {
		c := &commands{}
		_, err := newParser(c).Parse(strings.Fields(row.line))
		if err != nil || row.read(c) != row.want {
			t.Errorf("%s: got %v, %v, want %v", row.line, row.read(c), err, row.want)
		}
	}
}

func TestEveryTimeHasAUnit(t *testing.T) {
	speaksOfTime := regexp.MustCompile(`in (ms|milliseconds|seconds)\b`)
	for name, command := range allCommands() {
		for _, f := range command.Flags {
			_, isDuration := f.Target.Interface().(time.Duration)
			isTime := isDuration || speaksOfTime.MatchString(f.Help)
			if isTime != f.Tag.Has("unit") {
				t.Errorf("%s --%s: it is a time: %v, but its unit is %q",
					name, f.Name, isTime, f.Tag.Get("unit"))
			}
		}
	}
}
