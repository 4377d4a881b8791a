package bench

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/options"
)

// ownHistory writes operations that run one after another, as JSON. A step is "f; fields of the
// invocation; fields of the ok".
func ownHistory(steps ...string) (text string) {
	for i, step := range steps {
		p := strings.Split(step, "; ")
		for j, eventType := range []string{"invoke", "ok"} {
			fields := strings.TrimSuffix(","+strings.ReplaceAll(p[j+1], "'", `"`), ",")
			text += fmt.Sprintf(`{"process":%d,"type":%q,"f":%q%s}`+"\n", i, eventType, p[0], fields)
		}
	}
	return text
}

// both is a step whose invocation and completion have the same fields.
func both(f, fields string) string { return f + "; " + fields + "; " + fields }

// formCase is a history with its verdict, or "" if it is refused, and a part of what Check says.
type formCase struct {
	name, text string
	opts       CheckOptions
	want       checker.Verdict
	says, not  string
}

func checkForms(t *testing.T, cases []formCase) {
	t.Helper()
	for _, c := range cases {
		var out bytes.Buffer
		c.opts.Files = []string{saveHistory(t, c.text)}
		r, err := Check(t.Context(), c.opts, &out)
		said := fmt.Sprint(&out, err)
		answer := out.String()
		if err != nil {
			answer = err.Error()
		}
		if r.Verdict != c.want || (err != nil) != (c.want == "") ||
			!strings.Contains(answer, c.says) || c.not != "" && strings.Contains(said, c.not) {
			t.Errorf("%s: %q; want %q with %q and without %q\n%s",
				c.name, r.Verdict, c.want, c.says, c.not, said)
		}
	}
}

func TestCheckReadsFormsThatPeopleWrite(t *testing.T) {
	t.Parallel()
	const valid, invalid = checker.Valid, checker.Invalid
	write, writeA := both("write", "'value':1"), both("write", "'value':['a',1]")
	readA := func(value string) string {
		return "read; 'value':['a',null]; 'value':['a'," + value + "]"
	}
	checkForms(t, []formCase{
		{
			name: "numbers as names", want: invalid, says: "at 7   read 2",
			text: ownHistory("read; 'node':7,'client':3,'phase':0,'msg_id':'x'; 'value':2", write),
		},
		{
			name: "process in quotes", want: valid,
			text: strings.ReplaceAll(ownHistory(write), `"process":0`, `"process":"0"`),
		},
		{
			name: "type in capitals, time in quotes", want: valid,
			text: strings.ReplaceAll(ownHistory(both("write", "'value':1,'time':'5'")), "ok", "OK"),
		},
		{
			name: "the nodes are those of the operations", want: invalid, says: "lost-increment",
			text: ownHistory(both("add", "'node':0,'value':1"),
				"read; 'node':0,'phase':'final'; 'value':1",
				"read; 'node':1,'phase':'final'; 'value':0"),
		},
		{
			name: "flat cas", want: valid,
			text: ownHistory(writeA, both("cas", "'value':['a',1,2]"), readA("2")),
		},
		{
			name: "flat cas takes effect", want: invalid,
			text: ownHistory(writeA, both("cas", "'value':['a',1,2]"), readA("1")),
		},
		{
			name: "cas of another shape", says: "[key from to]", not: "has no key",
			text: ownHistory(writeA, both("cas", "'value':['a',1,2,3]")),
		},
		{
			name: "cas of one value", says: "must be [from to]", not: "has no key",
			text: ownHistory(both("write", "'key':1,'value':1"), both("cas", "'key':1,'value':2")),
		},
		{
			name: "cas without a value", says: `"from, to"`, not: "has no key",
			text: ownHistory(both("write", "'key':1,'value':1"),
				both("cas", "'key':1,'from':1,'to':2")),
		},
		{
			name: "get and put", want: valid, says: `called "get"`,
			text: ownHistory("get; ; 'value':null", both("PUT", "'value':1"), ":get; ; 'value':1"),
		},
		{
			name: "stale get", want: invalid,
			text: ownHistory(both("put", "'value':1"),
				both("set", "'value':2"), "get; ; 'value':1"),
		},
		{
			name: "update completes with null", want: valid,
			text: ownHistory("write; 'value':1; 'value':null", "read; ; 'value':1"),
		},
		{
			name: "cas completes with false", says: "line 4: the cas completes with false",
			text: ownHistory(write, "cas; 'value':[2,3]; 'value':false"),
		},
		{
			name: "values in an unknown field", says: `no write has the field "value"`,
			text: ownHistory(both("write", "'data':1"), "read; ; 'data':2"),
		},
		{
			name: "results in an unknown field", says: `"result"`,
			text: ownHistory(write, "read; ; 'result':1"),
		},
	})
}

func TestCheckNamesAPossibleKey(t *testing.T) {
	t.Parallel()
	const valid, invalid = checker.Valid, checker.Invalid
	// crossed is valid as one register, and invalid as two.
	crossed := func(field string) string {
		return ownHistory(both("write", "'"+field+"':'a','value':1"),
			"read; '"+field+"':'b'; 'value':1")
	}
	byK := CheckOptions{KeyField: "k"}
	var numbered []string
	for i := range 30 {
		numbered = append(numbered, both("write", fmt.Sprintf("'id':%d,'value':1", i)))
	}
	checkForms(t, []formCase{
		{name: "key", text: crossed("key"), want: invalid, says: `"b" is key 1`},
		{name: "k", text: crossed("k"), want: invalid, says: `in the field "k"`},
		{name: "k and v", text: strings.ReplaceAll(crossed("k"), `"value"`, `"v"`), want: invalid},
		{name: "another field", text: crossed("reg"), want: valid, says: `if "reg" is a key`},
		{name: "named", text: crossed("Reg"), opts: CheckOptions{KeyField: "Reg"}, want: invalid},
		{name: "none", text: crossed("reg"), opts: CheckOptions{KeyField: "none"}, want: valid},
		{
			name: "misspelled", text: crossed("reg"),
			opts: CheckOptions{KeyField: "rg"},
			says: `"rg"`,
		},
		{name: "thread", text: crossed("thread-id"), want: valid},
		{name: "serial numbers", text: ownHistory(numbered...), want: valid},
		{name: "constant", text: strings.ReplaceAll(crossed("reg"), `"b"`, `"a"`), want: valid},
		{
			name: "changed by the completion", want: valid,
			text: ownHistory("write; 'at':1,'value':1; 'at':2,'value':1", "read; 'at':3; 'value':1"),
		},
		{
			name: "omitted if zero", want: valid, says: `if "slot" is a key`,
			text: ownHistory(both("write", "'value':1"), "read; 'slot':1; 'value':1"),
		},
		{
			name: "repeated in the value", want: valid,
			text: ownHistory(both("write", "'key':1,'value':[1,5]"),
				both("cas", "'key':1,'value':[1,5,6]")),
		},
		{
			name: "two keys", opts: byK, says: "another in its value",
			text: ownHistory(both("write", "'k':'a','value':[1,5]"),
				both("read", "'k':'a','value':[1,5]")),
		},
		{
			name: "changed key", opts: byK, says: "another key than its invocation",
			text: ownHistory("write; 'k':'a','value':1; 'k':'b','value':1"),
		},
		{
			name: "only the completion has it", opts: byK, says: "unlike its invocation",
			text: ownHistory("write; 'value':1; 'k':'b','value':1"),
		},
		{
			name: "counters", want: checker.Unknown, says: "a file of their own",
			text: ownHistory(both("add", "'k':'a','value':1"), "read; 'k':'b'; 'value':0"),
		},
	})
}

func TestCheckJudgesHistoriesWithFurtherFields(t *testing.T) {
	t.Parallel()
	const valid, invalid, asks = checker.Valid, checker.Invalid, "Check the key"
	// labeled writes and reads one register. The field counts the operations, modulo period.
	labeled := func(field string, period int, more ...string) string {
		var steps []string
		for i := range 12 {
			fields := fmt.Sprintf("'%s':%d,'value':%d", field, i%period, i/2)
			steps = append(steps, both([]string{"write", "read"}[i%2], fields))
		}
		return ownHistory(append(steps, more...)...)
	}
	checkForms(t, []formCase{
		{name: "replica", text: labeled("replica", 3), want: valid, says: `"replica"`, not: asks},
		{name: "id", text: labeled("id", 100), want: valid},
		{
			name: "stale read", text: labeled("replica", 3, both("read", "'replica':0,'value':0")),
			want: invalid, says: asks,
		},
		{name: "k counts", text: labeled("k", 100), want: valid, says: `if "k" is a key`},
		{name: "k repeats", text: labeled("k", 3), want: invalid, says: "--key-field none."},
		{
			name: "k changes", want: valid, says: `if "k" is a key`,
			text: ownHistory("write; 'k':1,'value':1; 'k':2,'value':1"),
		},
		{
			name: "k of completions", want: valid, says: `if "k" is a key`,
			text: ownHistory("write; 'value':1; 'k':2,'value':1"),
		},
		{
			name: "k beside keys", want: valid, says: `if "k" is a key`,
			text: ownHistory(both("write", "'k':2,'value':[1,5]"),
				both("read", "'k':3,'value':[1,5]")),
		},
		{
			name: "v is a version", want: valid,
			text: ownHistory(both("read", "'v':2"), both("write", "'v':2,'value':1")),
		},
		{
			name: "empty reads omit the value", want: valid,
			text: ownHistory(both("read", "'zone':1"), both("write", "'zone':2,'value':1")),
		},
		{
			name: "only completions have values", want: valid,
			text: ownHistory("write; 'zone':1; 'value':1", "read; 'zone':2; 'value':1"),
		},
		{
			name: "nothing to judge", says: `no write has the field "value"`,
			text: ownHistory("write; 'data':1; 'value':null", both("read", "'data':2")),
		},
		{
			name: "EDN", want: valid, says: `if "zone" is a key`,
			text: `{:process 0 :type :invoke :f :write :value 1 :zone :a}
				{:process 0 :type :ok :f :write :value 1 :zone :a}
				{:process 0 :type :invoke :f :read :value nil :zone :b}
				{:process 0 :type :ok :f :read :value 1 :zone :b}`,
		},
	})
}

func TestCheckTakesAndSuggestsAnInitialValue(t *testing.T) {
	t.Parallel()
	const valid, invalid, option = checker.Valid, checker.Invalid, "--initial-value"
	read := func(value string) string { return "read; ; 'value':" + value }
	write, zero := both("write", "'value':1"), CheckOptions{InitialValue: "0"}
	checkForms(t, []formCase{
		{name: "given", text: ownHistory(read("0"), write, read("1")), opts: zero, want: valid},
		{
			name: "each key", opts: zero, want: valid,
			text: ownHistory("read; 'k':1; 'value':0", both("cas", "'k':2,'value':[0,1]")),
		},
		{
			name: "a word", text: ownHistory(read("'none'"), write), want: valid,
			opts: CheckOptions{InitialValue: ":none"},
		},
		{
			name: "overwritten", text: ownHistory(write, read("0")), opts: zero, want: invalid,
			says: "the initial value is 0", not: "process -1",
		},
		{name: "not empty", text: ownHistory(read("null"), write), opts: zero, want: invalid},
		{
			name: "another value", text: ownHistory(read("2"), write),
			opts: zero, want: invalid, not: option,
		},
		{
			name: "not a register", text: ownHistory(both("echo", "'value':1")), opts: zero,
			says: "applies to registers",
		},
		{
			name: "suggested", text: ownHistory(read("''"), write), want: invalid,
			says: option + `='""'. The history is then linearizable`,
		},
		{
			name: "suggested by a cas", text: ownHistory(both("cas", "'value':[0,1]")), want: invalid,
			says: option + "=0",
		},
		{
			name: "explains a part", text: ownHistory(read("0"), write, read("0")), want: invalid,
			says: "but not a later one",
		},
		{name: "after a write", text: ownHistory(write, read("0")), want: invalid, not: option},
		{
			name: "after an empty read", text: ownHistory(read("null"), read("0"), write),
			want: invalid, not: option,
		},
	})
}

func TestCheckRefusesOtherModelsAsSuch(t *testing.T) {
	t.Parallel()
	const noModel = "check has no model for this history"
	keyedSet := ownHistory(both("add", "'value':[0,0]"), "read; 'value':[0,null]; 'value':[0,[0]]")
	checkForms(t, []formCase{
		{name: "sets with keys", text: keyedSet, says: noModel, not: options.LinKV},
		{
			name: "a workload was given", text: keyedSet, opts: CheckOptions{Workload: "echo"},
			says: "not a function of the workload echo",
		},
		{name: "mutex", text: ownHistory(both("acquire", "")), says: noModel, not: "--workload"},
		{
			name: "strings with append", says: noModel, not: options.LinKV,
			text: ownHistory(both("put", "'key':'a','value':'x'"),
				both("append", "'key':'a','value':'y'")),
		},
		{
			name: "other shapes of the known functions", says: noModel, not: "cannot tell",
			text: ownHistory(both("write", "'value':[1,2]"), "read; ; 'value':3", both("delete", "")),
		},
		{
			name: "other values", says: noModel,
			text: ownHistory(both("add", "'value':'x'"), "read; ; 'value':['x']"),
		},
		{
			name: "other transactions", text: ownHistory(both("txn", "'value':[['inc',1,1]]")),
			says: noModel,
		},
	})
}
