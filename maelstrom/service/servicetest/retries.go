package servicetest

import (
	"fmt"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/machinecheck"
	"maelraft/maelstrom/internal/node"
)

// A node passes each retry of a write through Decode again, so a Decode that reads the clock or
// draws a random number can give it another reply. Such a service works as long as no client
// retries, so this is only a warning.

// century is the delay of a late retry. It is beyond any time limit in a request.
const century = 100 * 365 * 24 * time.Hour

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
func warnOfRetries(t *testing.T, call string, s node.Service, requests []machinecheck.Request) {
	t.Helper()
	warning, err := inChild(t, call, func() string { return retryWarning(t, s, requests) })
	if err != nil {
		t.Log("the retries are not checked:", err)
	}
	if warning != "" { // without -v, go test would hide the log of a test that passes
		fmt.Fprintf(os.Stderr, "warning for the service %q in %s:\n%s\n", s.Name, t.Name(), warning)
	}
}

// retryWarning describes the first write whose retry gets another reply, or returns "".
func retryWarning(t *testing.T, s node.Service, requests []machinecheck.Request) string {
	if finding := retryAll(s, requests, func(decode func()) { decode() }); finding != "" {
		return "a retry gets another reply\n" + finding
	}
	at := time.Now().Add(century).Round(0)
	later := func(decode func()) {
		at = at.Add(time.Second) // Decode may wait for a new tick of the clock
		synctest.Test(t, func(*testing.T) {
			time.Sleep(time.Until(at))
			decode()
		})
	}
	if finding := retryAll(s, requests, later); finding != "" {
		return "a late retry gets another reply\n" + finding
	}
	return ""
}

// retryAll executes and retries each write, and returns the first difference with its advice. The
// function when chooses the time at which a retry is decoded.
func retryAll(s node.Service, requests []machinecheck.Request, when func(decode func())) string {
	answer := s.NewAnswerer()
	for _, r := range requests {
		if r.IsRead {
			continue
		}
		first, _ := answer(r.Text, r.Entry)
		finding := func(again, advice string) string {
			return machinecheck.Compare(r, "first", first, "retry", again) + "\n" + advice
		}
		var entry []byte
		var err error
		when(func() { _, entry, err = s.EncodeEntry("n2", []byte(r.Text), int64(r.Number)) })
		if err != nil {
			return finding(err.Error(), adviceDecode)
		}
		switch again, isRecognized := answer(r.Text, entry); {
		case !isRecognized:
			return finding(again, adviceDigest)
		case again != first:
			return finding(again, adviceReply)
		}
	}
	return ""
}
