package stderr

import (
	"slices"
	"strings"
	"testing"
	"unicode"

	"maelraft/internal/bench/evidence"
)

const logLine = `2026/01/02 10:11:12 Sent {"body":{"type":"error","text":"panic: no"}}` + "\n"

const goPanic = `panic: runtime error: invalid memory address
[signal SIGSEGV: segmentation violation]

goroutine 7 [running]:
sync.(*Mutex).Lock(...)
	/opt/sdk/src/sync/mutex.go:46
main.main.func1({0x1, 0x2})
	/home/u/go/src/my node/main.go:15 +0xc0
example.com/client.(*Node).Run.func2()
	/home/u/go/pkg/mod/example.com/client@v0.1.0/node.go:129 +0x1
`

const idleGoroutine = "\ngoroutine 9 [select]:\nmain.gossip()\n\t/app/gossip.go:8 +0x1\n"

// traces maps the gist of a trace to the trace.
var traces = map[string]string{
	"main.go:15: panic: runtime error: invalid memory address": goPanic,
	"raft.go:3: fatal error: deadlock!": "fatal error: deadlock!\n" + idleGoroutine +
		"\ngoroutine 4 [sync.Mutex.Lock]:\nmain.vote()\n\t/app/raft.go:3\n" + idleGoroutine,
	"set.go:5: fatal error: concurrent map writes": `fatal error: concurrent map writes

goroutine 1 [running]:
internal/runtime/maps.fatal({0x4f1d24?})
	runtime/panic.go:1181 +0x18
node/store.(*Set).Add(...)
	node/store/set.go:5
` + strings.Repeat(idleGoroutine, 500),
	"node.py:4, called from client.py:9: Refused: no": `Traceback (most recent call last):
  File "/app/client.py", line 9, in run
    handle(m)
` + strings.Repeat(logLine, 100) + `  File "/app/node.py", line 4, in handle
    json.loads(m[a:1])
  File "/usr/lib/python3.11/json/decoder.py", line 353, in raw_decode
    scan()
Refused: no
` + logLine,
	"group.py:9: KeyError: 1": `    | Traceback (most recent call last):
    |   File "/app/group.py", line 9, in task
    | KeyError: 1
    +-----
`,
	"node.py:1: SyntaxError: bad": "  File \"node.py\", line 1\n    x = (\n    ^\nSyntaxError: bad\n",
	"node.js:2, called from node.js:3: TypeError [ERR_X]: no": `/app/node.js:2
  return m.a.b
             ^

TypeError [ERR_X]: no
    at handle (/app/node.js:2:37)
    at file:///app/node.js:3:17
    at Interface.emit (node:events:524:28)

Node.js v20.0.0
`,
	"node.rb:2: /usr/lib/ruby/json.rb:216:in `parse': no (JSON::ParserError)": "" +
		"/usr/lib/ruby/json.rb:216:in `parse': no (JSON::ParserError)\n\tfrom node.rb:2:in `handle'\n",
	"node:3: ./node:3:in 'Node#run': no (Refused)": "./node:3:in 'Node#run': no (Refused)\n",
	"main.rs:7: panic: Error: no": `thread 'main' (31) panicked at src/main.rs:7:66:
Error: no
stack backtrace:
   0: core::panicking::panic
             at /rustc/5980/library/core/src/panicking.rs:150:5
`,
	`Node.java:12: Exception in thread "main" Refused: no`: `Exception in thread "main" Refused: no
	at java.base/java.lang.Integer.parseInt(Integer.java:668)
	at app.Node.handle(Node.java:12)
`,
}

// quote returns the quotation of a text that is written in pieces of the given size.
func quote(text string, size int) evidence.Lines {
	var tail Tail
	for piece := range slices.Chunk([]byte(text), size) {
		_, _ = tail.Write(piece)
	}
	tail.Flush()
	return tail.Quote()
}

func TestQuoteStartsAtTheException(t *testing.T) {
	for want, trace := range traces {
		got := quote(strings.Repeat(logLine, 100)+trace, 7)
		if start, _, _ := strings.Cut(trace, "\n"); Gist(got) != want || got[1].String() != "  "+start {
			t.Errorf("want %s, got\n%s", want, strings.Join(got.Strings(), "\n"))
		}
	}
}

func TestQuoteWithoutException(t *testing.T) {
	got := quote(strings.Repeat(logLine, 100)+"Error: will retry\nno handler", 100)
	if len(got) != 1+TailLines || Gist(got) != "no handler" || quote("", 1) != nil {
		t.Errorf("got %q", got)
	}
}

func TestCaughtExceptionIsNotTheGist(t *testing.T) {
	got := quote(goPanic+strings.Repeat(logLine, 100)+"no handler\n", 100)
	last := got[len(got)-1].String()
	if Gist(got) != "no handler" || !strings.Contains(last, "(101 lines before the end): main.go") {
		t.Errorf("got %q", got)
	}
}

func TestQuoteHasTheFirstExceptionToo(t *testing.T) {
	got := quote("thread 'a' panicked at a.rs:1:2:\nno key\n"+logLine+
		"thread 'main' panicked at a.rs:9:2:\nPoisonError\n", 100)
	if got[len(got)-2].String() != "Its first exception: a.rs:1: panic: no key" {
		t.Errorf("got %q", got)
	}
}

func FuzzTail(f *testing.F) {
	for _, trace := range traces {
		f.Add(trace[:min(len(trace), 1000)])
	}
	f.Fuzz(func(t *testing.T, text string) {
		got := quote(text, 1)
		if !slices.Equal(got, quote(text, 1<<20)) || len(got) > TailLines+5 ||
			strings.ContainsFunc(strings.Join(got.Strings(), ""), unicode.IsControl) {
			t.Errorf("got %q", got)
		}
	})
}
