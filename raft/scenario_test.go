package raft

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"maelraft/raft/core"
)

var update = flag.Bool("update", false, "rewrite the scenarios in testdata with the current output")

// TestStories runs the scenarios in testdata, and compares the nodes' behavior with the recorded
// output. testdata/README.md explains how to read and write them. After an intended change:
//
//	go test ./raft -run TestStories -update
//
// Then review the diff: each scenario must still show what its comments say.
func TestStories(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatal("no scenarios", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			recorded, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			played := play(t, string(recorded))
			if played == string(recorded) {
				return
			}
			if *update {
				err = os.WriteFile(file, []byte(played), 0o644)
			} else {
				err = firstDifference(string(recorded), played)
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
}

func firstDifference(recorded, played string) error {
	want, got := strings.Split(recorded, "\n"), strings.Split(played, "\n")
	i := 0
	for i < min(len(want), len(got))-1 && want[i] == got[i] {
		i++
	}
	return fmt.Errorf("line %d is\n%s\nand was recorded as\n%s", i+1, got[i], want[i])
}

// play runs a scenario and returns its text, with the indented lines replaced by the actual output.
func play(t *testing.T, story string) string {
	s := &scenario{now: time.Second}
	var out []string
	for line := range strings.SplitSeq(story, "\n") {
		if strings.HasPrefix(line, " ") {
			continue
		}
		out = append(out, line)
		if words := strings.Fields(line); len(words) > 0 && words[0] != "#" {
			s.out, s.began, s.eventsAt = nil, s.now, s.now
			if err := s.command(words); err != nil {
				t.Errorf("%s: %v", line, err)
			}
			s.write()
			out = append(out, s.out...)
		}
	}
	return strings.Join(out, "\n")
}

// command executes a line of a scenario.
func (s *scenario) command(words []string) error {
	if words[0] == "quietly" {
		s.quiet = true
		defer func() { s.quiet = false }()
		return s.command(words[1:])
	}
	var err error
	var nodes []*scenarioNode
	for _, word := range words[1:] {
		if p := s.nodes[NodeID(word)]; p != nil {
			nodes = append(nodes, p)
		}
	}
	switch word, args := words[0], words[1:]; word {
	case "paper", "nodes":
		err = s.begin(word == "paper", args)
	case "wait":
		var d time.Duration
		d, err = time.ParseDuration(args[0])
		s.wait(d)
	case "lose":
		s.lose(strings.Join(args, " "))
	case "heal":
		s.lost = nil
	case "state":
		s.recordState()
	default:
		if len(nodes) == 0 || word != "start" && nodes[0].node == nil {
			return errors.New("no such command, or no such node")
		}
		err = s.nodeCommand(word, nodes, args)
	}
	return err
}

// nodeCommand executes a command that names nodes. If they react, time advances until no message is
// in flight.
func (s *scenario) nodeCommand(word string, nodes []*scenarioNode, args []string) (err error) {
	p := nodes[0]
	switch word {
	case "log":
		err = s.presetLog(p, args[1:])
	case "crash":
		p.node = nil
	case "start":
		err = s.start(p)
	case "cut":
		s.cut(nodes)
	case "timeout":
		for _, p := range nodes {
			p.core.Now, p.core.ElectionAt = s.now, s.now
			if n, ok := p.node.(*Node); ok {
				n.Tick(s.now)
			} else {
				p.core.Tick()
			}
			if len(p.core.Outbox) == 0 {
				s.say(p.id, "does nothing")
			}
		}
		s.settle()
	default:
		err = s.request(p, word, args[1:])
		s.settle()
	}
	return err
}

// request hands a node the request of a client or an operator.
func (s *scenario) request(p *scenarioNode, word string, args []string) error {
	deadline := s.now + 10*time.Second
	n, _ := p.node.(*Node)
	var t Ticket
	switch {
	case n == nil && word == "propose" && p.core.Append(Entry{Command: []byte(args[0])}) > 0:
		return nil
	case n == nil:
		return errors.New("a plain core node accepts only propose, and only as the leader")
	case word == "propose":
		t = n.Propose(s.now, []byte(args[0]), deadline)
	case word == "read":
		t = n.Read(s.now, 0, deadline)
	default:
		change := Change{Kind: ChangeKind(word)}
		for _, id := range args {
			change.Nodes = append(change.Nodes, NodeID(id))
		}
		t = n.Change(s.now, change, deadline)
	}
	p.requests[t] = strings.Join(append([]string{word}, args...), " ")
	return nil
}

// begin starts the nodes of a scenario. The arguments are the members, non-members after "outside",
// and options after "with".
func (s *scenario) begin(paper bool, args []string) error {
	*s = scenario{
		paper: paper, now: s.now, began: s.now,
		nodes: map[NodeID]*scenarioNode{}, said: map[string]string{}, replied: map[string]string{},
	}
	s.config = Settings{Start: FirstStart, NoThrift: true, NoEarlyCommit: true}
	part := ""
	for _, word := range args {
		switch {
		case word == "outside" || word == "with":
			part = word
		case part == "with":
			if err := s.set(word); err != nil {
				return err
			}
		default:
			s.ids = append(s.ids, NodeID(word))
			s.nodes[NodeID(word)] = &scenarioNode{id: NodeID(word)}
			if part == "" {
				s.config.Members = s.ids[:len(s.ids):len(s.ids)]
			}
		}
	}
	for _, id := range s.ids {
		if err := s.start(s.nodes[id]); err != nil {
			return err
		}
	}
	return nil
}

func (s *scenario) set(option string) error {
	switch option {
	case "leases":
		s.config.Leases = true
	case "early-commit":
		s.config.NoEarlyCommit = false
	case "snapshots": // small and frequent
		s.config.SnapshotEntries, s.config.TrailingBytes, s.config.ChunkBytes = 4, 1, 2
	default:
		return fmt.Errorf("no option %q", option)
	}
	return nil
}

// presetLog restarts a node with a log of the given terms, and optionally in a later term. An entry
// with a star fills a whole message.
func (s *scenario) presetLog(p *scenarioNode, args []string) error {
	saved := Saved{LeaseFree: true}
	for _, word := range args {
		isTerm := strings.HasPrefix(word, "term=")
		large := strings.HasSuffix(word, "*")
		term, err := strconv.Atoi(strings.TrimSuffix(strings.TrimPrefix(word, "term="), "*"))
		if err != nil {
			return err
		}
		saved.Term = Term(term)
		if isTerm {
			continue
		}
		e := Entry{Index: Index(len(saved.Entries) + 1), Term: saved.Term, Command: []byte("old")}
		if large {
			e.Command = append(e.Command, make([]byte, core.MaxAppendBytes)...)
		}
		saved.Entries = append(saved.Entries, e)
	}
	p.disk = disk{saved}
	return s.start(p)
}

// cut cuts the links between some nodes and all others.
func (s *scenario) cut(nodes []*scenarioNode) {
	var some, others []NodeID
	for _, id := range s.ids {
		if slices.Contains(nodes, s.nodes[id]) {
			some = append(some, id)
		} else {
			others = append(others, id)
		}
	}
	s.lost = append(s.lost, loss{some, others, ""}, loss{others, some, ""})
}

// lose drops matching messages from now on, as in "n1 → n2 n3: AppendRequest". The text after the
// colon may be any part of a message's description.
func (s *scenario) lose(what string) {
	links, text, _ := strings.Cut(what, ": ")
	from, to, _ := strings.Cut(links, " → ")
	ids := func(names string) (ids []NodeID) {
		for name := range strings.FieldsSeq(names) {
			ids = append(ids, NodeID(name))
		}
		return ids
	}
	s.lost = append(s.lost, loss{ids(from), ids(to), text})
}
