package systemtest

import (
	"fmt"
	"strings"
	"testing"

	"maelraft/internal/bench/result"
)

// failThrice is a node of unique-ids. n0 fails its first three requests.
func failThrice(n *sketch) {
	count := 0
	n.on["generate"] = func(m letter) {
		switch count++; {
		case n.id != "n0" || count > 3:
			n.ok(m, fields{"id": fmt.Sprint(n.id, "-", count)})
		case count == 1:
			n.fail(m, 11)
		default:
			n.answer(m, "error", fields{"code": 13, "text": "disk\nfull"})
		}
	}
}

func TestPassCountsUnservedRequests(t *testing.T) {
	t.Parallel()
	const ofOne, ofTwo = "Of the other 3, 2 got error 13", "Of the other 6, 4 got error 13"
	node := using(launchSketch(failThrice))
	r, text := mistake{node: failThrice, page: true}.run(t, "unique-ids")
	wantInAnswer(t, text, "VALID\n  Served 97 of 100 ", ofOne, `"disk full"`)
	if !strings.Contains(readFile(t, r.Store, result.PageFile), ofOne) {
		t.Error("the report does not count them")
	}
	wantInAnswer(t, outputOfCheck(t, r.Store), "3 of 100 requests were not served; 2 got error 13")
	wantInAnswer(t, sketchCampaign(t, "unique-ids", failThrice, failThrice), ofTwo)

	withQuirks := toyOptions(t, 1).With(Flags{MaelstromQuirks: true}) // 6b then has two tests
	wantInAnswer(t, take(t, "6b", withQuirks, replaying(r)).text, ofTwo)

	o := maelstromOptions(t, "-n n0 --concurrency 2 --rate 50 --time-limit 1")
	o.Workload = "unique-ids"
	if _, text, _ := run(t, "none", o, node); !strings.Contains(text, ofOne) {
		t.Error("maelstrom test does not count them")
	}
}

func TestFailureCountsRequestsWithoutReply(t *testing.T) {
	t.Parallel()
	const want = "requests got no reply in time: 1 at n1."
	skipsOne := func(n *sketch) {
		count := 0
		n.on["generate"] = func(m letter) {
			if count++; n.id != "n1" || count > 1 {
				n.ok(m, fields{"id": 1})
			}
		}
	}
	r, text := mistake{node: skipsOne}.run(t, "unique-ids")
	wantInAnswer(t, text, want)
	wantInAnswer(t, outputOfCheck(t, r.Store), want)
}
