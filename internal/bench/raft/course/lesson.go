package course

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/result"
)

// Lesson is a scenario with explanations, for maelraft learn.
type Lesson struct {
	Name, Title string
	Scenario    string
	// NodeFlags are further flags for the nodes.
	NodeFlags []string
	// Notes are in the order of their steps. The player does not pause at other steps.
	Notes []Note
}

// Note explains one step of a lesson's scenario. It follows the step's own sentence, which names
// the nodes and says what happened.
type Note struct {
	// Step is the key of the step.
	Step string
	// Delay is how long after the step the player pauses.
	Delay time.Duration
	// Text says what to watch, and why it happens.
	Text string
	// Code names the function that has the rule, as "FILE: FUNCTION". A test in scripts/docs checks
	// that it exists.
	Code string
}

// Captions returns a caption for each note, given the outcome of a test. It returns an error
// instead if the scenario was not reached, or if the step of a note did not happen.
func (l Lesson) Captions(scenarios []result.Scenario) ([]result.Caption, error) {
	i := slices.IndexFunc(scenarios, func(s result.Scenario) bool { return s.Name == l.Scenario })
	if i < 0 {
		return nil, fmt.Errorf("the scenario %s did not run", l.Scenario)
	}
	s := scenarios[i]
	if !s.Reached {
		return nil, fmt.Errorf("the scenario %s was %s", s.Name, s.Outcome())
	}
	var captions []result.Caption
	var at time.Duration
	told := 0 // how many steps the captions so far cover
	for _, note := range l.Notes {
		i := slices.IndexFunc(s.Steps, func(step result.ScenarioStep) bool {
			return step.Key == note.Step
		})
		if i < 0 {
			return nil, fmt.Errorf("the scenario %s did not take its step %s", s.Name, note.Step)
		}
		at = max(at, s.Steps[i].At+note.Delay) // a delay must not change the order
		text := s.Steps[i].Text + " " + note.Text + describeSplits(s.Steps[min(told, i+1):i+1])
		told = max(told, i+1)
		captions = append(captions, result.Caption{At: at, Text: text, Code: note.Code})
	}
	return captions, nil
}

// describeSplits returns a sentence about the split votes that preceded some steps, with a leading
// space, or "". Without it, a caption's term would skip numbers for no visible reason.
func describeSplits(steps []result.ScenarioStep) string {
	var terms []string
	for _, step := range steps {
		for _, term := range step.SplitTerms {
			terms = append(terms, fmt.Sprint("term ", term))
		}
	}
	if len(terms) == 0 {
		return ""
	}
	return " Before that, no candidate won " + strings.Join(terms, " or ") + ": the vote was split."
}

// FindLesson returns the lesson of a name.
func FindLesson(name string) (Lesson, bool) {
	i := slices.IndexFunc(Lessons, func(l Lesson) bool { return strings.EqualFold(l.Name, name) })
	if i < 0 {
		return Lesson{}, false
	}
	return Lessons[i], true
}
