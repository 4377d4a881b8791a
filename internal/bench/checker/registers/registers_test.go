package registers

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
)

// functions are the names in scripts.
var functions = map[string]Function{"read": Read, "write": Write, "cas": CAS}

// newAccess returns an access with an unknown outcome. The value of a CAS is a pair.
func newAccess(f Function, value string, invoked int) *Access {
	a := &Access{Op: &history.Op{Outcome: history.Info}, F: f, To: value}
	a.Op.Invoked.Index, a.Op.Returned.Index = invoked, 1000
	if f == CAS {
		a.From, a.To, _ = strings.Cut(strings.Trim(value, "[]"), ",")
	}
	return a
}

// check returns the official and the strict result.
func check(ops []*Access) checker.Result { return Check(copies(ops)) }

func copies(ops []*Access) []Access {
	all := make([]Access, len(ops))
	for i, a := range ops {
		all[i] = *a
	}
	return all
}

// plenty returns the quota of a whole check.
func plenty() *quota { return &quota{left: checkSteps} }

// plainSearch searches the whole history at once, without an allowance.
func plainSearch(ops []*Access, rd reading) outcome {
	ample := budget{left: memoryLimit, steps: plenty()}
	return everything.problem(ops, rd).attempt(math.MaxInt, ample)
}

// script builds a history of key 0 from lines such as "A write 1" and "A ok",
// where A is a process. A read's outcome names what it saw: "B ok 1".
func script(t *testing.T, text string) []*Access {
	t.Helper()
	open := map[string]*Access{}
	var ops []*Access
	for i, line := range strings.Split(strings.TrimSpace(text), ";") {
		words := strings.Fields(line)
		who, what := words[0], words[1]
		o, busy := open[who]
		if !busy {
			o = newAccess(functions[what], strings.Join(words[2:], ""), i)
			open[who], ops = o, append(ops, o)
			continue
		}
		delete(open, who)
		o.Op.Returned.Index = i
		switch what {
		case "ok":
			o.Op.Outcome = history.OK
			if len(words) > 2 {
				o.To = words[2]
			}
		case "info":
			o.Op.Code = history.Timeout
		default:
			o.Op.Outcome = history.Fail
			if _, err := fmt.Sscan(what, &o.Op.Code); err != nil {
				t.Fatal(err)
			}
		}
	}
	return ops
}

// twoMismatches spends both unknown writes, in either order.
const twoMismatches = "U write 1;U info;V write 2;V info" +
	";A write 0;A ok;A cas [0,3];A 22;A write 0;A ok;A cas [0,3];A 22"

func TestCheckerByHand(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, history    string
		official, strict checker.Verdict
	}{
		{"write then read", "A write 1;A ok;A read;A ok 1", checker.Valid, checker.Valid},
		{"lost write", "A write 1;A ok;A write 2;A ok;A read;A ok 1", checker.Invalid, checker.Invalid},
		{"concurrent write", "A write 1;A ok;A write 2;B read;B ok 1;B read;B ok 2;A ok", checker.Valid, checker.Valid},
		{"new then old", "A write 1;A ok;A write 2;B read;B ok 2;B read;B ok 1;A ok", checker.Invalid, checker.Invalid},
		{"unknown write read late", "A write 1;A ok;B write 2;B info;A read;A ok 1;A read;A ok 2", checker.Valid, checker.Valid},
		{"unknown write never", "B write 2;B info;A write 1;A ok;A read;A ok 1", checker.Valid, checker.Valid},
		{"unknown write twice", "A write 1;A ok;B write 2;B info;A read;A ok 2;A write 1;A ok;A read;A ok 2", checker.Invalid, checker.Invalid},
		{"unknown write before its invocation", "A write 1;A ok;A read;A ok 2;B write 2;B info", checker.Invalid, checker.Invalid},
		{"unknown write, read in flight", "A write 1;A ok;A read;B write 2;B info;A ok 2", checker.Valid, checker.Valid},
		{"unknown cas applies", "A write 1;A ok;B cas [1,3];B info;A read;A ok 3", checker.Valid, checker.Valid},
		{"unknown cas cannot apply", "A write 1;A ok;B cas [2,3];B info;A read;A ok 3", checker.Invalid, checker.Invalid},
		{"chain of unknowns", "A write 1;A ok;B cas [1,2];B info;C cas [2,3];C info;A read;A ok 3", checker.Valid, checker.Valid},
		{"chain, then its middle", "A write 1;A ok;B cas [1,2];B info;C cas [2,3];C info;A read;A ok 3;A read;A ok 2", checker.Invalid, checker.Invalid},
		{"chain with a late link", "A write 1;A ok;B cas [2,3];B info;A read;A ok 1;C write 2;C info;A read;A ok 3", checker.Valid, checker.Valid},
		{"no invocation forgotten", "A write 1;A ok;B read;C write 2;C info;D read;D ok 1;B ok 2;A read;A ok 1", checker.Invalid, checker.Invalid},
		{"open at the end", "A write 1;A ok;B write 2;A read;A ok 2", checker.Valid, checker.Valid},
		{"definite lie", "A write 1;A ok;B write 2;B 11;A read;A ok 2", checker.Invalid, checker.Invalid},
		{"refused in truth", "A write 1;A ok;B write 2;B 11;A read;A ok 1", checker.Valid, checker.Valid},
		{"read of a missing key", "A read;A 20;A write 1;A ok", checker.Valid, checker.Valid},
		{"stale 20", "A write 1;A ok;A read;A 20", checker.Valid, checker.Invalid},
		{"20 during the first write", "A write 1;B read;B 20;A ok", checker.Valid, checker.Valid},
		{"cas 20 on a key that exists", "A write 1;A ok;A cas [1,2];A 20", checker.Valid, checker.Invalid},
		{"rightful 22", "A write 1;A ok;A cas [2,3];A 22", checker.Valid, checker.Valid},
		{"spurious 22", "A write 1;A ok;A cas [1,3];A 22", checker.Valid, checker.Invalid},
		{"22 on a missing key", "A cas [1,3];A 22", checker.Valid, checker.Invalid},
		{"22 thanks to an unknown write", "A write 1;A ok;B write 2;B info;A cas [1,3];A 22;A read;A ok 2", checker.Valid, checker.Valid},
		{"22 contradicts the next read", "A write 1;A ok;B write 2;B info;A cas [1,3];A 22;A read;A ok 1", checker.Valid, checker.Invalid},
		{"two 22, then one write", twoMismatches + ";A read;A ok 1", checker.Valid, checker.Valid},
		{"two 22, then the other", twoMismatches + ";A read;A ok 2", checker.Valid, checker.Valid},
		{"cas of a missing key", "A cas [1,3];A ok", checker.Invalid, checker.Invalid},
		{"cas applied", "A write 1;A ok;A cas [1,3];A ok;A read;A ok 3", checker.Valid, checker.Valid},
		{"cas applied though refused", "A write 1;A ok;A cas [1,3];A 22;A read;A ok 3", checker.Invalid, checker.Invalid},
		{"null read", "A write 1;A ok;A read;A ok null", checker.Valid, checker.Invalid},
		{"unanswered read", "A write 1;A ok;A read;A info", checker.Valid, checker.Valid},
	} {
		got := check(script(t, c.history))
		if got.Official.Verdict != c.official || got.Strict.Verdict != c.strict {
			t.Errorf("%s: official %s, strict %s; want %s, %s", c.name, got.Official.Verdict, got.Strict.Verdict, c.official, c.strict)
		}
	}
}

func TestNullIsTheInitialValue(t *testing.T) {
	t.Parallel()
	for text, want := range map[string][2]checker.Verdict{
		"A read;A ok null;A cas [null,1];A ok": {checker.Valid, checker.Valid},
		"A write 1;A ok;A read;A ok null":      {checker.Valid, checker.Invalid},
		"A write 1;A ok;A cas [null,2];A ok":   {checker.Invalid, checker.Invalid},
	} {
		r := CheckNullable(copies(script(t, text)))
		if got := [2]checker.Verdict{r.Official.Verdict, r.Strict.Verdict}; got != want {
			t.Errorf("%s: official and strict are %v, want %v", text, got, want)
		}
	}
}

// If the search gives up, a window still exposes a later violation.
func TestLongKeyIsSearchedInWindows(t *testing.T) {
	ops := bigHistory(10*windowOps, 10*windowOps, 5, 0.001)
	if v := findInvalidWindow(ops, strict, windowOps, plenty()); v != nil {
		t.Errorf("%+v was reported, but is linearizable", v.window)
	}
	i := slices.IndexFunc(ops, func(o *Access) bool {
		return o.Op.Invoked.Index > 5*windowOps && o.F == Read && o.Op.Outcome == history.OK
	})
	ops[i].To = "9"
	if v := findInvalidWindow(ops, strict, windowOps, &quota{}); v != nil {
		t.Errorf("without steps, but %+v", v.window)
	}
	if v := findInvalidWindow(script(t, flipFlop), strict, windowOps, plenty()); v != nil {
		t.Error("a short key, on which the search has just given up, is searched again")
	}
	v := findInvalidWindow(ops, strict, windowOps, plenty())
	if v == nil || v.culprit != ops[i] {
		t.Fatalf("%+v, but operation %d is wrong", v, i)
	}
	text := strings.Join(v.explain(0, ops, plenty()).Story.Strings(), "\n")
	if !strings.Contains(text, "read 9: ok") || !strings.Contains(text, "whatever its value was") {
		t.Error(text)
	}
}

// Unknown operations must not make the search exponential.
func TestManyUnknowns(t *testing.T) {
	t.Parallel()
	text := "A write 0;A ok"
	for i := range 60 {
		text += fmt.Sprintf(";U%d cas [%d,%d];U%d info", i, i%5, (i*3+1)%5, i)
	}
	for i := range 400 {
		text += fmt.Sprintf(";A write %d;B read;C read;A ok;B ok %d;C ok %d", i%5, i%5, i%5)
	}
	if got := check(script(t, text)); got.Strict.Verdict != checker.Valid {
		t.Error(got.Strict)
	}
	got := check(script(t, strings.Replace(text, "A write 0;A ok", "A write 9;A ok", 1)+";A read;A ok 9"))
	if got.Strict.Verdict != checker.Invalid {
		t.Error(got.Strict)
	}
}

// A search that gives up names the limit that it reached.
func TestSearchNamesItsLimit(t *testing.T) {
	t.Parallel()
	text := "A write 0;A ok"
	for i := range 300 {
		text += fmt.Sprintf(";U%d write 1;U%d info;A read;A ok 1;A write 0;A ok", i, i)
	}
	ops := script(t, text)
	if got := check(ops); got.Strict.Verdict != checker.Valid {
		t.Error("in pieces:", got.Strict)
	}
	for want, b := range map[error]budget{
		errUnknowns: {left: memoryLimit, steps: plenty()},
		errMemory:   {left: 1000, steps: plenty()},
		errSteps:    {left: memoryLimit, steps: &quota{}},
	} {
		if got := everything.problem(ops, strict).attempt(math.MaxInt, b); got.gaveUp != want {
			t.Errorf("%+v, want %v", got, want)
		}
	}
}

// The search gives up on the many unknown writes, before it gets to the violation.
func TestWindowsFollowAnAbandonedSearch(t *testing.T) {
	t.Parallel()
	const unknown = 2 * math.MaxUint8
	text := "A write 0;A ok"
	for i := range unknown {
		text += fmt.Sprintf(";U%d write 7;U%d info", i, i)
	}
	text += strings.Repeat(";A read;A ok 7;A write 0;A ok", unknown)
	if got := checkKey(script(t, text), strict, plenty()); got.verdict() != checker.Unknown {
		t.Fatalf("without a violation: %+v", got)
	}
	if got := checkKey(script(t, text+";"+flipFlop), strict, plenty()); got.violation == nil {
		t.Errorf("with a violation: %+v", got)
	}
}

func TestUnknownVerdictNamesCauseAndRemedy(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"A write 1;B write 2;A ok;B ok;A read;A ok 1": "3 operations, up to 2 at a time, " +
			"and 0 updates of unknown outcome. Run the test with fewer clients per key",
		"A write 1;A info;B write 2;B info;C read;C ok 1": "fewer timeouts",
	} {
		r := checkKeys(map[int][]*Access{0: script(t, text)}, strict, &quota{})
		if r.Verdict != checker.Unknown {
			t.Fatal(r)
		}
		got := r.Anomalies[0].Story.Strings()[0]
		if !strings.Contains(got, "limit of steps") || !strings.Contains(got, want) {
			t.Errorf("%s: %s", text, got)
		}
	}
}

// flipFlop is not linearizable, but only a search can tell.
const flipFlop = "A write 1;A ok;A write 2;B read;B ok 2;B read;B ok 1;A ok"

func TestExplanationIsShort(t *testing.T) {
	t.Parallel()
	text := "A write 0;A ok"
	for i := range 500 {
		text += fmt.Sprintf(";A write %d;A ok;B read;B ok %d", i%5, i%5)
	}
	e := check(script(t, text+";"+flipFlop+";A write 2;A ok")).Strict.Anomalies[0]
	if len(e.Story) != 6 || !strings.Contains(e.Story[1].Text, "write 1: ok") ||
		e.Story[5].Text != `"read 2: ok" contradicts "read 1: ok"` {
		t.Errorf("%q", e.Story.Strings())
	}
	if !strings.Contains(e.Page, "read 2: ok") || len(e.Ops) != 4 {
		t.Errorf("%d operations, and a page of %d bytes", len(e.Ops), len(e.Page))
	}
	first := check(script(t, "A cas [1,1];A 22")).Strict.Anomalies[0]
	if !strings.Contains(first.Story.Strings()[0], "starts without a value") {
		t.Errorf("%q", first.Story.Strings())
	}
}

// Without steps to shrink it, an example still shows the operation at fault, even if many others
// began after it.
func TestExampleShowsCulpritWithoutSteps(t *testing.T) {
	t.Parallel()
	ops := script(t, "A write 1;A ok;A write 2;B read;B ok 2;B read"+
		strings.Repeat(";C read;C ok 2", 3*explainLines)+";B ok 1;A ok")
	v := checkKey(ops, strict, plenty()).violation
	e := v.explain(0, ops, &quota{})
	if v.culprit != ops[3] || e.Ops[len(e.Ops)-1] != ops[3].Op ||
		!slices.Contains(e.Story.Strings(), formatAccess(ops[3])) {
		t.Errorf("%q", e.Story.Strings())
	}
}

func TestShrinkingEndsWithItsQuota(t *testing.T) {
	t.Parallel()
	ops := script(t, "A write 3;A ok;"+flipFlop)
	v := checkKey(ops, strict, plenty()).violation
	late, inTime := v.shrink(ops, &quota{}), v.shrink(ops, plenty())
	if late.start != v.window.start || inTime.start <= late.start {
		t.Errorf("%+v shrinks to %+v, and to %+v without steps", v.window, inTime, late)
	}
}

// Direct proofs need no search, so they work without steps.
func TestDirectProofs(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		history, reason string
		shown           int
	}{
		{"A write 1;A ok;A write 2;A ok;A read;A ok 1;A write 1;A ok", "1 was overwritten", 3},
		{"A write 1;A ok;A cas [1,2];A ok;A cas [1,3];A ok", "1 was overwritten", 3},
		{"A read;A ok 3", "3, which no operation had written", 1},
		{"A read;A ok 3;A write 3;A ok", "3 before its update began", 2},
		{"A write 3;A 11;A read;A ok 3", "an update that failed", 2},
		{"A write 1;A ok;A read;A 20", "found no value", 2},
	} {
		r := checkKeys(map[int][]*Access{0: script(t, c.history)}, strict, &quota{})
		e := r.Anomalies[0]
		if e.Name != NotLinearizable || len(e.Ops) != c.shown ||
			!strings.Contains(e.Story.Strings()[len(e.Story.Strings())-1], c.reason) {
			t.Errorf("%s: %s %q", c.history, e.Name, e.Story.Strings())
		}
	}
}

// The picture lacks the write that allowed the first cas, and must not blame the cas for that.
func TestPictureBlamesTheCulprit(t *testing.T) {
	t.Parallel()
	ops := script(t, "A write 1;A ok;A cas [1,2];A ok;A cas [2,3];A ok;A read;A ok 2")
	p := findImpossibleValue(ops, strict).directExample().picture(strict)
	p.known = p.register.index(p.known)
	if got := p.solve(plenty()); got.culprit != ops[3] {
		t.Errorf("%+v", got)
	}
}

// Without the write of 1, the listed cas would seem to be the wrong operation.
func TestExampleHasTheSourceOfAConcurrentCAS(t *testing.T) {
	t.Parallel()
	ops := script(t, "A write 0;A ok;U write 1;U info;V cas [1,4];B read;B ok 4;B read;B ok 0;V ok")
	if e := check(ops).Strict.Anomalies[0]; len(e.Ops) != len(ops) {
		t.Errorf("%q", e.Story.Strings())
	}
}

// The rows of the picture have the numbers of the processes, as the story has.
func TestPictureLabelsRowsWithProcesses(t *testing.T) {
	t.Parallel()
	ops := script(t, flipFlop)
	for i, process := range []int{4, 4, 31, 17} {
		ops[i].Op.Process = process
	}
	page := check(ops).Strict.Anomalies[0].Page
	if n := strings.Count(page, "[4,17,31][i]"); n != 2 {
		t.Errorf("the labels are set in %d places; has Porcupine's script changed?", n)
	}
}

// The terminal indents a story. The last operation is the culprit, whenever it was invoked.
func TestStoryFitsTerminalAndEndsWithCulprit(t *testing.T) {
	t.Parallel()
	const width = 76
	for seed := range uint64(100) {
		ops := damagedHistory(rand.New(rand.NewPCG(seed, 1)))
		for _, o := range ops {
			o.Op.Node = "n1"
		}
		found, _ := diagnose(ops, strict, plenty())
		v := found.violation
		if v == nil {
			continue
		}
		e := v.explain(0, ops, plenty())
		if e.Ops[len(e.Ops)-1] != v.culprit.Op {
			t.Errorf("seed %d: the culprit is not last: %q", seed, e.Story.Strings())
		}
		for _, line := range e.Story.Strings() {
			if len(line) > width {
				t.Errorf("seed %d: %d columns: %s", seed, len(line), line)
			}
		}
	}
}

func TestWrongErrorCodeIsCalledThat(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ history, name, text string }{
		{"A cas [1,2];A 22;A write 1;A ok", WrongErrorCode, "error 20 is due"},
		{"A write 1;A ok;A cas [2,3];A 20", WrongErrorCode, "error 22 is due"},
		{"A cas [1,2];A 22;A write 1;A ok;A cas [2,3];A 20", WrongErrorCode, "error 22 is due"},
		{"U write 1;U info;A cas [2,3];A 22;A cas [2,3];A 20", WrongErrorCode, "error 22 is due"},
		{"A write 1;A ok;A cas [2,3];A 22;A cas [2,3];A 20", NotLinearizable, "found no value"},
		{"A read;A ok null;A write 1;A ok", WrongErrorCode, "error 20 is due"},
		{"A write 1;A ok;A cas [1,3];A 22", NotLinearizable, "cas 1 to 3"},
		{"A write 1;A ok;A cas [1,3];A 20", NotLinearizable, "cas 1 to 3"},
		{"A write 1;A ok;A read;A ok null", NotLinearizable, "found no value"},
		{"A cas [1,2];A 22;A write 1;A ok;A read;A 20", NotLinearizable, "read: no such key"},
	} {
		r := check(script(t, c.history))
		if r.Official.Verdict != checker.Valid || r.Strict.Verdict != checker.Invalid {
			t.Fatalf("%s: %+v", c.history, r)
		}
		e := r.Strict.Anomalies[0]
		if e.Name != c.name || !strings.Contains(e.Story.Strings()[len(e.Story.Strings())-1], c.text) {
			t.Errorf("%s: %s %q", c.history, e.Name, e.Story.Strings())
		}
	}
}

// String names the reading.
func (rd reading) String() string {
	return [...]string{"as Maelstrom reads it", "as read strictly", "as read leniently"}[rd]
}
