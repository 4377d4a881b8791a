package history

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// edn formats operations as Maelstrom does, one second apart. A step is "process f argument
// result", where the result may also be the outcome info or fail.
func edn(steps ...string) string {
	var b strings.Builder
	for i, step := range steps {
		var process, f, argument, answer string
		_, _ = fmt.Sscan(step, &process, &f, &argument, &answer)
		outcome, at := "ok", i*1_000_000_000
		if answer == "info" || answer == "fail" {
			outcome, answer = answer, argument
		}
		for _, e := range [][2]string{{"invoke", argument}, {outcome, answer}} {
			fmt.Fprintf(&b, "{:type :%s :process %s :f :%s :value %s :time %d}\n", e[0], process, f, e[1], at)
		}
	}
	return b.String()
}

func TestInferWorkload(t *testing.T) {
	t.Parallel()
	for want, text := range map[string]string{
		"echo":            edn(`0 echo "a" {:echo,"a"}`),
		"unique-ids":      edn(`0 generate nil 7`),
		"broadcast":       edn(`0 read nil []`, `0 broadcast 0 0`),
		"g-set":           edn(`0 add 0 0`, `0 read nil fail`, `0 read nil [0]`),
		"g-counter":       edn(`0 add 0 0`, `0 read nil 0`),
		"pn-counter":      edn(`0 add 0 0`, `0 read nil 0`, `0 add -1 -1`),
		"lin-kv":          edn(`0 read [0,nil] [0,nil]`),
		"kafka":           edn(`0 poll [[:poll]] [[:poll,{}]]`),
		"txn-list-append": edn(`0 txn [[:r,1,nil]] [[:r,1,nil]]`, `0 txn [[:append,1,2]] [[:append,1,2]]`),
		"txn-rw-register": edn(`0 txn [[:r,1,nil]] [[:r,1,nil]]`, `0 txn [[:w,1,2]] [[:w,1,2]]`),
		"":                edn(`0 read nil []`),
	} {
		in, err := NewReader(strings.NewReader(text))
		if err != nil || in.Workload != want {
			t.Errorf("%s is taken for %q, %v", text, in.Workload, err)
		}
		if h, err := in.Read(newAnything); err != nil || len(h.Ops) != strings.Count(text, "invoke") {
			t.Errorf("%s: %+v, %v", want, h, err)
		}
	}
}

// After an unknown outcome, a thread continues under a new process number at the same node.
func TestInferNodes(t *testing.T) {
	t.Parallel()
	steps := []string{
		`2 add 1 1`, `0 add 2 info`, `1 add 3 3`, `4 add 4 info`, `3 add 5 5`, `5 add 6 6`, `9 add 7 info`, `14 add 8 8`, `1 read nil 1`,
	}
	for _, test := range []struct{ notes, want string }{
		{"", "thread 2's node,thread 0's node,thread 1's node,thread 4's node,thread 3's node,thread 0's node,thread 4's node,thread 4's node,thread 1's node"},
		{`{:process :nemesis :type :info :f :start-partition :value [:isolated {"n10" #{"n9"}, "n9" #{"n10"}}]}`, "n9,n9,n10,n9,n10,n9,n9,n9,n10"},
		{`{:process :nemesis :type :info :f :start-partition :value :one}`, ""},
	} {
		h, err := readText(strings.ReplaceAll(edn(steps...), ":read", ":read :final? true") + test.notes)
		if err != nil {
			t.Fatal(err)
		}
		var nodes []string
		for _, o := range h.Ops {
			nodes = append(nodes, o.Node)
			if !slices.Contains(h.Nodes, o.Node) {
				t.Errorf("%s is none of %v", o.Node, h.Nodes)
			}
		}
		if got := strings.Join(nodes, ","); test.want != "" && got != test.want {
			t.Errorf("%s, want %s", got, test.want)
		}
		if said := len(h.Remarks) > 0; said == strings.Contains(test.notes, "n10") {
			t.Errorf("%s: %v", test.notes, h.Remarks)
		}
	}
}

// A process is replaced only after an unknown outcome.
func TestInferThreads(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		steps []string
		want  int
	}{
		{[]string{`0 add 1 1`, `1 add 1 1`, `2 add 1 1`}, 3},
		{[]string{`0 add 1 info`, `1 add 1 info`, `2 add 1 1`}, 1},
		{[]string{`1 add 1 1`, `0 add 1 info`}, 2},
	} {
		if h, err := readText(edn(test.steps...)); err != nil || len(h.Nodes) != test.want {
			t.Errorf("%v: %+v, %v; want %d threads", test.steps, h, err, test.want)
		}
	}
}

// A read of g-set is final if all adds and faults had ended long enough before it. No other
// operation is final unless the file says so.
func TestFinalPhaseIsNotGuessed(t *testing.T) {
	t.Parallel()
	at := func(second int, step string) string {
		return strings.ReplaceAll(edn(step), ":time 0", fmt.Sprintf(":time %d000000000", second))
	}
	note := func(second int, f string) string {
		return fmt.Sprintf("{:process :nemesis :type :info :f :%s :time %d000000000}\n", f, second)
	}
	add, read := `0 add 1 1`, `0 read nil [1]`
	load := edn(add, read)
	for _, test := range []struct {
		name, text string
		want       int
	}{
		{"too early", load + at(2, read), 0},
		{"settled", load + at(11, read), 1},
		{"settled, without a pause", load + at(6, read) + at(11, read), 1},
		{"a pause in the load", load + at(12, read) + at(13, add) + at(14, read), 0},
		{"in a partition", load + note(2, "start-partition") + at(20, read), 0},
		{"just healed", load + note(2, "start-partition") + note(19, "stop-partition") + at(20, read), 0},
		{"healed", load + note(2, "start-partition") + note(3, "stop-partition") + at(20, read), 1},
		{"killed", load + note(2, "kill") + at(20, read), 0},
		{"restarted", load + note(2, "kill") + note(3, "start") + at(20, read), 1},
		{"resumed", load + note(2, "pause") + note(3, "resume") + at(20, read), 1},
		{"marked", load + at(11, read) + strings.ReplaceAll(at(11, read), "}", " :final? true}"), 1},
		{"g-counter", edn(add) + at(20, `0 read nil 1`), 0},
		{"broadcast", edn(`0 broadcast 1 1`) + at(20, read), 0},
		{"lin-kv", edn(`0 write [0,1] [0,1]`) + at(20, `0 read [0,nil] [0,1]`), 0},
		{"kafka", edn(`0 assign [] []`) + at(20, `0 poll [[:poll]] [[:poll,{}]]`), 0},
		{"txn", edn(`0 txn [[:w,1,2]] [[:w,1,2]]`) + at(20, `0 txn [[:r,1,nil]] [[:r,1,2]]`), 0},
	} {
		h, err := readText(test.text)
		if err != nil {
			t.Fatal(err)
		}
		finals := 0
		for _, o := range h.Ops {
			if o.Phase == Final {
				finals++
			}
		}
		if finals != test.want || (finals > 0) != (h.Ops[len(h.Ops)-1].Phase == Final) {
			t.Errorf("%s: %d final operations, want %d", test.name, finals, test.want)
		}
	}
}

// Huge process numbers must not make the inference of threads run forever.
func TestInferredThreadsAreBounded(t *testing.T) {
	t.Parallel()
	h, err := readText(edn(`0 add 1 1`, `9223372036854775807 add 1 info`, `3 read nil 2`))
	if err != nil || len(h.Nodes) > maxThreads {
		t.Error(len(h.Nodes), err)
	}
}
