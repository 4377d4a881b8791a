package campaign

import (
	"fmt"
	"strings"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
)

// Summary is the result of a campaign. Its JSON form is described in docs/bench/reference/json.md.
type Summary struct {
	Seeds    Seeds   `json:"seeds"`
	Parallel int     `json:"parallel"`
	Seconds  float64 `json:"seconds"`
	// Each seed counts in one of the next five fields.
	Valid      int    `json:"valid"`
	Invalid    int    `json:"invalid"`
	Unknown    int    `json:"unknown"`
	NoVerdict  int    `json:"no_verdict"`
	Unfinished uint64 `json:"unfinished"`
	// Busy counts the tests during which the machine was too busy, whatever their verdict.
	Busy    int     `json:"busy"`
	Figures Figures `json:"figures"`
	// Outcomes are those of the finished tests, in order of their seeds.
	Outcomes []Outcome `json:"-"`

	busyAdvice string
}

func (s *Summary) add(o Outcome) {
	s.Outcomes = append(s.Outcomes, o)
	switch {
	case o.Aborted:
		s.NoVerdict++
	case o.Verdict == checker.Valid:
		s.Valid++
	case o.Verdict == checker.Invalid:
		s.Invalid++
	default:
		s.Unknown++
	}
	if o.Busy {
		s.Busy++
	}
}

// Verdict returns the worst verdict of the tests. It is at best unknown if any is unfinished.
func (s Summary) Verdict() checker.Verdict {
	switch {
	case s.Invalid > 0:
		return checker.Invalid
	case uint64(s.Valid) < s.Seeds.Count():
		return checker.Unknown
	}
	return checker.Valid
}

// Decisive returns the first test that decides the exit code: an invalid one, else one without a
// verdict, else an unknown one.
func (s Summary) Decisive() (Outcome, bool) {
	for _, label := range []string{string(checker.Invalid), noVerdict, string(checker.Unknown)} {
		for _, o := range s.Outcomes {
			if o.label() == label {
				return o, true
			}
		}
	}
	return Outcome{}, false
}

// Details returns the figures, and each failure with the command that repeats it.
func (s Summary) Details() string {
	b := &strings.Builder{}
	s.Figures.write(b)
	for _, o := range s.Outcomes {
		if o.Verdict == checker.Valid {
			continue
		}
		printable.Fprintf(b, "\nSeed %d: %s\n", o.Seed, o.label())
		if o.Finding != "" {
			printable.Fprintf(b, "  first   %s\n", o.Finding)
		}
		for _, reason := range o.Reasons {
			if reason == o.Finding {
				continue
			}
			printable.Fprintf(b, "  reason  %s\n", strings.Join(strings.Fields(reason), " "))
		}
		printable.Fprintf(b, "  report  %s\n  repeat  %s\n", o.Report, o.Command)
	}
	return b.String()
}

// Counts returns lines that count the verdicts, and the seeds that need another run.
func (s Summary) Counts() []string {
	took := time.Duration(s.Seconds * float64(time.Second)).Round(time.Second)
	lines := []string{fmt.Sprintf(
		"Seeds %v in %v: %d valid, %d invalid, %d unknown, %d without a verdict",
		s.Seeds, took, s.Valid, s.Invalid, s.Unknown, s.NoVerdict)}
	if s.Unfinished > 0 {
		lines = append(lines, fmt.Sprintf("Stopped with %d of %d seeds unfinished. To continue: --seeds %v",
			s.Unfinished, s.Seeds.Count(), s.rest()))
	}
	if s.Busy > 0 {
		lines = append(lines, fmt.Sprintf("The machine was too busy during %d of %d tests: %s.",
			s.Busy, len(s.Outcomes), s.busyAdvice))
	}
	return lines
}

// rest returns the seeds from the first unfinished one on.
func (s Summary) rest() Seeds {
	rest := s.Seeds
	for _, o := range s.Outcomes {
		if o.Seed == rest.First {
			rest.First++
		}
	}
	return rest
}
