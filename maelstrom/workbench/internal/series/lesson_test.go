package workbench

import (
	"context"
	"io"
	"testing"
	"time"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/internal/course"
	"maelraft/maelstrom/workbench/report"
)

func TestLessonOptionsAreValid(t *testing.T) {
	for _, l := range course.Lessons {
		if err := lessonOptions(l).Validate(); err != nil {
			t.Errorf("%s: %v", l.Name, err)
		}
	}
}

func TestLessonIsRepeatedUntilReached(t *testing.T) {
	lesson := course.Lesson{Title: "Title", Scenario: "election", Notes: []course.Note{{}}}
	dir := t.TempDir()
	writeFile(t, dir, report.PageFile, "")
	for _, needed := range []int{1, lessonTests, lessonTests + 1} {
		tests := 0
		run := func(_ context.Context, o Options, _ io.Writer) (r Result, _ error) {
			tests++
			reached := tests == needed
			r.Verdict, r.Store = checker.Valid, dir
			r.Scenarios = []report.Scenario{{Name: "election", Reached: reached, Steps: make([]report.ScenarioStep, 1)}}
			story := o.caller.narrate(report.Story{Result: r.Result})
			if (story.Lesson != "") != reached || (story.Captions != nil) != reached {
				t.Errorf("reached is %v, but the page has %q and %v", reached, story.Lesson, story.Captions)
			}
			return r, nil
		}
		page, err := teach(t.Context(), lesson, lessonOptions(lesson), run, io.Discard)
		if want := needed <= lessonTests; (err == nil) != want || (page != "") != want || tests != min(needed, lessonTests) {
			t.Errorf("reached in test %d: got %q and %v after %d tests", needed, page, err, tests)
		}
	}
}

// Without pauses, the first two steps of the election would have the same virtual time.
func TestLessonPausesAtEachStep(t *testing.T) {
	lesson, _ := course.FindLesson("election")
	o, toy := lessonOptions(lesson), toyOptions(t, 0)
	o.Bin, o.Store, o.NodeArgs, o.Seed = toy.Bin, toy.Store, nil, 1
	r := runScenarios(t, o, launchPlainRaft("", time.Second, 1))
	captions, err := lesson.Captions(r.Scenarios)
	if err != nil {
		t.Fatal(err)
	}
	for i, c := range captions[1:] {
		if gap := c.At - captions[i].At; gap < course.Latency {
			t.Errorf("only %v before %q", gap, c.Text)
		}
	}
}

// The scenario needs the lesson's nodes, so no other test may select it.
func TestOnlyTheLessonPlaysCompaction(t *testing.T) {
	lesson, _ := course.FindLesson("snapshot")
	o := lessonOptions(lesson)
	if selected, err := o.selectScenarios(); err != nil || selected[0].Name != lesson.Scenario {
		t.Errorf("the lesson selects %v, %v", selected, err)
	}
	o.caller = caller{}
	if o.Validate() == nil {
		t.Errorf("--scenario %s is valid", o.Scenario)
	}
}
