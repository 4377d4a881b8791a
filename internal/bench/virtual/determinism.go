package virtual

import (
	"bytes"
	"context"
	"fmt"

	"maelraft/internal/bench/cluster/protocol"
)

// CheckDeterminism plays a schedule on new processes and on used ones. If the nodes' output
// differs, it returns a NodeError that shows the first such line.
func CheckDeterminism(ctx context.Context, config Config, s Schedule) error {
	config.Stderr, config.Started, config.RealRestarts = nil, nil, true
	fresh, err := playTimes(ctx, config, s, 1)
	if err != nil {
		return err
	}
	config.RealRestarts = false
	reused, err := playTimes(ctx, config, s, 2)
	if err != nil {
		return err
	}
	for _, output := range reused {
		if d := firstDifference(fresh[0], output); d != nil {
			return blame(ctx, config, s, fresh[0], d)
		}
	}
	return nil
}

// blame finds the cause of a difference between new and used processes. A node that is random only
// now and then may repeat itself by chance, so it takes several equal runs to blame its memory.
func blame(ctx context.Context, config Config, s Schedule, first []printed, d *difference) error {
	const runs = 3
	config.RealRestarts = true
	again, err := playTimes(ctx, config, s, runs)
	if err != nil {
		return err
	}
	for _, output := range again {
		if d := firstDifference(first, output); d != nil {
			return nodeError(NotDeterministic, d.node, "is not deterministic: with the same "+
				"inputs, it printed different lines %s.\n  one run:     %s\n  another run: %s\n"+
				`A node must take the time from "now" and its random numbers from the seed in `+
				"init, and must not depend on threads or on the order of a hash map.",
				d.when(), d.one, d.other)
		}
	}
	return nodeError(KeepsState, d.node, "keeps state across init: with the same inputs, it "+
		"printed different lines %s.\n  a new process:      %s\n  after another init: %s\n"+
		"Each init must reset everything but the disk, also counters and the random generator.",
		d.when(), d.one, d.other)
}

// playTimes plays a schedule several times with one Driver, and returns the output of each run.
func playTimes(ctx context.Context, config Config, s Schedule, n int) ([][]printed, error) {
	d, err := New(ctx, config)
	if err != nil {
		return nil, err
	}
	defer d.Close()
	var outputs [][]printed
	for range n {
		c, err := d.Play(s, Exact)
		if err != nil {
			return nil, err
		}
		outputs = append(outputs, c.output)
	}
	return outputs, nil
}

// difference is the first line in which two runs differ.
type difference struct {
	at         int
	node       string
	one, other string
}

func (d *difference) when() string {
	if d.at == 0 {
		return "after its first init"
	}
	return fmt.Sprint("in action ", d.at)
}

func firstDifference(one, other []printed) *difference {
	i := 0
	for i < min(len(one), len(other)) && bytes.Equal(one[i].line, other[i].line) {
		i++
	}
	const nothing = "(nothing)"
	switch {
	case i < len(one) && i < len(other):
		a, b := excerpts(one[i].line, other[i].line)
		return &difference{one[i].at, one[i].node, a, b}
	case i < len(one):
		return &difference{one[i].at, one[i].node, protocol.Excerpt(one[i].line), nothing}
	case i < len(other):
		return &difference{other[i].at, other[i].node, nothing, protocol.Excerpt(other[i].line)}
	}
	return nil
}

// excerpts quotes two lines so that their first difference is visible, however long they are.
func excerpts(a, b []byte) (string, string) {
	const lead = 100 // bytes before the difference
	same := 0
	for same < min(len(a), len(b)) && a[same] == b[same] {
		same++
	}
	if same <= lead {
		return protocol.Excerpt(a), protocol.Excerpt(b)
	}
	return "..." + protocol.Excerpt(a[same-lead:]), "..." + protocol.Excerpt(b[same-lead:])
}
