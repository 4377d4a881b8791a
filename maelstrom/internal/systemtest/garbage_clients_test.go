package systemtest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"maelraft/kv"
)

// garbage is a line in which @ stands for a client's name, and the expected reply to msg_id 5 in
// short form, or "" for none.
type garbage struct{ name, line, want string }

// request is a line with a body, to n1.
func request(body string) string { return `{"id":3,"src":"@","dest":"n1","body":` + body + `}` }

func badLines() []garbage {
	deep := strings.Repeat("[", 10_000)
	return []garbage{
		{"blank", "", ""},
		{"white space", " \t ", ""},
		{"not JSON", "hello, world", ""},
		{"NUL bytes", "\x00\x00", ""},
		{"truncated", `{"src":"@","dest":"n1","body":{"type":"read","msg_id":5,"ke`, "12"},
		{"truncated in the envelope", `{"src":"@","dest":"n1"`, ""},
		{"array", `["src","@"]`, ""},
		{"string", `"src"`, ""},
		{"number", `5`, ""},
		{"true", `true`, ""},
		{"null", "null", ""},
		{"empty object", "{}", ""},
		{"two objects", request(`{"type":"read","key":1,"msg_id":5}`) + `{}`, "12"},
		{"trailing comma", `{"src":"@","dest":"n1","body":{"type":"read","key":1,"msg_id":5,}}`, "12"},
		{"body missing", `{"src":"@","dest":"n1"}`, ""},
		{"body null", request(`null`), ""},
		{"body an array", request(`[{"type":"read","msg_id":5}]`), ""},
		{"body a string", request(`"{\"type\":\"read\",\"msg_id\":5}"`), ""},
		{"src missing", `{"dest":"n1","body":{"type":"read","key":1,"msg_id":5}}`, ""},
		{"src empty", `{"src":"","dest":"n1","body":{"type":"read","key":1,"msg_id":5}}`, ""},
		{"src a number", `{"src":5,"dest":"n1","body":{"type":"read","key":1,"msg_id":5}}`, ""},
		{"src null", `{"src":null,"dest":"n1","body":{"type":"read","key":1,"msg_id":5}}`, ""},
		{"SRC", `{"SRC":"@","dest":"n1","body":{"type":"read","key":1,"msg_id":5}}`, ""},
		{"dest missing", `{"src":"@","body":{"type":"read","key":1,"msg_id":5}}`, ""},
		{"dest a list", `{"src":"@","dest":["n1"],"body":{"type":"read","key":1,"msg_id":5}}`, ""},
		{"Dest", `{"src":"@","Dest":"n1","body":{"type":"read","key":1,"msg_id":5}}`, ""},
		{"BODY", `{"src":"@","dest":"n1","BODY":{"type":"read","key":1,"msg_id":5}}`, ""},
		{"for another node", `{"src":"@","dest":"n9","body":{"type":"read","key":1,"msg_id":5}}`, ""},
		{"from ourselves", `{"src":"n1","dest":"n1","body":{"type":"read","key":1,"msg_id":5}}`, ""},
		{"twice src", `{"src":"c0","src":"@","dest":"n1","body":{"type":"read","key":1,"msg_id":5}}`, "20"},
		{"twice body", `{"src":"@","dest":"n1","body":7,"body":{"type":"read","key":1,"msg_id":5}}`, "20"},
		{"escaped names", `{"\u0073rc":"@","dest":"n\u0031","body":{"type":"r\u0065ad","key":1,"msg_id":5}}`, "20"},
		{"unknown field", `{"src":"@","more":[1],"dest":"n1","body":{"type":"read","key":1,"msg_id":5,"x":{}}}`, "20"},
		{"CRLF", request(`{"type":"read","key":1,"msg_id":5}`) + "\r", "20"},
		{"white space within", "\t{ \"src\" : \"@\" , \"dest\":\"n1\"\r,\"body\": { \"type\":\"read\",\"key\" : 1 ,\"msg_id\" :5 } } ", "20"},
		{"byte order mark", "\xef\xbb\xbf" + request(`{"type":"read","key":1,"msg_id":5}`), "12"},
		{"invalid UTF-8 in a value", request(`{"type":"write","key":1,"value":"` + "\xff" + `","msg_id":5}`), "12"},
		{"invalid UTF-8 in a name", request(`{"type":"read","key":1,"` + "\xc0\x80" + `":1,"msg_id":5}`), "12"},
		{"UTF-16", "{\x00\"\x00s\x00r\x00c\x00", ""},
		{"10,000 deep", deep, ""},
		{"10,000 deep and closed", request(`{"type":"write","key":1,"msg_id":5,"value":` + deep + strings.Repeat("]", 10_000) + `}`), "12"},
		{"10,000 deep objects", request(`{"type":"write","key":1,"value":` + strings.Repeat(`{"a":`, 10_000) + `1` + strings.Repeat(`}`, 10_000) + `,"msg_id":5}`), "12"},
		{"300 fields", request(`{` + strings.Repeat(`"x":1,`, 300) + `"type":"read","key":1,"msg_id":5}`), "12"},
		{"too long", request(`{"type":"write","key":1,"value":"` + strings.Repeat("x", maxLine) + `","msg_id":5}`), "12"},
		{"long, and no operation", request(`{"type":"status","pad":"` + strings.Repeat("x", maxAdminRequest) + `","msg_id":5}`), "12"},
		{"too long, of nothing", strings.Repeat(" ", maxLine+1), ""},
		{"too long, of brackets", strings.Repeat("[", maxLine+1), ""},
		{"MiB of a name", `{"src":"` + strings.Repeat("c", 1<<20) + `","dest":"n1","body":{"type":"read","key":1}}`, ""},
		{"reply to nothing", request(`{"type":"read_ok","in_reply_to":1}`), ""},
		{"reply with the type of a request", request(`{"type":"read","key":1,"msg_id":5,"in_reply_to":1}`), ""},
		{"in_reply_to null", request(`{"type":"read","key":1,"msg_id":5,"in_reply_to":null}`), "20"},
		{"in_reply_to 0", request(`{"type":"read","key":1,"msg_id":5,"in_reply_to":0}`), "20"},
		{"error to nothing", request(`{"type":"error","code":13,"text":1,"in_reply_to":77}`), ""},
		{"second init", request(`{"type":"init","node_id":"n1","node_ids":["n1"],"msg_id":5}`), "init_ok"},
		{"third init, as another node", request(`{"type":"init","node_id":"n2","node_ids":["n1","n2"],"msg_id":5}`), "12"},
		{"init with other nodes", request(`{"type":"init","node_id":"n1","node_ids":["n1","n2"],"msg_id":5}`), "12"},
		{"init without anything", request(`{"type":"init","msg_id":5}`), "12"},
		{"a non-member's Raft message", request(`{"type":"request_vote","term":9,"last_index":9,"last_term":9,"at_us":0}`), ""},
		{"a non-member's Raft request", request(`{"type":"append_entries","term":9,"msg_id":5}`), "10"},
	}
}

func badMessageIDs() []garbage {
	var all []garbage
	for _, id := range []string{`"5"`, `null`, `5.0`, `5e0`, `5.5`, `[5]`, `{}`, `true`, `9223372036854775808`, `-9223372036854775809`, `1e400`} {
		all = append(all, garbage{"msg_id " + id, request(`{"type":"read","key":1,"msg_id":` + id + `}`), ""})
		all = append(all, garbage{"nonsense with msg_id " + id, request(`{"type":"nonsense","msg_id":` + id + `}`), ""})
	}
	return append(all,
		garbage{"no msg_id", request(`{"type":"read","key":1}`), ""},
		garbage{"MSG_ID", request(`{"type":"read","key":1,"MSG_ID":5}`), ""},
		garbage{"msg_id twice", request(`{"type":"read","key":1,"msg_id":4,"msg_id":5}`), "20"},
		garbage{"msg_id and MSG_ID", request(`{"type":"read","key":1,"msg_id":5,"MSG_ID":4}`), "20"},
		garbage{"empty body", request(`{}`), ""},
	)
}

func badRequests() []garbage {
	all := []garbage{
		{"no type", request(`{"key":1,"msg_id":5}`), "12"},
		{"type null", request(`{"type":null,"key":1,"msg_id":5}`), "12"},
		{"type a number", request(`{"type":5,"key":1,"msg_id":5}`), "12"},
		{"type empty", request(`{"type":"","key":1,"msg_id":5}`), "12"},
		{"TYPE", request(`{"TYPE":"read","key":1,"msg_id":5}`), "12"},
		{"unknown type", request(`{"type":"topology","msg_id":5}`), "10"},
		{"Read", request(`{"type":"Read","key":1,"msg_id":5}`), "10"},
		{"read_ok", request(`{"type":"read_ok","value":1,"msg_id":5}`), "10"},
		{"read without key", request(`{"type":"read","msg_id":5}`), "12"},
		{"read with KEY", request(`{"type":"read","KEY":1,"msg_id":5}`), "12"},
		{"write without key", request(`{"type":"write","value":1,"msg_id":5}`), "12"},
		{"write without value", request(`{"type":"write","key":1,"msg_id":5}`), "12"},
		{"write with Value", request(`{"type":"write","key":1,"Value":1,"msg_id":5}`), "12"},
		{"cas without key", request(`{"type":"cas","from":1,"to":2,"msg_id":5}`), "12"},
		{"cas without from", request(`{"type":"cas","key":1,"to":2,"msg_id":5}`), "12"},
		{"cas without to", request(`{"type":"cas","key":1,"from":2,"msg_id":5}`), "12"},
		{"cas with a flag that is none", request(`{"type":"cas","key":1,"from":1,"to":2,"create_if_not_exists":1,"msg_id":5}`), "12"},
		{"cas that creates", request(`{"type":"cas","key":"new","from":1,"to":2,"create_if_not_exists":true,"msg_id":5}`), "cas_ok"},
		{"delete without key", request(`{"type":"delete","msg_id":5}`), "12"},
		{"null key", request(`{"type":"read","key":null,"msg_id":5}`), "20"},
		{"number of 501 digits", request(`{"type":"write","key":1,"value":` + strings.Repeat("1", 501) + `,"msg_id":5}`), "12"},
		{"value 501 deep", request(`{"type":"write","key":1,"value":` + strings.Repeat("[", 501) + strings.Repeat("]", 501) + `,"msg_id":5}`), "12"},
	}
	for _, text := range rejected {
		all = append(all, garbage{"value " + text, request(`{"type":"write","msg_id":5,"key":1,"value":` + text + `}`), "12"})
		all = append(all, garbage{"line " + text, text, ""})
	}
	return all
}

// rejected and accepted follow the categories of the public JSON parsing test suite, with examples
// of our own.
var rejected = []string{
	// structures
	`[1,]`, `[,1]`, `[1,,2]`, `[1`, `1]`, `[1}`, `{"a":1]`, `{"a"}`, `{"a":}`, `{"a" 1}`, `{"a":1,}`, `{,"a":1}`, `{a:1}`, `{'a':1}`, `{1:1}`,
	`{"a":1 "b":2}`, `[1 2]`, `{"a"::1}`, `[1:2]`, `[] []`, `(1)`, `<1>`, `/**/1`, `1//`, `#`, `@`, `{"a":/*x*/1}`,
	// literals
	`True`, `TRUE`, `nul`, `nulll`, `tru`, `false1`, `undefined`, `NaN`, `-NaN`, `Infinity`, `-Infinity`, `inf`,
	// numbers
	`+1`, `01`, `-01`, `-`, `--1`, `1.`, `.5`, `-.5`, `1.e3`, `1e`, `1e+`, `1E-`, `1ee2`, `0x1f`, `1_000`, `1,5`, `١`, `1a`, `0e`, `1.2.3`,
	// strings
	`"`, `"a`, `'a'`, `"\x41"`, `"\u12"`, `"\u12g4"`, `"\`, `"\a"`, `"\'"`, "\"a\tb\"", "\"\x01\"", `"a" "b"`, `a`, "`a`", `"\U0041"`, `“a”`,
}

var accepted = []string{
	`0`, `-0`, `1`, `-1`, `1.0`, `1.50`, `-0.0`, `1e5`, `1E+5`, `1e-5`, `0e0`, `123456789012345678901234567890`, `1152921504606846977`,
	`9007199254740993`, `0.1000000000000000055511151231257827`, `1e400`, `-1e-400`, `1e999999999`,
	`true`, `false`, `null`, `""`, `" "`, `"a"`, `"\"\\\/\b\f\n\r\t"`, `"\u0000"`, `"\u00e9"`, `"é"`, `"日本"`, `"\ud83d\ude00"`, `"😀"`,
	`"\u2028\u2029"`, "\"\u2028\u2029\"", `"<b>&amp;</b>"`, `"\ufeff"`, `"\ud800"`, `"\udc00x"`, "\"\x7f\"", `"\u007F"`, `"@"`, `"\\u0041"`,
	`[]`, `[[]]`, `[ 1 , [ 2 ] ]`, `[null,true,"x",{}]`, `{}`, `{"":0}`, `{"a":{"b":[1]}}`, `{"b":1,"a":2}`, `{"a":1,"a":2}`, `{"a\u0000b":1}`,
	`{"msg_id":9,"src":"x","in_reply_to":1}`, `"},\"msg_id\":6}"`, strings.Repeat("[", 500) + strings.Repeat("]", 500), strings.Repeat("7", 500),
}

func TestGarbageBeforeInit(t *testing.T) {
	p := startProcesses(t, "n1")
	for _, line := range []string{
		"", "x", request(`{"type":"read","key":1,"msg_id":5}`), request(`{"type":"pre_vote"}`), request(`{"type":"nonsense","msg_id":5}`),
		`{"src":"n2","dest":"n1","body":{"type":"append_entries","term":1}}`,
		request(`{"type":"init","msg_id":5}`),
		request(`{"type":"init","node_id":"n1","node_ids":["n1"]}`),
		request(`{"type":"init","node_id":"n1","node_ids":[],"msg_id":5}`),
		request(`{"type":"init","node_id":"n1","node_ids":["n2"],"msg_id":5}`),
		request(`{"type":"init","node_id":"n1","node_ids":["n1","n1"],"msg_id":5}`),
		request(`{"type":"init","node_id":"n1","node_ids":["n1",2],"msg_id":5}`),
		request(`{"type":"init","node_id":"n2","node_ids":["n1","n2"],"msg_id":5}`),
		request(`{"type":"init","node_id":1,"node_ids":"n1","msg_id":5}`),
		request(`{"type":"init","NODE_ID":"n1","node_ids":["n1"],"msg_id":5}`),
		strings.Repeat("[", 10_000), strings.Repeat("{\"a\":", 10_000),
	} {
		p.line("n1", line)
	}
	p.init()
	p.serves("n1")
	p.allowedLog = "bad_init"
	p.end()
}

func TestGarbage(t *testing.T) {
	p := startProcesses(t, "n1")
	p.init()
	p.inject("n1", badLines(), 1)
	p.inject("n1", badMessageIDs(), 1)
	p.inject("n1", badRequests(), 1)
	p.end()
}

func TestAnyJSONAsKeyAndValue(t *testing.T) {
	p := startProcesses(t, "n1")
	p.init()
	for _, text := range accepted {
		p.want("write_ok", "n1", "write", `"key":`+text+`,"value":`+text)
		got, isRead := strings.CutPrefix(p.ask("n1", "read", `"key":`+text), "read_ok ")
		want, _ := kv.ParseValue([]byte(text))
		if v, err := kv.ParseValue([]byte(got)); !isRead || err != nil || !v.Equal(want) {
			t.Errorf("%s came back as %s", text, got)
		}
		p.want("cas_ok", "n1", "cas", `"key":`+text+`,"from":`+text+`,"to":0`)
	}
	p.serves("n1")
	p.end()
}

// inject sends each line and checks its reply. After every few lines it checks that the node still
// serves.
func (c *cluster) inject(node string, lines []garbage, every int) {
	for i, g := range lines {
		client := fmt.Sprintf("c%d-%d", len(lines), i)
		var box pending
		if g.want != "" {
			box = c.Node(node).Expect(client, 5)
		} // otherwise the client is unknown, and any reply fails the test
		c.line(node, strings.ReplaceAll(g.line, "@", client))
		if g.want != "" {
			if got := c.await(box, 2*time.Second); got != g.want {
				c.t.Errorf("%s: got %q, want %q", g.name, got, g.want)
			}
		}
		if i%every == every-1 || i == len(lines)-1 {
			c.serves(node)
		}
		if c.t.Failed() {
			c.t.Fatalf("after %s, or one of the %d before: %.300s", g.name, every-1, g.line)
		}
	}
}
