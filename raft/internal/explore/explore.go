package explore

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/raft"
	"maelraft/raft/core"
)

// Bounds configures and limits a search.
type Bounds struct {
	Nodes        int
	EarlyCommit  bool
	Leases       bool
	LongWrites   bool // each write fills a whole append message
	UnknownStart bool // the nodes do not know that their cluster is new

	Terms      raft.Term // the highest term in which a node campaigns
	Writes     int
	Reads      int
	Crashes    int
	Wipes      int // a node is wiped only while no other has to recover from a wipe
	Heartbeats int
	Transfers  int
	// Changes are the membership changes that leaders may receive, in order. All nodes are initial
	// voters.
	Changes []raft.Change
	// Ticks is how many times the clocks may advance. The clock of n1 runs at the slowest permitted
	// rate, and all others at the fastest.
	Ticks int

	InFlight int // messages in flight
	Depth    int // steps after the prefix
	States   int // the search stops after this many states
	// Prefix lists the steps to take before the search, separated by semicolons. Each is a prefix
	// of the step's description, as in Result.Path.
	Prefix string
}

// command returns the command of a write.
func (b *Bounds) command(write int) []byte {
	command := []byte{byte(write)}
	if b.LongWrites {
		command = append(command, make([]byte, core.MaxAppendBytes)...)
	}
	return command
}

// Result is the outcome of a search.
type Result struct {
	States int
	Depth  int  // the number of levels searched
	Whole  bool // the search was not cut short by Bounds.States
	// Err is the first violation found, or nil. Path is a shortest sequence of steps to it.
	Err  error
	Path []string
}

// String returns the search statistics, preceded by the violation and its path if there is one.
func (r Result) String() string {
	text := fmt.Sprintf("%d states, depth %d, whole %t", r.States, r.Depth, r.Whole)
	if r.Err == nil {
		return text
	}
	return fmt.Sprintf("%v\nafter\n  %s\n%s", r.Err, strings.Join(r.Path, "\n  "), text)
}

// searchNode is a state to expand, with the steps by which it was first reached.
type searchNode struct {
	world    *world
	stepList *stepList
}

// stepList is a linked list of steps, the last one first.
type stepList struct {
	last   step
	before *stepList
}

func (w *stepList) path() (texts []string) {
	for ; w != nil; w = w.before {
		texts = append(texts, w.last.String())
	}
	slices.Reverse(texts)
	return texts
}

// Run visits all states within the bounds, breadth first, until it finds a violation. It returns an
// error if the cluster cannot be created or a step of the prefix is not possible.
func Run(b Bounds) (Result, error) {
	w, err := newWorld(&b)
	if err != nil {
		return Result{}, err
	}
	start := searchNode{world: w}
	for _, text := range strings.FieldsFunc(b.Prefix, func(r rune) bool { return r == ';' }) {
		next, err := start.find(strings.TrimSpace(text))
		if err != nil {
			return Result{}, err
		}
		if start, err = start.after(next); err != nil {
			return Result{Err: err, Path: start.stepList.path()}, nil
		}
	}
	return search(b, start), nil
}

func search(b Bounds, start searchNode) Result {
	r := Result{Whole: true}
	seen := map[uint64]bool{start.world.digest(): true}
	for frontier := []searchNode{start}; len(frontier) > 0 && r.Depth < b.Depth; r.Depth++ {
		var next []searchNode
		for _, p := range frontier {
			for _, s := range p.world.steps() {
				q, err := p.after(s)
				r.States = len(seen)
				if err != nil {
					r.Err, r.Path = err, q.stepList.path()
					return r
				}
				if r.States > b.States {
					r.Whole = false
					return r
				}
				if digest := q.world.digest(); len(q.world.network) <= b.InFlight && !seen[digest] {
					seen[digest] = true
					next = append(next, q)
				}
			}
		}
		frontier = next
	}
	return r
}

func (p searchNode) after(s step) (searchNode, error) {
	w, err := p.world.after(s)
	return searchNode{w, &stepList{s, p.stepList}}, err
}

// find returns the first possible step whose description starts with text.
func (p searchNode) find(text string) (step, error) {
	var others []string
	for _, s := range p.world.steps() {
		if strings.HasPrefix(s.String(), text) {
			return s, nil
		}
		others = append(others, s.String())
	}
	return step{}, fmt.Errorf("explore: no step starts with %q; the possible steps are:\n%s",
		text, strings.Join(others, "\n"))
}
