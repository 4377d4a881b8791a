package process

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/proc"
)

func TestSlowStartIsNamed(t *testing.T) {
	t.Parallel()
	got := fmt.Sprint(startScripts(t, "sleep 60", 300*time.Millisecond))
	sawUnread := strings.Contains(got, "has not read any")
	if !strings.Contains(got, "did not answer init") || sawUnread != proc.KnowsUnread {
		t.Error(got)
	}
}

func TestStalledNeedsOldEvidenceOfARunningNode(t *testing.T) {
	t.Parallel()
	theirs, ours, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer theirs.Close()
	defer ours.Close()
	synctest.Test(t, func(t *testing.T) {
		p := &process{Running: &Running{Stdin: ours}}
		p.ctx, p.cancel = context.WithCancel(t.Context())
		c := &Cluster{procs: map[string]*process{"n0": p}}
		fmt.Fprint(p, "init\necho\n")
		_, _ = theirs.Read(make([]byte, len("init\n")))
		fmt.Fprint(&p.unended, "init_ok\nhalf")
		if got := c.Stalled("n0"); got != "" {
			t.Errorf("at once: %s", got)
		}
		time.Sleep(time.Second)
		got := c.Stalled("n0")
		sawUnread := strings.Contains(got, "left 5 bytes")
		if !strings.HasSuffix(got, "is: half") || sawUnread != proc.KnowsUnread {
			t.Errorf("after a second: %s", got)
		}
		p.cancel()
		if got := c.Stalled("n0"); got != "" {
			t.Errorf("after a kill: %s", got)
		}
	})
}
