// Command set is the service on which scripts/mistakes makes a programmer's mistakes. It answers
// add and read as the built-in g-set does, and has more state for the mistakes to damage.
//
// The name of the executable file selects a version, because nodes tell versions apart by their
// files anyway. scripts/mistakes/versions.go lists them.
package main

import (
	"encoding/json"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"maelraft/maelstrom"
	"maelraft/maelstrom/service"
)

// command is that of the first version.
type command struct {
	Type    string
	Element int
	By      float64
}

// command2 is that of the second version.
type command2 struct {
	command
	Ticket *int // for issue, in place of the next one
}

type result struct {
	Value  []int   `json:"value,omitempty"`
	Rest   *rest   `json:"rest,omitempty"`
	Ticket *ticket `json:"ticket,omitempty"`
}

// result2 has a field that shows even in the replies to old commands.
type result2 struct {
	result
	Size int `json:"size"`
}

type ticket struct {
	Number, Element int
	Time            int64
}

// rest is the state beside the elements.
type rest struct {
	Tickets []ticket
	Issued  int
	Scale   float64
}

type snapshot struct {
	Format   int `json:",omitempty"`
	Elements []int
	Rest     rest
}

type set struct {
	version  string
	elements map[int]bool
	rest
}

func newSet(version string) *set {
	return &set{version: version, elements: map[int]bool{}, Scale: 1}
}

func (s *set) sorted() []int { return slices.Sorted(maps.Keys(s.elements)) }

func (s *set) Apply(c command) (r result) {
	switch c.Type {
	case "add":
		s.elements[c.Element] = true
	case "issue":
		r.Ticket = s.issue()
	case "scale":
		s.Scale *= c.By
		if !strings.HasPrefix(s.version, "snapshot-") {
			s.Scale = min(s.Scale, math.MaxFloat64) // JSON has no infinity
		}
	case "split":
		s.Issued++ // a skip of the command has to undo this
		if c.Element != 0 || s.version == "apply-panics" {
			s.Scale = float64(len(s.elements) / c.Element)
		}
	}
	return r
}

// issue gives the next ticket to an element.
func (s *set) issue() *ticket {
	s.Issued++
	t := ticket{Number: s.Issued}
	for element := range s.elements {
		if element > t.Element || s.version == "map-order" {
			t.Element = element
		}
	}
	if s.version == "clock" {
		t.Time = time.Now().UnixNano()
	}
	s.Tickets = append(s.Tickets, t)
	return &t
}

func (s *set) Query(command) result {
	shown := s.rest
	shown.Scale = min(shown.Scale, math.MaxFloat64)
	return result{Value: s.sorted(), Rest: &shown}
}

func (s *set) Snapshot() []byte {
	state := snapshot{Elements: s.sorted(), Rest: s.rest}
	switch s.version {
	case "missing-field":
		state.Rest.Issued = 0
	case "second":
		state.Format = 2
		slices.Reverse(state.Elements)
	}
	text, err := json.Marshal(state)
	if err != nil && s.version != "snapshot-empty" {
		panic(err)
	}
	return text
}

func (s *set) Restore(text []byte) error {
	var state snapshot
	if err := json.Unmarshal(text, &state); err != nil {
		return err
	}
	s.elements, s.rest = map[int]bool{}, state.Rest
	for _, element := range state.Elements {
		s.elements[element] = true
	}
	return nil
}

// set2 is the second version. It executes all commands of the first one as that does.
type set2 struct{ *set }

func (s set2) Apply(c command2) result2 {
	r := s.set.Apply(c.command)
	switch {
	case c.Type == "revoke":
		s.Tickets = nil
	case c.Type == "issue" && c.Ticket != nil:
		r.Ticket.Number = *c.Ticket
		s.Tickets[len(s.Tickets)-1] = *r.Ticket
	}
	return result2{r, len(s.elements)}
}

func (s set2) Query(c command2) result2 { return result2{s.set.Query(c.command), len(s.elements)} }

func first(version string) service.Service[command, result] {
	return service.Service[command, result]{
		Name: "set",
		New:  func() service.Machine[command, result] { return newSet(version) },
		Ops: map[string]service.Kind{
			"add": service.Write, "issue": service.Write, "scale": service.Write,
			"split": service.Write, "read": service.Read,
		},
	}
}

func second() service.Service[command2, result2] {
	s := service.Service[command2, result2]{
		Name: "set",
		New:  func() service.Machine[command2, result2] { return set2{newSet("second")} },
		Ops:  first("").Ops,
	}
	s.Ops["revoke"] = service.Write
	return s
}

func main() {
	if version := filepath.Base(os.Args[0]); version == "second" {
		maelstrom.Main(second())
	} else {
		maelstrom.Main(first(version))
	}
}
