package virtual

import (
	"reflect"
	"strings"
	"testing"
)

// storedV1 is a file of version 1, which every later release must read.
const storedV1 = `{"version":1,"seed":7,"nodes":2,"disks":true,"rule":"crash","actions":[
{"id":1,"do":"wake","node":"n0"},
{"id":2,"do":"deliver","node":"n1","src":"n0","type":"ping","cause":1,"nth":2},
{"id":3,"do":"restart","node":"n1"},
{"id":4,"do":"write","node":"n0","value":4},
{"id":5,"do":"cas","node":"n0","key":1,"from":4,"value":5},
{"id":6,"do":"read","node":"n1"}
]}
`

func TestScheduleFormat(t *testing.T) {
	want := scheduleOf(2, do(Wake, "n0"), delivery("n0", "n1", "ping", 1), do(Restart, "n1"),
		write("n0", 4), Action{Do: CAS, Node: "n0", Key: 1, From: 4, Value: 5}, do(Read, "n1"))
	want.Rule, want.Actions[1].Message.Nth = RuleCrash, 2
	if got, err := ParseSchedule([]byte(storedV1)); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
	if got := string(want.Encode()); got != storedV1 {
		t.Errorf("got %s", got)
	}
}

// storedCalm is the end of a file with a calm phase.
const storedCalm = `{"id":6,"do":"read","node":"n1","at":900}
],"calm":{"running":["n0","n1"],"timeout":800,"requests":["write"],"idle":true,` +
	`"repeat":"request_vote"}}
`

var storedWithCalm = storedV1[:strings.Index(storedV1, `{"id":6`)] + storedCalm

func TestCalmFormat(t *testing.T) {
	want := &Calm{
		Running: []string{"n0", "n1"}, Timeout: 800, Requests: []Kind{Write}, Idle: true,
		Repeat: OutdatedVotes,
	}
	s, err := ParseSchedule([]byte(storedWithCalm))
	if err != nil || !reflect.DeepEqual(s.Calm, want) || s.Actions[5].At != 900 {
		t.Fatalf("got %+v with %+v, %v", s, s.Calm, err)
	}
	if got := string(s.Encode()); got != storedWithCalm {
		t.Errorf("got %s", got)
	}
	for _, c := range []struct{ old, new, want string }{
		{`"at":900`, `"at":-1`, `"at" must be`},
		{`["n0","n1"]`, `["n0"]`, `in "calm": "running" must name a majority`},
		{`["n0","n1"]`, `["n0","n0"]`, "each once"},
		{`["n0","n1"]`, `["n0","n2"]`, "of n0 to n1"},
		{`:800`, `:-800`, `"timeout" must be`},
		{`["write"]`, `["cas"]`, "only read and write"},
		{`"request_vote"`, `"ping"`, `"repeat" must be`},
		{`"idle"`, `"hasty"`, `unknown field "hasty"`},
	} {
		_, err := ParseSchedule([]byte(strings.Replace(storedWithCalm, c.old, c.new, 1)))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: want %q, got %v", c.new, c.want, err)
		}
	}
}

func TestInvalidSchedules(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{storedV1, "", "not a schedule: line 1"},
		{storedV1, "[]", "not a schedule"},
		{`"id":3,`, `"id":3,,`, "line 4"},
		{"]}", "]} more", "line 8"},
		{`"version":1`, `"version":3,"new":1`, "has version 3"},
		{`"seed":7,`, "", `"seed" is missing`},
		{`"seed":7`, `"seed":-7`, `"seed" must not be number -7`},
		{`"nodes":2`, `"nodes":99`, `"nodes" must be 1 to 25`},
		{`"rule"`, `"rules"`, `unknown field "rules"`},
		{`"disks":true`, `"disks":false`, `action 3 of the list: a restart needs`},
		{`"id":3`, `"id":2`, `"id" must be 3 to`},
		{`"wake"`, `"sleep"`, `"do" must be`},
		{`"node":"n1"`, `"node":"n2"`, `"node" must be n0 to n1`},
		{`"src":"n0"`, `"src":"c1"`, `"src" must be n0 to n1`},
		{`"nth":2`, `"nth":-2`, "must not be negative"},
		{`"do":"write"`, `"do":"read"`, "does not belong to a read"},
		{`"cause"`, `"because"`, `action 2 of the list: json: unknown field "because"`},
	} {
		_, err := ParseSchedule([]byte(strings.Replace(storedV1, c.old, c.new, 1)))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: want %q, got %v", c.new, c.want, err)
		}
	}
}

func FuzzParseSchedule(f *testing.F) {
	f.Add([]byte(storedV1))
	f.Add([]byte(storedWithCalm))
	f.Add([]byte(storedWithDrift))
	f.Fuzz(func(t *testing.T, text []byte) {
		s, err := ParseSchedule(text)
		if err != nil {
			return
		}
		if again, err := ParseSchedule(s.Encode()); err != nil || !reflect.DeepEqual(again, s) {
			t.Errorf("%+v became %+v, %v", s, again, err)
		}
	})
}
