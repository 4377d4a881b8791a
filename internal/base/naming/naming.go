// Package naming checks the names that operators and clients choose, and bounds the metric labels
// that are made from them.
package naming

import (
	"errors"
	"fmt"
	"sync"
)

// MaxLength is the length of the longest valid name, in bytes.
const MaxLength = 128

// Valid reports whether the name of a node, a cluster or a client is safe in a header, a URL and a
// path: it has letters, digits, '_', and after the first character also '.' and '-'.
func Valid(name string) bool { return Check(name) == nil }

var (
	errEmpty     = errors.New("a name must not be empty")
	errFirst     = errors.New("a name must not begin with . or -")
	errCharacter = errors.New("a name may have only the characters A-Z a-z 0-9 . _ -")
	errLength    = fmt.Errorf("a name may have at most %d characters", MaxLength)
)

// Check returns the rule of Valid that a name breaks, or nil.
func Check(name string) error {
	if name == "" {
		return errEmpty
	}
	for i := range len(name) {
		switch c := name[i]; {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', c == '_':
		case c != '.' && c != '-':
			return errCharacter
		case i == 0:
			return errFirst
		}
	}
	if len(name) > MaxLength {
		return errLength
	}
	return nil
}

// CheckNode returns an error unless a node may have the name.
func CheckNode(name string) error {
	if err := Check(name); err != nil {
		return fmt.Errorf("%w; got %.80q", err, name)
	}
	if name[0] == 'c' {
		return fmt.Errorf("%s would be taken for a client, because it starts with c", name)
	}
	return nil
}

const (
	// MaxLabels limits the values of one label.
	MaxLabels = 32
	// MaxLabel is the length of the longest value of a label, in bytes.
	MaxLabel = 40
)

// Labels holds a metric for each of the first message types that it sees. All further types share
// the label "other", so neither clients nor nodes can create time series without limit.
type Labels[M any] struct {
	// New creates the metric for a label.
	New func(label string) M

	mu      sync.Mutex
	metrics map[string]M
}

// Get returns the metric for a type. A new type gets a label only if isKnown is true, so that
// clients cannot use up the labels with types that the node does not serve.
func (l *Labels[M]) Get(typ string, isKnown bool) M {
	l.mu.Lock()
	defer l.mu.Unlock()
	if m, ok := l.metrics[typ]; ok {
		return m
	}
	if !isKnown || len(l.metrics) >= MaxLabels || len(typ) > MaxLabel || !Valid(typ) {
		typ = "other"
	}
	if l.metrics == nil {
		l.metrics = map[string]M{}
	}
	if _, ok := l.metrics[typ]; !ok {
		l.metrics[typ] = l.New(typ)
	}
	return l.metrics[typ]
}
