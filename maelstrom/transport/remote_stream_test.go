package transport

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// The calls share a timer, but each expires at its own deadline, and late replies do no harm.
func TestRemoteCallsExpireAtTheirOwnDeadlines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newRemoteStream(&Remote{})
		s.opening.Do(func() {})
		defer s.close(errors.New("the test has ended"))
		timeout := 2 * s.remote.Timeout()
		var calls sync.WaitGroup
		for range 3 {
			calls.Go(func() {
				start := time.Now()
				_, err := s.call(t.Context(), split([]byte(`{"type":"read"}`)))
				if took := time.Since(start); !errors.Is(err, context.DeadlineExceeded) || took != timeout {
					t.Errorf("after %v: %v", took, err)
				}
			})
			time.Sleep(timeout / 10)
		}
		// Other requests get replies, so the connection does not count as dead.
		for range 20 {
			go func() { _, _ = s.call(t.Context(), split([]byte(`{"type":"status"}`))) }()
			synctest.Wait()
			s.deliver(split(fmt.Appendf(nil, `{"in_reply_to":%d}`, s.lastID)))
			time.Sleep(timeout / 10)
		}
		calls.Wait()
		s.deliver(split([]byte(`{"in_reply_to":1}`)))
		if s.isClosed() || len(s.pending) != 2 {
			t.Errorf("%d calls are pending; the stream's error is %v", len(s.pending), s.err)
		}
	})
}
