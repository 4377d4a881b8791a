package builtin

import (
	"fmt"
	"strings"
	"testing"

	"maelraft/internal/base/jsonl"
)

// refusal returns the error of a workload for a request, or "<nil>".
func refusal(workload, body string) string {
	_, _, err := workloads[workload].EncodeEntry("n1", []byte(body), 1)
	return fmt.Sprint(err)
}

func TestEveryWriteRefusesAnUnknownField(t *testing.T) {
	for _, test := range []struct{ workload, fields, unused string }{
		{"lin-kv", `"type":"write","key":1,"value":2`, `"bytes":0`},
		{"lin-kv", `"type":"cas","key":1,"from":2,"to":3,"create_if_not_exists":true`, `"value":0`},
		{"lin-kv", `"type":"delete","key":1`, `"in_reply_to":0,"code":0,"text":""`},
		{"lin-kv", `"type":"set_limit","bytes":1000`, `"key":"","from":0,"to":0`},
		{"broadcast", `"type":"broadcast","message":1`, `"topology":{}`},
		{"g-set", `"type":"add","element":1`, `"node_id":"","node_ids":null`},
		{"g-counter", `"type":"add","delta":1`, `"node":""`},
		{"pn-counter", `"type":"add","delta":-1`, `"voters":[]`},
		{"kafka", `"type":"send","key":"a","msg":1`, `"keys":[],"offsets":null`},
		{"kafka", `"type":"commit_offsets","offsets":{"a":1}`, `"key":"","msg":0`},
		{"txn-list-append", `"type":"txn","txn":[["append",1,2]]`, `"src":""`},
		{"txn-rw-register", `"type":"txn","txn":[["w",1,2]]`, `"dest":""`},
	} {
		for more, want := range map[string]string{
			test.unused: "<nil>", `"ttl":0`: `field "ttl"`, `"ttl":5`: `field "ttl"`,
		} {
			body := `{"msg_id":1,` + test.fields + "," + more + "}"
			if got := refusal(test.workload, body); !strings.Contains(got, want) {
				t.Errorf("%s, %s: got %s, want %s", test.workload, body, got, want)
			}
		}
	}
}

func TestOnlyCASHasACondition(t *testing.T) {
	for fields, name := range map[string]string{
		`"write","value":2,"from":"bob"`:                   "from",
		`"write","value":2,"from":0`:                       "from",
		`"write","value":2,"from":"bob","to":"bob"`:        "from",
		`"write","value":2,"from":-1,"to":0`:               "from",
		`"write","value":2,"from":0,"to":1`:                "to",
		`"write","value":2,"t\u006f":"null"`:               "to",
		`"write","value":2,"create_if_not_exists":true`:    "create_if_not_exists",
		`"write","vaule":2`:                                "vaule",
		`"write","value":2,"bytes":7`:                      "bytes",
		`"delete","from":""`:                               "from",
		`"delete","value":"bob"`:                           "value",
		`"cas","from":1,"to":2,"value":3`:                  "value",
		`"write","value":{"from":1}`:                       "",
		`"write","value":2,"from":null`:                    "",
		`"write","value":2,"from":0,"to":""`:               "",
		`"write","value":2,"create_if_not_exists":false`:   "",
		`"delete","value":[ ],"from":{"a":0},"to":{"a":0}`: "",
		`"delete","value":-1,"from":-1,"to":-1`:            "",
		`"cas","from":1,"to":2,"value":0`:                  "",
		`"read","from":1,"ttl":2`:                          "",
	} {
		want := "<nil>"
		if name != "" {
			want = `has no field "` + name + `"`
		}
		if got := refusal("lin-kv", `{"key":1,"type":`+fields+`}`); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", fields, got, want)
		}
	}
}

func TestDumpWithAnUnknownFieldIsRefused(t *testing.T) {
	_, err := ReadDump(strings.NewReader(`{"type":"write","key":1,"value":2,"ttl":3}` + "\n"))
	if !strings.Contains(fmt.Sprint(err), `field "ttl"`) {
		t.Errorf("got %v", err)
	}
}

func TestCheckOfFieldsAllocatesNothing(t *testing.T) {
	body, _ := jsonl.ParseObject([]byte(`{"type":"write","key":1,"value":2,"msg_id":3}`))
	if n := testing.AllocsPerRun(10, func() { _ = checkKVFields(body) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}
