// Package servicetest tests a service before it runs. It finds the mistakes with which the replicas
// of a cluster would differ, or lose state. docs/library/services.md has an example.
package servicetest

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/testkit/machinecheck"
	"maelraft/maelstrom/internal/node"
	"maelraft/maelstrom/service"
)

// shuffles is the number of other orders in which the requests are executed.
const shuffles = 3

// Check executes requests on many copies of a service's machine, and fails the test if it finds
//
//   - an Apply that panics, or depends on the order of a map, the clock, random numbers or a
//     variable outside the machine;
//   - a Query or Snapshot that panics or changes the state;
//   - a Snapshot that omits state, is rejected by Restore, or gives other bytes for an equal state;
//   - a Restore that keeps a part of the old state, or the bytes that it was given;
//   - a driver.Capturer or driver.Streamer that disagrees with Snapshot, or shows later writes.
//
// The failure names the request, counted from 1, at which the copies first differ. It blames a
// treatment of a copy, such as a Restore, only if the difference repeats with it and never without.
//
// Each request is a JSON body, as a client sends it, and passes through the service's Decode and
// Codec. The requests run in the given order, and then repeated in other, seeded orders. Check
// finds only what they bring out: use each type, several keys, and reads that show the whole state.
// It fails if the service rejects a request in Decode, or if no request changes the state. It
// ignores Local requests.
//
// All copies run in one process, so Check cannot find a dependence on the host, the environment or
// the process, such as a maphash seed or the type numbers of encoding/gob. It moves the clock with
// testing/synctest, so do not call it inside synctest.Test. If the machine runs goroutines of its
// own, Check leaves the clock alone, and logs that.
//
// If the service has a Decode, Check also retries each write at once. It prints a warning to stderr
// if a retry gets another reply, because of Decode, Digest or Reply. The test still passes. Decode
// always sees the real clock, and Check does not wait for it to advance, so it usually misses a
// command's time if that is rounded to seconds. To imitate a late retry, Check moves the request's
// Unix times and RFC 3339 times into the past, so it misses a time limit in another form. It
// mistakes a fixed earliest date within the last year for a time limit.
func Check[C, R any](t *testing.T, s service.Service[C, R], requests ...string) {
	t.Helper()
	if err := check(t, s, requests); err != nil {
		t.Fatalf("service %q:\n%v", s.Name, err)
	}
}

func check[C, R any](t *testing.T, s service.Service[C, R], requests []string) error {
	t.Helper()
	valid, err := node.NewService(s)
	if err != nil {
		return err
	}
	if len(requests) == 0 {
		return errors.New("nothing to check: there are no requests")
	}
	decode := func(entry []byte) (C, error) {
		op, err := valid.DecodeEntry(entry)
		command, _ := op.(C) // nil if C is an interface
		return command, err
	}
	subject := machinecheck.Subject[C, R]{
		New: s.New, Decode: decode, Digest: s.Digest, Shuffles: shuffles,
	}
	for i, body := range requests {
		kind, entry, err := valid.EncodeEntry("n1", []byte(body), int64(i+1))
		if err != nil {
			return fmt.Errorf("cannot use request %d\n%s\n  %w",
				i+1, jsonl.Excerpt([]byte(body)), err)
		}
		if kind != service.Local {
			subject.Requests = append(subject.Requests, machinecheck.Request{
				Number: i + 1, Text: body, IsRead: kind == service.Read,
				Entry: bytes.Clone(entry), // Encode may reuse its memory
			})
		}
	}
	err = machinecheck.Check(t, subject)
	if err == nil && s.Decode != nil {
		warnOfRetries(t, valid, subject.Requests)
	}
	return err
}
