package systemtest

import (
	"encoding/json"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"maelraft/internal/testkit/short"
)

func TestManualsGradeBySearchRepeats(t *testing.T) {
	short.Skip(t, "each search takes seconds")
	manual, err := os.ReadFile("../../../docs/course/grading.md")
	recipe := regexp.MustCompile(`(?m)^maelraft (search .*) --bin `).FindSubmatch(manual)
	if err != nil || recipe == nil {
		t.Fatalf("the manual has no recipe: %v", err)
	}
	grade := func(cores string) (document map[string]any) {
		args := append(strings.Fields(string(recipe[1])), "--store", t.TempDir())
		cmd := benchCommand(t, append(onPythonRaft(t, args...), "--bug", "half-is-a-majority")...)
		cmd.Env = append(cmd.Env, "GOMAXPROCS="+cores)
		out, _ := cmd.Output() // the document has the exit code
		if err := json.Unmarshal(out, &document); err != nil {
			t.Fatalf("%v in %s", err, out)
		}
		const durationsAndPaths = "seconds seconds_to_find store schedule report command"
		for name := range strings.FieldsSeq(durationsAndPaths) {
			delete(document, name)
		}
		return document
	}
	first, second := grade("1"), grade("2")
	if first["finding"] == nil || !reflect.DeepEqual(first, second) {
		t.Errorf("want one finding twice, got:\n%v\n%v", first, second)
	}
}
