package txn_test

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/checker/oracletest"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
	"maelraft/internal/testkit/short"
)

func TestOracleOfLists(t *testing.T) { compareWithOracle(t, "Lists", false) }

func TestOracleOfRegisters(t *testing.T) { compareWithOracle(t, "Transactional registers", true) }

func compareWithOracle(t *testing.T, name string, registers bool) {
	t.Parallel()
	models := slices.Sorted(maps.Keys(definitions))
	count := max(short.Runs(7500), 1000)
	if registers {
		count = max(count, 2500) // make guards needs some rare histories
	}
	oracletest.Compare(t, name, count, func(draws *rand.Rand) oracletest.Case {
		model := models[draws.IntN(len(models))]
		s := drawSample(draws, definitions[model], registers)
		r := withModel(model, registers, 4)(nil).Check(s.history())
		checkSummary(t, s, r.Summary, models[draws.IntN(len(models))])
		if r.Strict.Verdict == checker.Unknown {
			t.Fatalf("%s: %v\n%v", model, r.Strict.Doubts, s)
		}
		for _, a := range r.Strict.Anomalies {
			story := strings.Join(a.Story.Strings(), "\n")
			if strings.Contains(story, "T0") {
				t.Fatalf("%s: the explanation cites a transaction that it lacks:\n%s", model, story)
			}
			if a.Name != isolation.EmptyGraph && s.onlyListed(a).isLegal(definitions[model]) {
				t.Fatalf("%s: the transactions of %s are legal:\n%s\n%v", model, a.Name, story, s)
			}
		}
		isLegal := s.isLegal(definitions[model])
		return oracletest.Case{
			Legal: isLegal, MayPass: !isLegal && s.mayPass(definitions[model]),
			Strict: r.Strict, History: described{model, s}, Model: string(model),
		}
	})
}

// onlyListed returns the sample with the results that an anomaly lists. The other transactions have
// an unknown outcome, so the oracle may use any of their writes.
func (s *sample) onlyListed(a checker.Anomaly) *sample {
	part := &sample{registers: s.registers, keys: s.keys, staggered: s.staggered}
	for _, t := range s.all {
		kept := *t
		isListed := slices.ContainsFunc(a.Story, func(l evidence.Line) bool {
			return l.Op != nil && l.Op.Invoked == t.Invoked
		})
		if !isListed {
			kept.Outcome = history.Info
		}
		if isListed && t.Phase == history.Final {
			part.finals = append(part.finals, &kept)
		}
		if isListed || t.Phase != history.Final && t.Outcome != history.Fail {
			part.all = append(part.all, &kept)
		}
	}
	return part
}

type described struct {
	model isolation.Model
	*sample
}

func (d described) String() string { return string(d.model) + "\n" + d.sample.String() }

// checkSummary judges the summary of a history without final reads. The history must satisfy the
// models that the summary names, unless that says only that no anomaly was found and the history
// may pass. It satisfies another model only if the summary includes that.
func checkSummary(t *testing.T, s *sample, summary string, other isolation.Model) {
	if len(s.finals) > 0 {
		return
	}
	isIncluded := !slices.Contains(isolation.Models(), other)
	isProven := strings.Contains(summary, "satisfies")
	for word := range strings.FieldsSeq(strings.NewReplacer(",", "", ";", "").Replace(summary)) {
		named, isModel := definitions[isolation.Model(word)]
		if isModel && !s.isLegal(named) && (isProven || !s.mayPass(named)) {
			t.Fatalf("%s, but that is not so:\n%v", summary, s)
		}
		isIncluded = isIncluded || isModel && definitions[other]&^named == 0
	}
	if !isIncluded && s.isLegal(definitions[other]) {
		t.Fatalf("%s, but also %s:\n%v", summary, other, s)
	}
}
