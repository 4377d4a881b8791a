package series

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/store"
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
	if err := os.WriteFile(filepath.Join(dir, result.PageFile), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, needed := range []int{1, lessonTests, lessonTests + 1} {
		tests := 0
		run := func(_ context.Context, o options.Request, _ io.Writer) (r store.Result, _ error) {
			tests++
			reached := tests == needed
			r.Verdict, r.Store = checker.Valid, dir
			r.Scenarios = []result.Scenario{
				{Name: "election", Reached: reached, Steps: make([]result.ScenarioStep, 1)},
			}
			story := o.Added.Narrate(result.Story{Result: r.Result})
			if (story.Lesson != "") != reached || (story.Captions != nil) != reached {
				t.Errorf("reached is %v, but the page has %q and %v", reached, story.Lesson, story.Captions)
			}
			return r, nil
		}
		page, err := Runner(run).Teach(t.Context(), lesson, dir, 1, io.Discard)
		if want := needed <= lessonTests; (err == nil) != want || (page != "") != want || tests != min(needed, lessonTests) {
			t.Errorf("reached in test %d: got %q and %v after %d tests", needed, page, err, tests)
		}
	}
}

// The scenario needs the lesson's nodes, so no other test may select it.
func TestOnlyTheLessonPlaysCompaction(t *testing.T) {
	lesson, _ := course.FindLesson("snapshot")
	o := lessonOptions(lesson)
	if selected := o.Preview().Load.Scenarios; selected[0].Name != lesson.Scenario {
		t.Errorf("the lesson selects %v", selected)
	}
	o.Added = options.Additions{}
	if o.Validate() == nil {
		t.Errorf("--scenario %s is valid", o.Scenario)
	}
}
