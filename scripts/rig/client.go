package rig

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
)

// parallelRequests is how many requests of Write or Verify are in flight.
const parallelRequests = 16

// The error codes that the checks tell apart.
const (
	codeTimeout     = 0
	codeUnavailable = 11
	codeCrash       = 13
	codeNoKey       = 20
)

// Request is the body of a request.
type Request map[string]any

// Reply is the body of a reply.
type Reply struct {
	Type          string
	Code          int
	Text          string
	Value         any
	Leader        string
	Configuration struct{ Voters, Outgoing, Learners []string }
	Fields        map[string]any `json:"-"` // the whole body
}

// Err returns nil unless the reply is an error.
func (r Reply) Err() error {
	if r.Type == "error" {
		return fmt.Errorf("error %d: %s", r.Code, r.Text)
	}
	return nil
}

// Client sends requests to nodes.
type Client struct {
	scheme string
	http   *http.Client
}

// NewClient returns a client, which uses TLS unless config is nil.
func NewClient(config *tls.Config) *Client {
	transport := &http.Transport{TLSClientConfig: config, MaxIdleConnsPerHost: parallelRequests}
	c := &Client{"http://", &http.Client{Transport: transport, Timeout: 10 * time.Second}}
	if config != nil {
		c.scheme = "https://"
	}
	return c
}

// Ask sends a request once. If there is no reply, it makes up an error: code 11 if it could not
// connect, and otherwise code 13, because the request may have been executed.
func (c *Client) Ask(address string, request Request) (reply Reply) {
	body, _ := json.Marshal(request) // of strings and numbers
	response, err := c.http.Post(c.scheme+address, "application/json", bytes.NewReader(body))
	if err == nil {
		defer response.Body.Close()
		body, err = io.ReadAll(response.Body)
	}
	if err == nil {
		err = errors.Join(json.Unmarshal(body, &reply), json.Unmarshal(body, &reply.Fields))
	}
	var failed *net.OpError
	switch {
	case errors.As(err, &failed) && failed.Op == "dial":
		return Reply{Type: "error", Code: codeUnavailable, Text: err.Error()}
	case err != nil:
		return Reply{Type: "error", Code: codeCrash, Text: err.Error()}
	}
	return reply
}

// Retry repeats a request while the node is unavailable or the outcome is unknown.
func (c *Client) Retry(address string, request Request) (reply Reply) {
	_ = Until(func() error { // the reply has the error
		reply = c.Ask(address, request)
		if reply.isIndefinite() || reply.Code == codeUnavailable {
			return reply.Err()
		}
		return nil
	})
	return reply
}

func (r Reply) isIndefinite() bool {
	return r.Type == "error" && (r.Code == codeTimeout || r.Code == codeCrash)
}

// WaitReady waits until the node at an address serves a linearizable read.
func (c *Client) WaitReady(address string) error {
	reply := c.Retry(address, Request{"type": "read", "key": "never written"})
	if reply.Code != codeNoKey {
		return fmt.Errorf("%s does not serve reads: %+v", address, reply)
	}
	return nil
}

// WaitVoters waits until the node at an address reports exactly these voters, and no change in
// progress.
func (c *Client) WaitVoters(address string, want ...string) error {
	want = slices.Sorted(slices.Values(want))
	return Until(func() error {
		reply := c.Ask(address, Request{"type": "configuration"})
		got := reply.Configuration
		slices.Sort(got.Voters)
		if !slices.Equal(got.Voters, want) || len(got.Outgoing) > 0 {
			return errors.Join(fmt.Errorf("%s reports %+v, want the voters %v", address, got, want),
				reply.Err())
		}
		return nil
	})
}

// Write writes values by key.
func (c *Client) Write(address string, values map[string]string) error {
	return forEachKey(values, func(key string) error {
		return c.Retry(address, Request{"type": "write", "key": key, "value": values[key]}).Err()
	})
}

// Verify checks that the node at an address has these values by key.
func (c *Client) Verify(address string, values map[string]string) error {
	return forEachKey(values, func(key string) error {
		reply := c.Retry(address, Request{"type": "read", "key": key})
		if err := reply.Err(); err != nil {
			return fmt.Errorf("%s lacks the acknowledged write of %s: %w", address, key, err)
		}
		if reply.Value != values[key] {
			return fmt.Errorf("%s has %.40v for %s, want %.40s", address, reply.Value, key, values[key])
		}
		return nil
	})
}

// forEachKey calls f concurrently, and stops at the first error.
func forEachKey(values map[string]string, f func(key string) error) error {
	for keys := range slices.Chunk(slices.Sorted(maps.Keys(values)), parallelRequests) {
		var calls errgroup.Group
		for _, key := range keys {
			calls.Go(func() error { return f(key) })
		}
		if err := calls.Wait(); err != nil {
			return err
		}
	}
	return nil
}
