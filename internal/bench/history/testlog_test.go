package history

import (
	"reflect"
	"strings"
	"testing"
)

const (
	logPrefix   = "2020-01-02 03:04:05,678{GMT}\tINFO\t[jepsen test runner] jepsen.core: "
	commandLine = logPrefix + "Command line:\n" + `lein run test --bin "my node -w echo" ` +
		"-w txn-rw-register --availability 0.5 --consistency-models=read-committed -- -w kafka\n"
	testMap = logPrefix + `Running test:
{:concurrency 4
 :db
 #object[some.db "0x1" "some.db@1"]
 :availability nil
 :generator {:a 1,
             :workload :echo}
 :nodes
 ["n0"
  "n1"]
 :bin "node"
 :workload :txn-list-append
 :consistency-models (:read-atomic :cursor-stability)}

 :concurrency 7
`
)

func TestReadTestOptions(t *testing.T) {
	t.Parallel()
	fromMap := TestOptions{
		Maelstrom: true, Workload: listAppend, Models: []string{"read-atomic", "cursor-stability"},
		Nodes: []string{"n0", "n1"}, Concurrency: 4,
	}
	for log, want := range map[string]TestOptions{
		"any other text\n": {},
		commandLine: {
			Maelstrom: true, Workload: rwRegister, Models: []string{"read-committed"},
			Availability: "0.5",
		},
		logPrefix + "Command line:\nlein run test -w\u00a0echo": {Workload: "echo"},
		commandLine + testMap:                     fromMap,
		strings.ReplaceAll(testMap, "\n", "\r\n"): fromMap,
	} {
		got, err := ReadTestOptions(strings.NewReader(log))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v; want %+v", log, got, err, want)
		}
	}
}

func TestLogAssignsProcessesToItsNodes(t *testing.T) {
	t.Parallel()
	h, err := readText(testMap + logPrefix + "7 :invoke :write 1\n")
	if err != nil || h.Ops[0].Node != "n1" {
		t.Errorf("got %+v, %v; want process 7 at n1", h, err)
	}
}

func FuzzReadTestOptions(f *testing.F) {
	f.Add(commandLine + testMap)
	f.Fuzz(func(t *testing.T, log string) {
		got, _ := ReadTestOptions(strings.NewReader(log))
		for _, word := range append(got.Models, got.Workload, got.Availability) {
			if strings.ContainsAny(word, " \n,") {
				t.Errorf("an option has the value %q", word)
			}
		}
	})
}
