package bench

import (
	"fmt"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/options"
)

// oneOperation writes an operation of a workload in JSON, with or without the bench's header.
// Its invocation is on line 2 in both cases.
func oneOperation(workload string, hasHeader bool, f, argument, result string) formCase {
	text := "\n"
	if hasHeader {
		text = fmt.Sprintf(`{"workload":%q,"nodes":["n0"]}`+"\n", workload)
	}
	text += ownHistory(f + "; 'value':" + argument + "; 'value':" + result)
	return formCase{name: text, text: text, opts: CheckOptions{Workload: workload}}
}

func TestCheckRefusesValuesThatNoCheckerRepresents(t *testing.T) {
	t.Parallel()
	const lists, registers = "txn-list-append", "txn-rw-register"
	// Each ? becomes 1, and then each value that is no integer. The position is a completion's if
	// the argument has no ?.
	for _, c := range []struct{ workload, f, argument, result string }{
		{"broadcast", "broadcast", "?", "1"},
		{"g-set", "add", "?", "1"},
		{"g-counter", "add", "?", "1"},
		{"pn-counter", "add", "?", "1"},
		{"g-counter", "read", "null", "?"},
		{"pn-counter", "read", "null", "?"},
		{lists, "txn", "[['append',1,?]]", "[['append',1,1]]"},
		{lists, "txn", "[['r',1,null]]", "[['r',1,[2,?]]]"},
		{registers, "txn", "[['w',1,?]]", "[['w',1,1]]"},
		{"kafka", "send", "[['send','a',1]]", "[['send','a',[?,1]]]"},
		{"kafka", "poll", "[['poll']]", "[['poll',{'a':[[?,1]]}]]"},
		{"kafka", "list-committed", "{'keys':['a']}", "{'keys':['a'],'offsets':{'a':?}}"},
	} {
		for _, hasHeader := range []bool{false, true} {
			with := func(value string) formCase {
				return oneOperation(c.workload, hasHeader, c.f,
					strings.ReplaceAll(c.argument, "?", value), strings.ReplaceAll(c.result, "?", value))
			}
			proper := with("1")
			mustCheck(t, proper.opts, saveHistory(t, proper.text))
			for _, value := range []string{"null", "1.5", "18446744073709551617", "'1'", "true", "[1]"} {
				refused := with(value)
				if refused.says = "line 3: "; strings.Contains(c.argument, "?") {
					refused.says = "line 2: "
				}
				checkForms(t, []formCase{refused})
			}
		}
	}
}

func TestCheckRefusesValuesThatLackAPart(t *testing.T) {
	t.Parallel()
	const bench, own, lists = true, false, "txn-list-append"
	for _, c := range []struct {
		history formCase
		line    int
	}{
		{oneOperation(options.LinKV, bench, "write", "[null,1]", "[0,1]"), 2},
		{oneOperation(options.LinKV, bench, "read", "[0,null]", "[null,1]"), 3},
		{oneOperation(options.LinKV, bench, "cas", "[0,1]", "[0,1]"), 2},
		{oneOperation(lists, bench, "txn", "[['append',null,1]]", "[['append',0,1]]"), 2},
		{oneOperation(lists, bench, "txn", "[['r',0,null]]", "[[ 'r',null,[]]]"), 3},
		{oneOperation(lists, own, "txn", "[['append',0,1]]", "[['append',0,null]]"), 3},
		{oneOperation(lists, own, "txn", "[['append',0,1]]", "null"), 3},
		{oneOperation("g-set", bench, "read", "null", "[null]"), 3},
		{oneOperation("g-set", own, "add", "4611686018427387904", "null"), 2},
		{oneOperation("g-set", own, "add", "-4611686018427387904", "null"), 2},
		{oneOperation("kafka", own, "send", "[['send',null,1]]", "[['send','',[0,1]]]"), 2},
		{oneOperation("kafka", own, "send", "[['send','a',1]]", "[['send','a',1]]"), 3},
		{oneOperation("kafka", own, "send", "[['send','a',[1,2]]]", "null"), 2},
		{oneOperation("kafka", own, "assign", "[null]", "null"), 2},
		{formCase{
			name: "the sum overflows", opts: CheckOptions{Workload: "g-counter"},
			text: strings.Repeat(ownHistory(both("add", "'value':2305843009213693952")), 8),
		}, 3},
	} {
		c.history.says = fmt.Sprintf("line %d: invalid value", c.line)
		checkForms(t, []formCase{c.history})
	}
}

// With --maelstrom-quirks, the bench records such replies as successes.
func TestCheckReadsWrongRepliesThatTheBenchRecorded(t *testing.T) {
	t.Parallel()
	for _, reply := range []string{"null", "[['w',0,null]]", "[['w',0,[1]]]"} {
		c := oneOperation("txn-rw-register", true, "txn", "[['w',0,1]]", reply)
		c.want, c.says = checker.Invalid, "its reply is wrong"
		checkForms(t, []formCase{c})
	}
}

func TestCheckKeepsValuesApart(t *testing.T) {
	t.Parallel()
	const valid, invalid = checker.Valid, checker.Invalid
	writeAndRead := func(written, read string) string {
		return serialEDN(false, "write; "+written+"; ok; "+written, "read; nil; ok; "+read)
	}
	checkForms(t, []formCase{
		{name: "null and 0", text: writeAndRead("nil", "0"), want: invalid},
		{name: "integer and fraction", text: writeAndRead("1", "1.0"), want: invalid},
		{name: "order of a vector", text: writeAndRead("[1 2 3]", "[3 2 1]"), want: invalid},
		{
			name: "65 bits", want: invalid,
			text: writeAndRead("18446744073709551616", "18446744073709551617"),
		},
		{name: "close fractions", text: writeAndRead("0.1", "0.10000000000000000001"), want: invalid},
		{name: "ratios", text: writeAndRead("1/2", "2/4"), want: valid},
		{
			name: "keys that one float64 stands for", want: invalid,
			text: serialEDN(false, "write; [9007199254740993.0 1]; ok; nil",
				"read; [9007199254740992 nil]; ok; [9007199254740992 1]"),
		},
		{
			name: "a null key is not key 0", want: invalid,
			text: serialEDN(false, "write; [nil 1]; ok; nil", "read; [0 nil]; ok; [0 1]"),
		},
		{
			name: "a null element is not 0", want: invalid, says: "phantom-element",
			text: serialEDN(false, "add; 0; ok; 0", "read; nil; ok; [nil]"),
		},
		{
			name: "a payload like a reply", want: valid,
			text: serialEDN(false, "echo; {:echo 1}; ok; {:echo 1}"),
		},
		{
			name: "whole fractions in a transaction", want: valid,
			text: serialEDN(false, "txn; [[:append 1 1e2]]; ok; [[:append 1.0 100.00]]",
				"txn; [[:r 1 nil]]; ok; [[:r 10e-1 [100]]]"),
		},
	})
}
