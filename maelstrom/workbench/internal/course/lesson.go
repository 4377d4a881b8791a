package course

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/maelstrom/workbench/report"
)

// Lesson is a scenario with explanations, for maelraft learn.
type Lesson struct {
	Name, Title string
	Scenario    string
	Notes       []Note
}

// Note explains one step of a lesson's scenario. It follows the step's own sentence, which names
// the nodes and says what happened.
type Note struct {
	// Step is the key of the step.
	Step string
	// Text says what to watch, and why it happens.
	Text string
	// Code names the function that has the rule, as "FILE: FUNCTION". A test in scripts/docs checks
	// that it exists.
	Code string
}

// Captions returns a caption for each step that the lesson's scenario took in a test. It returns an
// error instead if the scenario was not reached, or if a step that has a note did not happen.
func (l Lesson) Captions(scenarios []report.Scenario) ([]report.Caption, error) {
	i := slices.IndexFunc(scenarios, func(s report.Scenario) bool { return s.Name == l.Scenario })
	if i < 0 {
		return nil, fmt.Errorf("the scenario %s did not run", l.Scenario)
	}
	s := scenarios[i]
	if !s.Reached {
		return nil, fmt.Errorf("the scenario %s was %s", s.Name, s.Outcome())
	}
	captions := make([]report.Caption, len(s.Steps))
	for i, step := range s.Steps {
		captions[i] = report.Caption{At: step.At, Text: step.Text}
	}
	for _, note := range l.Notes {
		i := slices.IndexFunc(s.Steps, func(step report.ScenarioStep) bool { return step.Key == note.Step })
		if i < 0 {
			return nil, fmt.Errorf("the scenario %s did not take its step %s", s.Name, note.Step)
		}
		captions[i].Text += " " + note.Text
		captions[i].Code = note.Code
	}
	return captions, nil
}

// FindLesson returns the lesson of a name.
func FindLesson(name string) (Lesson, bool) {
	i := slices.IndexFunc(Lessons, func(l Lesson) bool { return strings.EqualFold(l.Name, name) })
	if i < 0 {
		return Lesson{}, false
	}
	return Lessons[i], true
}
