package servicetest

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"maelraft/maelstrom/service"
)

// stamped returns a sound service, unless stamp makes it otherwise. Its Decode puts a stamp into
// each command, which Apply copies into the result, and which Digest leaves out.
func stamped(stamp func() (int64, error)) testService {
	s := withApply(func(_ *pool, c command, r *result) { r.N = c.Now })
	s.Decode = func(r service.Request) (c command, err error) {
		_ = json.Unmarshal(r.Body, &c)
		c.Now, err = stamp()
		return c, err
	}
	s.Digest = func(c command) uint64 { return uint64(len(c.Key)) }
	return s
}

func year() (int64, error) { return int64(time.Now().Year()), nil }

// expiring returns a service whose Decode calls late from tomorrow on.
func expiring(late func() error) testService {
	end := time.Now().Add(24 * time.Hour).Unix()
	return stamped(func() (int64, error) {
		if time.Now().Unix() > end {
			return 0, late()
		}
		return 0, nil
	})
}

const notChecked = "the retries are not checked"

var retryCases = map[string]struct {
	service func() testService
	want    string // in the output; empty if that must not mention a retry
}{
	"sound": {func() testService { return stamped(year) }, ""},
	"expires": {func() testService {
		return expiring(func() error { return errors.New("too late") })
	}, "too late\n" + adviceDecode},
	"panics": {func() testService { return expiring(func() error { panic("late") }) }, notChecked},
	"leaves a goroutine": {func() testService {
		return expiring(func() error { go time.Sleep(time.Hour); return nil })
	}, notChecked},
	"no digest": {func() testService {
		s := stamped(year)
		s.Digest = nil
		return s
	}, adviceDigest},
	"reply from the command": {func() testService {
		var token int64
		s := stamped(func() (int64, error) { token++; return token, nil })
		s.Reply = func(c command, _ result) (any, error) { return result{N: c.Now}, nil }
		return s
	}, adviceReply},
	"names its node": {func() testService {
		s := with(hooks{})
		s.Decode = func(r service.Request) (command, error) { return command{Type: "put", Key: r.Node}, nil }
		return s
	}, adviceDigest},
	"reply panics": {func() testService {
		s := stamped(year)
		s.Reply = func(command, result) (any, error) { panic("always") }
		return s
	}, ""},
	"clock must not go back": {func() testService {
		var last int64
		return stamped(func() (int64, error) {
			if now := time.Now().Unix(); now >= last-60 {
				last = now
				return now, nil
			}
			return 0, errors.New("the clock has gone back")
		})
	}, ""},
	"waits for the next tick": {func() testService {
		var last int64
		return stamped(func() (int64, error) {
			for time.Now().UnixMilli() <= last {
				runtime.Gosched()
			}
			last = time.Now().UnixMilli()
			return last, nil
		})
	}, ""},
}

// Each service passes Check twice, in a process of its own whose output shows the warning.
func TestRetriesOnlyWarn(t *testing.T) {
	const variable = "SERVICETEST_CASE"
	if c, isChild := retryCases[os.Getenv(variable)]; isChild {
		s := c.service()
		t.Run("a (nested) test", func(t *testing.T) {
			Check(t, stamped(year), requests[0])
			Check(t, s, requests[0], requests[3], requests[2])
		})
		Check(t, s, requests[0])
		return
	}
	for name, c := range retryCases {
		child := exec.Command(os.Args[0], "-test.run=^TestRetriesOnlyWarn$", "-test.v")
		child.Env = append(os.Environ(), variable+"="+name)
		out, err := child.CombinedOutput()
		text := string(out)
		isRight := strings.Count(text, c.want) == 2 || c.want == "" && !strings.Contains(text, " retr")
		if err != nil || !isRight {
			t.Errorf("%s: want %q, got %v", name, c.want, err)
		}
		t.Logf("%s:\n%s", name, text)
	}
}
