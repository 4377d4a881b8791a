package servicetest

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"maelraft/internal/testkit/machinecheck"
	"maelraft/maelstrom/internal/node"
)

// A node passes each retry of a write through Decode again, so a Decode that reads the clock or
// draws a random number can give it another reply. Such a service works as long as no client
// retries, so this is only a warning.

// retriesTimeout ends the wait for a Decode or a Reply that needs more than a test has set up.
const retriesTimeout = 10 * time.Second

// The lines of the advice fit into 80 columns.
const (
	adviceDecode = "Decode runs again for each retry, and must accept it. Let Apply reject\n" +
		"the request instead, and put what it needs for that into the command."
	adviceDigest = "Set Digest, and leave out what Decode takes from the clock, from random\n" +
		"numbers or from Request.Node."
	adviceReply = "Reply gets the retry's command. Let it take times and random numbers\n" +
		"from the result."
)

// warnOfRetries prints a warning if the retry of a write gets another reply.
func warnOfRetries(t *testing.T, s node.Service, requests []machinecheck.Request) {
	t.Helper()
	warning, err := contained(retriesTimeout, func() string { return retryWarning(s, requests) })
	if err != nil {
		t.Log("the retries are not checked:", err)
	}
	if warning != "" { // without -v, go test would hide the log of a test that passes
		fmt.Fprintf(os.Stderr, "warning for the service %q in %s:\n%s\n", s.Name, t.Name(), warning)
	}
}

// contained returns the result of f, or an error if f panics or does not return in time.
func contained(timeout time.Duration, f func() string) (string, error) {
	result, failure := make(chan string, 1), make(chan error, 1)
	go func() {
		defer func() {
			if p := recover(); p != nil {
				failure <- fmt.Errorf("panic: %v", p)
			}
		}()
		result <- f()
	}()
	select {
	case text := <-result:
		return text, nil
	case err := <-failure:
		return "", err
	case <-time.After(timeout):
		return "", fmt.Errorf("the service has not returned within %v", timeout)
	}
}

// retryWarning describes the first write whose retry gets another reply, or returns "".
func retryWarning(s node.Service, requests []machinecheck.Request) string {
	isRead := func(r machinecheck.Request) bool { return r.IsRead }
	writes := slices.DeleteFunc(slices.Clone(requests), isRead)
	answer := s.NewAnswerer()
	for _, r := range writes {
		first, _ := answer(r.Text, r.Entry)
		if again, advice := retry(s, r, answer); again != first {
			return "a retry gets another reply\n" +
				machinecheck.Compare(r, "first", first, "retry", again) + "\n" + advice
		}
		if old, err := lateRejection(s, r); err != nil {
			return "a late retry may get another reply: Decode rejects last year's times\n" +
				machinecheck.Compare(old, "as given", first, "last year", err.Error()) + "\n" +
				adviceDecode
		}
	}
	return ""
}

// retry returns the reply to a retry at another node, and the advice in case that reply is wrong.
func retry(s node.Service, r machinecheck.Request, answer node.Answerer) (reply, advice string) {
	entry, err := encodeRetry(s, r, r.Text)
	if err != nil {
		return err.Error(), adviceDecode
	}
	reply, isRecognized := answer(r.Text, entry)
	if !isRecognized {
		return reply, adviceDigest
	}
	return reply, adviceReply
}

// lateRejection returns a request with times that are a year old, and the error of a Decode that
// rejects it for their age.
func lateRejection(s node.Service, r machinecheck.Request) (old machinecheck.Request, err error) {
	now := time.Now()
	yearAgo := now.Add(-year)
	old = r
	if old.Text = movedTo(r.Text, yearAgo, yearAgo); old.Text == r.Text {
		return old, nil
	}
	// A Decode that also rejects the present checks something else, such as a signature, or the
	// range of a number that is no time.
	for _, present := range []time.Time{now.Add(time.Minute), now.Add(-time.Minute)} {
		if _, err := encodeRetry(s, r, movedTo(r.Text, yearAgo, present)); err == nil {
			_, err = encodeRetry(s, r, old.Text)
			return old, err
		}
	}
	return old, nil
}

func encodeRetry(s node.Service, r machinecheck.Request, body string) ([]byte, error) {
	_, entry, err := s.EncodeEntry("n2", []byte(body), int64(r.Number))
	return entry, err
}
