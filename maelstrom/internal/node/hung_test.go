package node

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
)

// sleeper is a counter whose Apply takes N seconds.
type sleeper struct{ counter }

func (*sleeper) Apply(a addition) addition {
	time.Sleep(time.Duration(a.N) * time.Second)
	return a
}

func TestHungApplyIsNamedAndDoesNotPreventTheStop(t *testing.T) {
	for _, test := range []struct {
		takes, closeAfter int
		hangs             bool
	}{{60, 5, true}, {60, 0, true}, {8, 5, false}, {10, 0, false}, {12, 0, true}} {
		synctest.Test(t, func(t *testing.T) {
			const call = "Apply of entry 2 has not returned"
			n := newSoleMember(t, counterService(&sleeper{}), &memory{})
			n.Start()
			submit(n, "c1", 1, fmt.Sprintf(`{"type":"add","N":%d}`, test.takes))
			time.Sleep(time.Duration(test.closeAfter) * time.Second)
			s := statusOf(n)
			if strings.HasPrefix(s.Hung, call) != (test.closeAfter > 0) || s.Executed != 1 {
				t.Errorf("%+v: the status is %+v", test, s)
			}
			began := time.Now()
			err := n.Close()
			if took := time.Since(began); took > 10*time.Second ||
				strings.Contains(fmt.Sprint(err), call) != test.hangs {
				t.Errorf("%+v: Close returned %v after %v", test, err, took)
			}
			time.Sleep(time.Minute)
		})
	}
}

func TestBackupAndComparisonNameAHungService(t *testing.T) {
	inRegularNodes(t, 1<<30, &flawed{}, func(c regularNodes) {
		c.run("n3", counterService(&sleeper{}))
		submit(c.node("n1"), "c2", 1, `{"type":"add","N":10}`)
		time.Sleep(6 * time.Second)
		c.want("unknown the service hangs")
		if _, err := c.node("n3").Backup(time.Second); !strings.Contains(fmt.Sprint(err), "hangs") {
			c.t.Errorf("the backup's error is %v", err)
		}
		time.Sleep(10 * time.Second)
	})
}

// lateCapturer is a counter that takes two minutes to serialize its state.
type lateCapturer struct{ counter }

func (*lateCapturer) Capture() func([]byte) []byte {
	return func(to []byte) []byte {
		time.Sleep(2 * time.Minute)
		return append(to, '0')
	}
}

func TestHungCaptureDoesNotPreventTheStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newTestNode(t, "n1", counterService(&lateCapturer{}), func(c *Config) {
			c.Settings.Members, c.Settings.SnapshotEntries = []raft.NodeID{"n1"}, 2
		})
		n.Start()
		submit(n, "c1", 1, `{"type":"add","N":1}`)
		time.Sleep(time.Second)
		if err := n.Close(); !strings.Contains(fmt.Sprint(err), "Capture") {
			t.Errorf("Close returned %v", err)
		}
		time.Sleep(2 * time.Minute)
	})
}
