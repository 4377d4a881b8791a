package node

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/jsonl"
	"maelraft/maelstrom/service"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/session"
	"maelraft/raft/wire"
)

// Limits of an encoded command. They are checked once, where the command enters the cluster, so
// that every message that will ever carry it is one that the peers accept.
const (
	maxCommandBytes = backend.MaxRequest + 32<<10
	maxCommandDepth = jsonl.MaxDepth - 6 // envelope, relay, body, message, entries, entry
)

var serviceName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// Service is a valid service.Service without its type parameters.
type Service struct {
	Name       string
	ops        map[string]service.Kind
	newReplica func(*Node) (replica, error)
}

// Shortcuts are facts about a built-in service that save the node work on each request.
type Shortcuts[R any] struct {
	// ValidCommands says that Codec.Encode writes only valid JSON on one line, nested at most
	// maxCommandDepth deep, so the node need not scan them.
	ValidCommands bool
	// UsualResult, if set, is the result of most writes. The node recognises its stored form instead
	// of decoding it. All requests share it, so Reply must not modify it.
	UsualResult *R
}

// NewService validates a service and fills in its defaults.
func NewService[C, R any](s service.Service[C, R]) (Service, error) {
	return NewServiceWith(s, Shortcuts[R]{})
}

// NewServiceWith is NewService with shortcuts.
func NewServiceWith[C, R any](s service.Service[C, R], shortcuts Shortcuts[R]) (Service, error) {
	if err := validate(s); err != nil {
		return Service{}, fmt.Errorf("service %q: %w", s.Name, err)
	}
	s = withDefaults(s)
	s.Codec = checkedCodec(s.Codec, shortcuts.ValidCommands)
	return Service{
		Name: s.Name, ops: maps.Clone(s.Ops),
		newReplica: func(n *Node) (replica, error) { return newReplica(s, shortcuts.UsualResult, n) },
	}, nil
}

// RequestTypes returns the types of all requests that a node of the service answers.
func (s Service) RequestTypes() []string {
	return slices.Concat(slices.Sorted(maps.Keys(s.ops)), adminTypes)
}

func validate[C, R any](s service.Service[C, R]) error {
	if !serviceName.MatchString(s.Name) {
		return errors.New("field Name must have 1 to 64 letters, digits, '.', '_' or '-'")
	}
	if len(s.Ops) == 0 {
		return errors.New("field Ops is empty")
	}
	for _, typ := range slices.Sorted(maps.Keys(s.Ops)) {
		switch kind := s.Ops[typ]; {
		case isReserved(typ):
			return fmt.Errorf("the request type %q is reserved for the node; rename it in Ops", typ)
		case kind == service.Local && s.Local == nil:
			return fmt.Errorf("field Local is nil, but the request type %q needs it", typ)
		case kind == service.Local:
		case kind != service.Write && kind != service.Read:
			return fmt.Errorf("the request type %q must be Write, Read or Local in Ops", typ)
		case s.New == nil:
			return fmt.Errorf("field New is nil, but the request type %q needs it", typ)
		}
	}
	if s.Codec.Encode == nil {
		if err := checkExported(reflect.TypeFor[C](), map[reflect.Type]bool{}); err != nil {
			return err
		}
	}
	return checkExported(reflect.TypeFor[R](), map[reflect.Type]bool{})
}

func isReserved(typ string) bool {
	protocol := append(backend.FrontEndTypes(), "", "init", "error", backend.TypeRelay)
	return slices.Contains(slices.Concat(protocol, adminTypes, PeerTypes()), typ) ||
		strings.HasSuffix(typ, "_ok")
}

func withDefaults[C, R any](s service.Service[C, R]) service.Service[C, R] {
	if s.New == nil {
		s.New = func() service.Machine[C, R] { return stateless[C, R]{} }
	}
	if s.Decode == nil {
		s.Decode = func(r service.Request) (c C, err error) {
			err = json.Unmarshal(r.Body, &c)
			return c, err
		}
	}
	if s.Reply == nil {
		s.Reply = func(_ C, result R) (any, error) { return result, nil }
	}
	if s.Digest == nil {
		s.Digest = digest[C]
	}
	return s
}

// digest hashes a command's JSON with the members of its objects sorted. Maelstrom's network may
// reorder them, which a json.RawMessage in the command would show.
func digest[C any](command C) uint64 {
	text, _ := json.Marshal(command) // it was marshalled for the log, so this cannot fail
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	var sorted any
	_ = decoder.Decode(&sorted)
	h := fnv.New64a()
	_ = json.NewEncoder(h).Encode(sorted)
	return h.Sum64()
}

// checkedCodec completes a service's codec, and enforces the limits of commands. A command without
// a client is a barrier, which has no encoding.
func checkedCodec[C any](
	codec driver.Codec[session.Command[C]], isValid bool,
) driver.Codec[session.Command[C]] {
	type command = session.Command[C]
	encode, decode := codec.Encode, codec.Decode
	if encode == nil {
		encode = func(c command) ([]byte, error) { return jsonl.Marshal(c) }
	}
	if decode == nil {
		decode = func(text []byte) (c command, err error) {
			err = json.Unmarshal(text, &c)
			return c, err
		}
	}
	codec.Encode = func(c command) ([]byte, error) {
		if c.Client == "" {
			return nil, nil
		}
		text, err := encode(c)
		switch {
		case err != nil:
			return nil, err
		case len(text) > maxCommandBytes:
			return nil, raft.ErrTooLarge
		case isValid:
			return text, nil
		}
		if err := checkCommand(text); err != nil {
			return nil, err
		}
		return jsonl.OneLine(text), nil
	}
	codec.Decode = func(text []byte) (command, error) {
		if len(text) == 0 {
			return command{}, nil
		}
		return decode(text)
	}
	return codec
}

func checkCommand(text []byte) error {
	if len(text) == 0 || text[0] != '{' && !wire.IsGuarded(text) {
		return jsonl.ErrNotObject
	}
	return jsonl.Validate(text, maxCommandDepth)
}

// stateless is the state machine of a service that has only Local requests.
type stateless[C, R any] struct{}

// Apply implements service.Machine.
func (stateless[C, R]) Apply(C) (zero R) { return zero }

// Query implements service.Machine.
func (stateless[C, R]) Query(C) (zero R) { return zero }

// Snapshot implements service.Machine.
func (stateless[C, R]) Snapshot() []byte { return nil }

// Restore implements service.Machine.
func (stateless[C, R]) Restore([]byte) error { return nil }
