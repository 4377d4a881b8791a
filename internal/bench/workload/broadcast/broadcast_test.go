package broadcast_test

import (
	"fmt"
	"strings"
	"testing"

	"maelraft/internal/bench/workload/benchtest"
)

// The description names a node that has the message but sent nothing to a neighbor that lacks it,
// unless the nodes use a topology of their own.
func TestUnusedLinksAreReported(t *testing.T) {
	t.Parallel()
	const events = `{"workload":"broadcast","nodes":["n0","n1","n2","n3"]}
{"process":0,"node":"n0","type":"invoke","f":"topology","value":"line"}
{"process":0,"node":"n0","type":"ok","f":"topology","value":"line"}
{"process":0,"node":"n0","type":"invoke","f":"broadcast","value":7}
{"process":0,"node":"n0","type":"ok","f":"broadcast","value":7}
`
	for talk, want := range map[string]string{
		`{"n0":["n1"],"n1":["n0"]}`:                     "n1 never sent its neighbor n2 anything but replies",
		`{"n0":["n1"],"n1":["n0","n2"]}`:                "n0 has these neighbors (--topology line): n1",
		`{"n0":["n1","n3"],"n1":["n0"]}`:                "n0 has these neighbors (--topology line): n1",
		`{"n0":["n1"],"n1":["n0"],"n2":["n1"],"n3":[]}`: "n1 never sent its neighbor n2 anything but replies",
		`null`: "n0 has these neighbors (--topology line): n1",
	} {
		text := events
		for i, messages := range []string{"[7]", "[7]", "[]", "[]"} {
			for _, kind := range []string{"invoke", "ok"} {
				text += fmt.Sprintf(`{"process":%d,"node":"n%d","type":%q,"f":"read","value":%s,"phase":"final"}`+"\n", i, i, kind, messages)
			}
		}
		text += fmt.Sprintf(`{"process":"nemesis","type":"info","f":"talk","value":%s}`+"\n", talk)
		r := benchtest.Read(t, strings.NewReader(text), create)
		if story := r.Strict.Anomalies[0].Story.Strings(); story[len(story)-1] != want {
			t.Errorf("%s: %q", talk, story)
		}
	}
}
