package node

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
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
	}{{60, 5, true}, {60, 0, true}, {8, 5, false}} {
		synctest.Test(t, func(t *testing.T) {
			const call = "Apply of entry 2 has not returned"
			n := newSoleMember(t, counterService(&sleeper{}), &memory{})
			n.Start()
			submit(n, "c1", 1, fmt.Sprintf(`{"type":"add","N":%d}`, test.takes))
			time.Sleep(time.Duration(test.closeAfter) * time.Second)
			s := statusOf(n)
			if strings.HasPrefix(s.Hung, call) != (test.closeAfter > 0) || *s.Executed != 1 {
				t.Errorf("%+v: the status is %+v", test, s)
			}
			began := time.Now()
			err := n.Close()
			if took := time.Since(began); took > 5*time.Second ||
				strings.Contains(fmt.Sprint(err), call) != test.hangs {
				t.Errorf("%+v: Close returned %v after %v", test, err, took)
			}
			time.Sleep(time.Minute)
		})
	}
}
