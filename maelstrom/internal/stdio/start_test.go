package stdio

import (
	"testing"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
)

func TestClassifyStart(t *testing.T) {
	for _, c := range []struct {
		name, envelope string
		nodes          int
		want           backend.Start
	}{
		{"the first init", `"id":0,"src":"c0"`, 3, backend.FirstStart},
		{"after messages of the first nodes", `"id":90,"src":"c2"`, 3, backend.FirstStart},
		{"after the clients of an earlier test", `"id":5,"src":"c90"`, 3, backend.FirstStart},
		{"the earliest restart", `"id":6,"src":"c3"`, 3, backend.Restart},
		{"the earliest restart of a lone node", `"id":2,"src":"c1"`, 1, backend.Restart},
		{"the last of many nodes", `"id":900,"src":"c24"`, 25, backend.FirstStart},
		{"no id", `"src":"c9"`, 3, backend.UnknownStart},
		{"an id that is no number", `"id":"9","src":"c9"`, 3, backend.UnknownStart},
		{"a sender that is no client", `"id":9,"src":"9"`, 3, backend.UnknownStart},
		{"a client without a number", `"id":9,"src":"client"`, 3, backend.UnknownStart},
	} {
		init, err := jsonl.Parse([]byte(`{` + c.envelope + `,"dest":"n1","body":` + initBody + `}`))
		if err != nil {
			t.Fatal(err)
		}
		if got := classifyStart(init, c.nodes); got != c.want {
			t.Errorf("%s: got %d, want %d", c.name, got, c.want)
		}
	}
}
