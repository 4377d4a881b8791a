// Package services implements the four services that Maelstrom offers to nodes. lin-kv, seq-kv and
// lww-kv are key-value stores for JSON that are linearizable, sequentially consistent and
// eventually consistent, respectively. lin-tso is a timestamp oracle. Their replies depend only on
// the seed, the views and the earlier requests. The caller provides the network, timing and
// locking.
package services

import (
	"cmp"
	"fmt"
	"math/rand/v2"

	"maelraft/internal/bench/cluster/clock"
)

// Options configures the services.
type Options struct {
	Seed uint64
	// Quirks treats malformed requests as Maelstrom does (see Answer), and reproduces two of its
	// bugs. In seq-kv, a client that has missed many writes may read an older state than it has
	// already seen. The replicas of lww-kv never converge.
	Quirks bool
	// MaxBytes limits the size of each store. 0 means 128 MiB.
	MaxBytes int
}

// New returns the services by the names under which nodes reach them.
func New(o Options) map[string]*Service {
	o.MaxBytes = cmp.Or(o.MaxBytes, 128<<20)
	stores := map[string]store{
		"lin-kv":  newStates(1, o),
		"seq-kv":  newStates(32, o),
		"lww-kv":  newReplicas(o),
		"lin-tso": &counter{},
	}
	all := map[string]*Service{}
	for name, s := range stores {
		all[name] = &Service{
			name: name, seed: o.Seed, quirks: o.Quirks, store: s, requests: map[string]int{},
		}
	}
	return all
}

// Service answers one request at a time.
type Service struct {
	name     string
	seed     uint64
	quirks   bool
	store    store
	requests map[string]int // by client, including the current request
}

// store is the part in which the services differ.
type store interface {
	// needs returns the required fields of a request type, and false if the type is not supported.
	needs(kind string) (fields []string, known bool)
	// answer executes a request. draws is a random stream for this request alone.
	answer(client string, r request, draws *rand.Rand) answer
}

// Answer is the result of a request.
type Answer struct {
	// Reply is the body of the reply, or nil if there is none.
	Reply []byte
	// Age is how many writes to the key were missing from the state that answered.
	Age int
	// Violation says what is wrong with the request, if anything is.
	Violation string
}

// Answer handles the body of a request from the node named client. A malformed request is a
// violation and gets an error, or no reply if it has in_reply_to. With quirks, only the type
// matters, as in Maelstrom: a request of an unknown type gets no reply, and any other is executed,
// with null for its missing fields.
func (s *Service) Answer(client string, body []byte) Answer {
	s.requests[client]++
	r, err := parse(body)
	if err != nil {
		return Answer{Violation: "its body is not a JSON object"}
	}
	a := s.judge(r)
	violation := a.violation
	if !s.repliesTo(r) {
		return Answer{Violation: violation}
	}
	if violation == "" || s.quirks {
		a = s.store.answer(client, r, s.draws(client))
	}
	return Answer{Reply: a.reply(r), Age: a.age, Violation: cmp.Or(a.violation, violation)}
}

// repliesTo reports whether a request gets a reply. Either rule excludes replies, since a service
// and a node that both answer everything would loop forever.
func (s *Service) repliesTo(r request) bool {
	if s.quirks {
		_, known := s.store.needs(r.kind())
		return known
	}
	return !r.isSet("in_reply_to")
}

// judge rejects a reply, and a request with an unsupported type or a missing field.
func (s *Service) judge(r request) answer {
	if r.isSet("in_reply_to") {
		return reject(malformedRequest, "it has in_reply_to, but %s sends no requests", s.name)
	}
	needed, known := s.store.needs(r.kind())
	if !known {
		return reject(notSupported, "%s does not support requests of type %.50q", s.name, r.kind())
	}
	for _, field := range needed {
		if !r.has(field) {
			return reject(malformedRequest, "%s to %s needs a field %q", r.kind(), s.name, field)
		}
	}
	return answer{}
}

// draws returns a random stream that depends only on the seed, the client and its request count, so
// that one node's requests never change the draws for another.
func (s *Service) draws(client string) *rand.Rand {
	return clock.Stream(s.seed, s.name, fmt.Sprintf("%d/%s", s.requests[client], client))
}

// counter is lin-tso: 0, 1, 2 and so on.
type counter struct{ next int }

func (c *counter) needs(kind string) ([]string, bool) { return nil, kind == "ts" }

func (c *counter) answer(string, request, *rand.Rand) answer {
	c.next++
	return answer{kind: "ts_ok", fields: fields{"ts": c.next - 1}}
}
