package transport

import (
	"bytes"
	"context"
	"slices"
	"strconv"
	"sync"
	"time"
)

// services are those of Maelstrom that a program may ask: lin-kv, seq-kv, lww-kv and lin-tso. Here
// our own node is all of them, on every machine beside the program. So each is linearizable, which
// is more than seq-kv and lww-kv promise.
//
// That node has a carrier of its own, whose links come in by the program's port. Faults of POST
// /faults do not touch them, as Maelstrom's partitions do not touch its services.
type services struct {
	*carrier
	settled chan struct{} // closed when our own node runs, or will not

	stamping sync.Mutex
	last     int64 // timestamp that we know of
}

// timestamps is the service that has no keys.
const timestamps = "lin-tso"

var serviceNames = []string{"lin-kv", "seq-kv", "lww-kv", timestamps}

// newServices returns the services beside a program with such a configuration.
func (o Options) newServices(c config, own Own) (_ *services, err error) {
	if c.identity, err = openIdentity(o.OwnDir()); err != nil {
		return nil, err
	}
	c.own, c.registry, c.log = &own, nil, c.log.With("of", "services")
	return newServices(c), nil
}

func newServices(c config) *services {
	c.cluster += " services" // no cluster of --cluster-name can have that name
	return &services{carrier: newCarrier(c), settled: make(chan struct{}), last: -1}
}

// have reports whether a message is for a service.
func (s *services) have(name string) bool { return s != nil && slices.Contains(serviceNames, name) }

// run runs our own node until the context ends. That it cannot is no reason for the program to end.
func (s *services) run(ctx context.Context) {
	linked, cut := context.WithCancel(context.WithoutCancel(ctx))
	var links sync.WaitGroup
	defer links.Wait()
	defer cut()
	for _, link := range s.links {
		links.Go(func() { link.run(linked, s.leaving) })
	}
	settle := sync.OnceFunc(func() { close(s.settled) })
	defer settle()
	if err := s.joinAndRun(ctx, settle); ctx.Err() == nil {
		s.log.Error("there are no services any more", "why", err)
	}
}

// take takes in a request of the program, and answers the life of it that has asked: the next one
// numbers its requests anew.
func (s *services) take(ctx context.Context, m message, program *queue) {
	size := int64(len(m.body)) + maxBodies/maxAsked // so the number of requests is bounded, too
	m.body = bytes.Clone(m.body)
	answer := func(body []byte) {
		body = set(withoutCodeZero(body), "in_reply_to", find(m.body, "msg_id"))
		program.add(formatMessage(message{m.dest, s.name, body}), maxQueue)
	}
	if s.bodies.Add(size) > maxBodies {
		s.bodies.Add(-size)
		_, why := refusal(errBusy)
		answer(why)
		return
	}
	go func() {
		defer s.bodies.Add(-size)
		ctx, cancel := context.WithTimeout(ctx, s.timeout)
		defer cancel()
		select { // a program may ask as soon as it begins
		case <-s.settled:
		case <-time.After(s.timeout / 2): // so that it can still answer its own client
		}
		answer(s.serve(ctx, m.dest, m.body))
	}()
}

// serve has our own node answer a request.
func (s *services) serve(ctx context.Context, service string, body []byte) []byte {
	kind := text(find(body, "type"))
	switch {
	case service == timestamps && kind == "ts":
		return s.stamp(ctx)
	case service != timestamps && slices.Contains([]string{"read", "write", "cas"}, kind):
		if key := find(body, "key"); key != nil {
			body = set(body, "key", keyOf(service, key))
		}
		return s.answer(ctx, "", body)
	}
	return formatError(10, service+" does not know the type "+quote(kind))
}

// keyOf returns what a key of a service is in the store that all of them share.
func keyOf(service string, key []byte) []byte {
	return slices.Concat([]byte(`["`+service+`",`), key, []byte(`]`))
}

// stamp returns a timestamp greater than all that there were when it was asked for. The last one is
// in the store. One that nobody gets, as its answer is lost, is left out.
func (s *services) stamp(ctx context.Context) []byte {
	s.stamping.Lock()
	defer s.stamping.Unlock()
	ask := func(body string) (answer []byte, code string) {
		answer = s.answer(ctx, "", set([]byte(body), "key", keyOf(timestamps, []byte("0"))))
		return answer, codeOf(answer)
	}
	for {
		last, next := strconv.FormatInt(s.last, 10), strconv.FormatInt(s.last+1, 10)
		answer, code := ask(`{"type":"cas","from":` + last + `,"to":` + next + `,"create_if_not_exists":true}`)
		if code == "ok" {
			s.last++
			return []byte(`{"type":"ts_ok","ts":` + next + `}`)
		}
		if code == "22" { // another node has counted on
			answer, code = ask(`{"type":"read"}`)
			s.last, _ = integer(find(answer, "value"))
		}
		if code != "ok" {
			return answer
		}
	}
}
