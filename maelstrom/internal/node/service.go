package node

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/service"
)

var serviceName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// Service is a valid service.Service without its type parameters.
type Service struct {
	Name       string
	ops        map[string]service.Kind
	newReplica func(*Node) (replica, error)
	newStepper func(*Stepped) (stepper, error)
}

// Shortcuts are facts about a built-in service that save the node work on each request.
// BenchmarkResults and TestShortcutsChangeNoResult compare each with the plain way.
type Shortcuts[R any] struct {
	// UsualResults are the results of most writes, for an R that is comparable. The node encodes
	// each once, and recognizes its stored form instead of decoding it.
	UsualResults []R
	// ExactResults says that JSON carries every result, so the node need not check them.
	ExactResults bool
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
	if len(shortcuts.UsualResults) > 0 && !reflect.TypeFor[R]().Comparable() {
		return Service{}, fmt.Errorf("service %q: its usual results cannot be compared", s.Name)
	}
	results := newResults(storeFor(s, shortcuts), shortcuts.UsualResults)
	s = withDefaults(s)
	s.Codec = checkedCodec(s.Codec)
	return Service{
		Name: s.Name, ops: maps.Clone(s.Ops),
		newReplica: func(n *Node) (replica, error) {
			return newReplica(newExecutor(s, results, n.cfg), n)
		},
		newStepper: func(n *Stepped) (stepper, error) {
			return newStepper(newExecutor(s, results, n.cfg), n)
		},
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
		s.Decode = decodeBody[C]
	}
	if s.Reply == nil {
		s.Reply = func(_ C, result R) (any, error) { return result, nil }
	}
	return s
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
