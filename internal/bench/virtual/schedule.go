package virtual

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"maelraft/internal/bench/cluster/protocol"
)

const (
	// Encode writes plainVersion if it can, and driftVersion for a schedule with drift.
	plainVersion, driftVersion = 1, 2
	// maxID leaves room for the IDs of further actions.
	maxID = 1 << 30
)

// Schedule is everything that determines a run of a deterministic program.
type Schedule struct {
	// Seed determines the seeds that the nodes get in init.
	Seed  uint64
	Nodes int
	// Disks reports that the nodes had a data directory.
	Disks bool
	Drift Drift
	// Rule is the rule that the run broke, or "".
	Rule    string
	Actions []Action
	// Calm, if set, follows the actions.
	Calm *Calm
	// Checksum is that of the schedule with which the run broke Rule, or "" if that is not known.
	Checksum string
}

// Sealed returns the schedule with its own Checksum.
func (s Schedule) Sealed() Schedule {
	s.Checksum = ""
	s.Checksum = fmt.Sprintf("%08x", crc32.ChecksumIEEE(s.Encode()))
	return s
}

// IsEdited reports whether the schedule is known to have changed since it was sealed.
func (s Schedule) IsEdited() bool { return s.Checksum != "" && s.Checksum != s.Sealed().Checksum }

// storedAction is an Action as a line of the file.
type storedAction struct {
	ID    int    `json:"id"`
	Do    Kind   `json:"do"`
	Node  string `json:"node"`
	Src   string `json:"src,omitempty"`
	Type  string `json:"type,omitempty"`
	Cause int    `json:"cause,omitempty"`
	Nth   int    `json:"nth,omitempty"`
	Key   int    `json:"key,omitempty"`
	From  int    `json:"from,omitempty"`
	Value int    `json:"value,omitempty"`
	At    int64  `json:"at,omitempty"`
}

// Encode returns the schedule as a JSON object with one action on each line.
func (s Schedule) Encode() []byte {
	rule, _ := json.Marshal(s.Rule) // strings and integers always marshal
	version := plainVersion
	if !s.Drift.IsZero() {
		version = driftVersion
	}
	text := fmt.Appendf(nil, `{"version":%d,"seed":%d,"nodes":%d,"disks":%t,"rule":%s,`,
		version, s.Seed, s.Nodes, s.Disks, rule)
	if !s.Drift.IsZero() {
		percent, _ := json.Marshal(s.Drift.Percent)
		text = fmt.Appendf(text, `"drift":%s,`, percent)
	}
	if s.Drift.Until != 0 {
		text = fmt.Appendf(text, `"drift_until":%d,`, s.Drift.Until)
	}
	if s.Checksum != "" {
		checksum, _ := json.Marshal(s.Checksum)
		text = fmt.Appendf(text, `"checksum":%s,`, checksum)
	}
	text = append(text, `"actions":[`...)
	for i, a := range s.Actions {
		if i > 0 {
			text = append(text, ',')
		}
		m := a.Message
		line, _ := json.Marshal(storedAction{
			a.ID, a.Do, a.Node, m.Src, m.Type, m.Cause, m.Nth, a.Key, a.From, a.Value, a.At,
		})
		text = append(append(text, '\n'), line...)
	}
	text = append(text, "\n]"...)
	if s.Calm != nil {
		calm, _ := json.Marshal(s.Calm)
		text = fmt.Appendf(text, `,"calm":%s`, calm)
	}
	return append(text, "}\n"...)
}

// ParseSchedule reads what Encode has written. It rejects unknown fields and invalid actions.
func ParseSchedule(text []byte) (Schedule, error) {
	if err := checkVersion(text); err != nil {
		return Schedule{}, err
	}
	var file struct {
		Version int               `json:"version"`
		Seed    *uint64           `json:"seed"`
		Nodes   int               `json:"nodes"`
		Disks   bool              `json:"disks"`
		Rule    string            `json:"rule"`
		Actions []json.RawMessage `json:"actions"`

		Calm     *Calm  `json:"calm"`
		Checksum string `json:"checksum"`

		Drift      map[string]int `json:"drift"`
		DriftUntil int64          `json:"drift_until"`
	}
	switch err := decodeStrictly(text, &file); {
	case err != nil:
		return Schedule{}, err
	case file.Seed == nil:
		return Schedule{}, errors.New(`"seed" is missing`)
	case file.Nodes < 1 || file.Nodes > MaxNodes:
		return Schedule{}, fmt.Errorf(`"nodes" must be 1 to %d, got %d`, MaxNodes, file.Nodes)
	case file.Actions == nil:
		return Schedule{}, errors.New(`"actions" is missing`)
	}
	nodes, last := protocol.Names(file.Nodes), 0
	drift, err := parseDrift(file.Drift, file.DriftUntil, nodes)
	if err != nil {
		return Schedule{}, err
	}
	s := Schedule{
		Seed: *file.Seed, Nodes: file.Nodes, Disks: file.Disks, Drift: drift, Rule: file.Rule,
		Calm: file.Calm, Checksum: file.Checksum,
	}
	for i, line := range file.Actions {
		a, err := s.parseAction(line, last, nodes)
		if err != nil {
			return Schedule{}, fmt.Errorf("action %d of the list: %w", i+1, err)
		}
		s.Actions, last = append(s.Actions, a), a.ID
	}
	if s.Calm != nil {
		if err := s.Calm.validate(nodes); err != nil {
			return Schedule{}, fmt.Errorf(`in "calm": %w`, err)
		}
		s.Calm.Requests = append([]Kind(nil), s.Calm.Requests...) // an empty list is none
	}
	return s, nil
}

// checkVersion comes first, because a later version may have fields that this one rejects.
func checkVersion(text []byte) error {
	var head struct{ Version int }
	err := json.Unmarshal(text, &head)
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		line := 1 + bytes.Count(text[:max(syntax.Offset-1, 0)], []byte("\n"))
		return fmt.Errorf("not a schedule: line %d: %w", line, err)
	}
	switch {
	case err != nil || head.Version < 1:
		return errors.New(`not a schedule: it is not a JSON object with a positive "version"`)
	case head.Version > driftVersion:
		return fmt.Errorf("the schedule has version %d, but this maelraft reads up to version %d",
			head.Version, driftVersion)
	}
	return nil
}

func decodeStrictly(text []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(into)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		if wrong.Field == "" {
			return fmt.Errorf("expected an object, got %s", wrong.Value)
		}
		return fmt.Errorf("%q must not be %s", wrong.Field, wrong.Value)
	}
	return err
}

func (s Schedule) parseAction(line []byte, lastID int, nodes []string) (Action, error) {
	var l storedAction
	if err := decodeStrictly(line, &l); err != nil {
		return Action{}, err
	}
	a := Action{
		ID: l.ID, Do: l.Do, Node: l.Node, Key: l.Key, From: l.From, Value: l.Value, At: l.At,
		Message: Name{Src: l.Src, Type: l.Type, Cause: l.Cause, Nth: l.Nth},
	}
	if a.Do == Deliver {
		a.Message.Dest = a.Node
	}
	if a.Do == Restart && !s.Disks {
		return Action{}, errors.New(`a restart needs "disks":true`)
	}
	if err := a.validate(lastID, nodes); err != nil {
		return Action{}, err
	}
	return a, s.Drift.validateTime(a.At, nodes)
}

// validate checks an action that follows the one with lastID.
func (a Action) validate(lastID int, nodes []string) error {
	switch {
	case a.ID <= lastID || a.ID > maxID:
		return fmt.Errorf(`"id" must be %d to %d, got %d`, lastID+1, maxID, a.ID)
	case !slices.Contains(nodes, a.Node):
		return fmt.Errorf(`"node" must be n0 to n%d, got %.40q`, len(nodes)-1, a.Node)
	case a.At < 0 || a.At > maxTime:
		return fmt.Errorf(`"at" must be microseconds from 0 to 2^53, got %d`, a.At)
	}
	used := Action{ID: a.ID, Do: a.Do, Node: a.Node, At: a.At}
	switch a.Do {
	case Deliver:
		if err := a.Message.validate(nodes); err != nil {
			return err
		}
		used.Message = a.Message
	case Wake, Restart:
	case Read:
		used.Key = a.Key
	case Write:
		used.Key, used.Value = a.Key, a.Value
	case CAS:
		used.Key, used.From, used.Value = a.Key, a.From, a.Value
	default:
		return fmt.Errorf(`"do" must be deliver, wake, restart, read, write or cas, got %.40q`,
			a.Do)
	}
	if a != used {
		return fmt.Errorf("it has a field that does not belong to a %s", a.Do)
	}
	return nil
}

func (n Name) validate(nodes []string) error {
	switch {
	case !slices.Contains(nodes, n.Src):
		return fmt.Errorf(`"src" must be n0 to n%d, got %.40q`, len(nodes)-1, n.Src)
	case n.Cause < 0 || n.Nth < 0:
		return errors.New(`"cause" and "nth" must not be negative`)
	}
	return nil
}
