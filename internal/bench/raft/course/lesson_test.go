package course

import (
	"slices"
	"testing"

	"maelraft/internal/bench/result"
)

var lessonSteps = []result.ScenarioStep{
	{Key: "a", At: 1, Text: "n0 leads."},
	{Key: "b", At: 2, Text: "n1 votes."},
	{Key: "c", At: 3, Text: "n2 votes."},
}

func TestCaptionsFollowTheNotes(t *testing.T) {
	lesson := Lesson{Scenario: "s", Notes: []Note{
		{Step: "b", Delay: 5, Text: "Watch.", Code: "f.go: F"},
		{Step: "c", Text: "Again.", Code: "f.go: G"},
	}}
	got, err := lesson.Captions([]result.Scenario{{Name: "s", Reached: true, Steps: lessonSteps}})
	want := []result.Caption{
		{At: 7, Text: "n1 votes. Watch.", Code: "f.go: F"},
		{At: 7, Text: "n2 votes. Again.", Code: "f.go: G"},
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

func TestCaptionsOnlyForWhatHappened(t *testing.T) {
	lesson := Lesson{Scenario: "s", Notes: []Note{{Step: "b", Text: "Watch."}}}
	for _, s := range []result.Scenario{
		{Name: "other", Reached: true, Steps: lessonSteps},
		{Name: "s", Steps: lessonSteps},
		{Name: "s", Reached: true, Steps: lessonSteps[:1]},
	} {
		if got, err := lesson.Captions([]result.Scenario{s}); err == nil {
			t.Errorf("%+v has the captions %v", s, got)
		}
	}
}

// A split vote is named once, even if it precedes a step that has no caption.
func TestCaptionsNameSplitVotes(t *testing.T) {
	steps := slices.Clone(lessonSteps)
	steps[0].SplitTerms, steps[1].SplitTerms = []int64{2}, []int64{4}
	lesson := Lesson{Scenario: "s", Notes: []Note{{Step: "b", Text: "B."}, {Step: "c", Text: "C."}}}
	got, err := lesson.Captions([]result.Scenario{{Name: "s", Reached: true, Steps: steps}})
	want := []result.Caption{
		{At: 2, Text: "n1 votes. B. Before that, no candidate won term 2 or term 4: the vote was split."},
		{At: 3, Text: "n2 votes. C."},
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}
