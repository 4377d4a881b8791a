package servicetest

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/machinecheck"
	"maelraft/maelstrom/internal/node"
)

// A node passes each retry of a write through Decode again, so a Decode that reads the clock or
// draws a random number can give it another reply. Such a service works as long as no client retries,
// so this is only a warning.

// retryTime is the time of a retry, relative to the first attempt.
type retryTime struct {
	text   string
	offset time.Duration
}

// The earlier time precedes the later one. A Decode that refuses to let its clock go back then ends
// the check before it has seen the future, after which it would refuse the requests of other tests.
var retryTimes = []retryTime{
	{"at once", 0},
	{"at a node whose clock is behind", -time.Hour},
	{"much later", 100 * 365 * 24 * time.Hour},
}

// The lines of the advice fit into 80 columns.
const (
	adviceDecode = "Decode runs again for each retry, and must accept it. Put the time\n" +
		"into the command, and let Apply reject the request."
	adviceDigest = "Set Digest, and leave out what Decode takes from the clock or from\n" +
		"random numbers."
	adviceReply = "Reply gets the retry's command. Let it take times and random numbers\n" +
		"from the result."
)

// retryWarning describes the first write whose retry gets another reply, or returns "".
func retryWarning(t *testing.T, s node.Service, requests []machinecheck.Request) (warning string) {
	t.Helper()
	defer func() {
		if p := recover(); p != nil {
			warning = fmt.Sprint("retries are not checked, because of a panic: ", p)
		}
	}()
	for _, when := range retryTimes {
		if when.offset != 0 && machinecheck.HasBackgroundGoroutines() {
			t.Log("Decode is not checked at other times, because other goroutines are running")
			return ""
		}
		answer := s.NewAnswerer()
		for _, r := range requests {
			if r.IsRead {
				continue
			}
			first, _ := answer(r.Text, r.Entry)
			if again, advice := retry(t, s, r, when, answer); again != first {
				return fmt.Sprintf("a retry %s gets another reply\n%s\n%s",
					when.text, machinecheck.Compare(r, "first", first, "retry", again), advice)
			}
		}
	}
	return ""
}

// retry returns the reply to a retry, and the advice in case that is wrong.
func retry(
	t *testing.T, s node.Service, r machinecheck.Request, when retryTime, answer node.Answerer,
) (reply, advice string) {
	var entry []byte
	var err error
	withClock(t, when.offset, func() {
		defer func() { // in this goroutine, or the panic would end the process
			if p := recover(); p != nil {
				err = fmt.Errorf("panic: %v", p)
			}
		}()
		_, entry, err = s.EncodeEntry([]byte(r.Text), int64(r.Number))
	})
	if err != nil {
		return err.Error(), adviceDecode
	}
	reply, isRecognized := answer(r.Text, entry)
	if !isRecognized {
		return reply, adviceDigest
	}
	return reply, adviceReply
}

// withClock calls f on a clock that has an offset from the real one.
func withClock(t *testing.T, offset time.Duration, f func()) {
	if offset == 0 {
		f()
		return
	}
	at := time.Now().Add(offset).Round(0)
	synctest.Test(t, func(*testing.T) {
		time.Sleep(time.Until(at))
		f()
	})
}
