package systemtest

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/raft"
)

// A non-member serves in time as long as it reaches any member.
func TestNonMemberFindsAMember(t *testing.T) {
	for _, latency := range []time.Duration{5 * time.Millisecond, 50 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			c := startClusterWith(t, Options{Seed: 1, InitialVoters: 3}, latency, five...)
			c.want("write_ok", "n5", "write", `"key":1,"value":0`)
			for i, linked := range []string{"n1", "n2", "n3"} {
				for _, other := range five {
					c.Cut("n5", other, other != linked)
					c.Cut(other, "n5", other != linked)
				}
				c.want("cas_ok", "n5", "cas", fmt.Sprintf(`"key":1,"from":%d,"to":%d`, i, i+1)) // by way of some that do not answer
				began := time.Now()
				c.want(fmt.Sprint("read_ok ", i+1), "n5", "read", `"key":1`)
				if took := time.Since(began); took > 5*latency {
					t.Errorf("by %s, which had just answered, a read took %v", linked, took)
				}
				c.want("22", "n5", "cas", `"key":1,"from":9,"to":0`)
				c.want("20", "n5", "read", `"key":2`)
			}
			c.isolate("n5", true)
			began := time.Now()
			write, read := c.start("n5", "write", `"key":1,"value":9`), c.start("n5", "read", `"key":1`)
			if a, b := c.await(write, 2*time.Second), c.await(read, 2*time.Second); a != "13" || b != "11" {
				t.Errorf("without a link: write %s, read %s", a, b)
			}
			if took := time.Since(began); took > clientTimeout {
				t.Errorf("the answers took %v", took)
			}
			c.want("read_ok 3", "n4", "read", `"key":1`)
		})
	}
}

// A node that was removed while it was cut off learns that soon after its return, and forwards
// requests.
func TestRemovedWhileCutOff(t *testing.T) {
	t.Parallel()
	for _, latency := range []time.Duration{5 * time.Millisecond, 50 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			c := startClusterWith(t, Options{Seed: 1}, latency, five...)
			c.want("write_ok", "n2", "write", `"key":1,"value":0`)
			time.Sleep(2 * time.Second)
			c.isolate("n5", true)
			time.Sleep(time.Second)
			c.want("remove_ok", "n2", "remove", `"node":"n5"`)
			time.Sleep(2 * time.Second)
			c.isolate("n5", false)
			time.Sleep(2 * time.Second)
			for i := range 5 {
				began := time.Now()
				c.want("write_ok", "n5", "write", fmt.Sprintf(`"key":1,"value":%d`, i))
				if took := time.Since(began); i > 0 && took > 5*latency {
					t.Errorf("a write took %v", took)
				}
			}
		})
	}
}

// A node that was cut off while all other members were replaced serves too, although it knows no
// current member.
func TestAllReplacedWhileCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startClusterWith(t, Options{Seed: 1, InitialVoters: 3}, 5*time.Millisecond, five...)
		c.want("write_ok", "n2", "write", `"key":1,"value":0`)
		c.isolate("n1", true)
		time.Sleep(time.Second)
		c.want("replace_ok", "n2", "replace", `"voters":["n4","n5"]`)
		time.Sleep(time.Second)
		c.isolate("n2", true)
		c.isolate("n3", true)
		c.isolate("n1", false)
		time.Sleep(2 * time.Second)
		for i := range 3 {
			c.want("write_ok", "n1", "write", fmt.Sprintf(`"key":1,"value":%d`, i))
			c.want(fmt.Sprint("read_ok ", i), "n4", "read", `"key":1`)
		}
	})
}

// sentAttempt is an attempt as it arrives at a member.
type sentAttempt struct {
	proxyBody
	to string
}

// testProxy is a real node n3, which is not a member. The test plays the members n1 and n2, without
// latency.
type testProxy struct {
	*cluster
	attempts  chan sentAttempt
	memberRun uint64     // the current run of both members
	applied   raft.Index // by them
}

func startProxy(t *testing.T) *testProxy { return startProxyWith(t, Options{}) }

func startProxyWith(t *testing.T, options Options) *testProxy {
	o := &testProxy{
		cluster: newCluster(t, 0, three...), attempts: make(chan sentAttempt, 256),
		memberRun: 1, applied: 5,
	}
	o.watch(func(m jsonl.Message, _ []byte) {
		var body proxyBody
		if m.Body.Type() == "proxy" && json.Unmarshal(m.Body.Text(), &body) == nil {
			o.attempts <- sentAttempt{body, m.Dest}
		}
	})
	options.Seed, options.InitialVoters = 1, 2
	o.launchAlone("n3", options)
	time.Sleep(silence)
	return o
}

// reply answers an attempt, without a body if body is empty. In body, # stands for the request's
// msg_id.
func (o *testProxy) reply(p sentAttempt, body string) {
	if body != "" {
		var asked struct {
			MsgID int64 `json:"msg_id"`
		}
		_ = json.Unmarshal(p.Body, &asked)
		body = `,"body":` + strings.ReplaceAll(body, "#", fmt.Sprint(asked.MsgID))
	}
	o.replyWith(p, body)
}

// replyWith answers an attempt with further fields, each of which follows a comma.
func (o *testProxy) replyWith(p sentAttempt, fields string) {
	if strings.Contains(fields, `"code":20,`) || strings.Contains(fields, `"code":22,`) {
		fields += `,"final":true` // these are results of the state machine
	}
	o.send(p.to, "n3", fmt.Sprintf(`{"type":"proxy_ok","number":%d,"life":%d,"applied":%d%s}`,
		p.Number, o.memberRun, o.applied, fields))
}

// next returns the next attempt that is meant for the members' current run.
func (o *testProxy) next() (sentAttempt, bool) {
	for {
		select {
		case p := <-o.attempts:
			if p.Run == o.memberRun {
				return p, true
			}
			o.reply(p, "")
		case <-time.After(10 * time.Second):
			return sentAttempt{}, false
		}
	}
}

// proxyCase is a request to a proxy, the members' replies to its attempts, and the client's reply.
type proxyCase struct {
	kind, what string
	answers    []string
	want       string
}

// Replies of a member that does not answer, and of one that does not serve.
const silent, notServing = "silent", ""

func okOf(kind string) string { return fmt.Sprintf(`{"type":"%s_ok","in_reply_to":#}`, kind) }

func proxyCases() []proxyCase {
	failed := func(code int) string {
		return fmt.Sprintf(`{"type":"error","code":%d,"text":"x","in_reply_to":#}`, code)
	}
	const node, cas = `"node":"n1"`, `"key":1,"from":1,"to":2`
	ok := okOf
	return []proxyCase{
		{"write", `"key":1,"value":1`, []string{ok("write")}, "write_ok"},
		{"write", `"key":1,"value":1`, []string{silent, ok("write")}, "write_ok"},
		{"write", `"key":1,"value":1`, []string{silent, silent, silent, ok("write")}, "write_ok"},
		{"write", `"key":1,"value":1`, []string{failed(11), ok("write")}, "write_ok"},
		{"write", `"key":1,"value":1`, []string{failed(13), ok("write")}, "write_ok"},
		{"write", `"key":1,"value":1`, []string{notServing, notServing, notServing, ok("write")}, "write_ok"},
		{"write", `"key":1,"value":1`, []string{notServing}, "11"},
		{"write", `"key":1,"value":1`, []string{failed(11)}, "11"},
		{"write", `"key":1,"value":1`, []string{silent}, "13"},
		{"write", `"key":1,"value":1`, []string{silent, failed(11)}, "13"}, // the first attempt may be executed yet
		{"write", `"key":1,"value":1`, []string{silent, notServing}, "13"},
		{"write", `"key":1,"value":1`, []string{failed(13), failed(11)}, "13"},
		{"write", `"key":1,"value":1`, []string{failed(0), failed(11)}, "13"},
		{"write", `"key":1,"value":1`, []string{failed(1000), failed(11)}, "1000"}, // a service's own code
		{"write", `"key":1,"value":1`, []string{silent, failed(10)}, "13"},
		{"write", `"key":1,"value":1`, []string{failed(10)}, "10"},
		{"write", `"key":1,"value":1`, []string{ok("read"), failed(11)}, "13"},
		{"write", `"key":1,"value":1`, []string{`{"type":"write_ok"}`, failed(11)}, "13"},
		{"write", `"key":1,"value":1`, []string{`{"type":"write_ok","in_reply_to":77}`, failed(11)}, "13"},
		{"write", `"key":1,"value":1`, []string{`{"type":"error","in_reply_to":#}`, failed(11)}, "13"},
		{"write", `"key":1,"value":1`, []string{`[1]`, failed(11)}, "13"},
		{"cas", cas, []string{failed(22)}, "22"},
		{"cas", cas, []string{silent, failed(22)}, "22"}, // as the first attempt will be answered too
		{"cas", cas, []string{silent, failed(20)}, "20"},
		{"read", `"key":1`, []string{`{"type":"read_ok","value":[7],"in_reply_to":#}`}, "read_ok [7]"},
		{"read", `"key":1`, []string{silent, failed(20)}, "20"},
		{"read", `"key":1`, []string{silent}, "11"},
		{"read", `"key":1`, []string{failed(13)}, "11"},
		{"configuration", "", []string{silent}, "11"},
		{"configuration", "", []string{notServing, ok("configuration")}, "configuration_ok"},
		{"remove", node, []string{ok("remove")}, "remove_ok"},
		{"remove", node, []string{notServing, ok("remove")}, "remove_ok"},
		{"remove", node, []string{silent, ok("remove")}, "13"}, // a second copy could undo what others have changed since
		{"remove", node, []string{failed(13), ok("remove")}, "13"},
		{"remove", node, []string{failed(30)}, "30"},
		{"remove", node, []string{notServing, failed(14)}, "14"},
		{"remove", node, []string{failed(11), failed(30)}, "30"},
		{"transfer", node, []string{failed(12)}, "12"},
		{"transfer", node, []string{silent, ok("transfer")}, "13"},
	}
}

// The client's reply follows from the members' replies. The last of those repeats for all further
// attempts.
func TestProxyOutcomes(t *testing.T) {
	t.Parallel()
	for _, c := range proxyCases() {
		synctest.Test(t, func(t *testing.T) {
			o := startProxy(t)
			box := o.start("n3", c.kind, c.what)
			for i := 0; ; i++ {
				answer := c.answers[min(i, len(c.answers)-1)]
				p, more := o.next()
				if !more {
					break
				}
				if answer != silent {
					o.reply(p, answer)
					o.reply(p, okOf(c.kind)) // a second reply to an attempt is ignored
				}
			}
			if got := o.await(box, time.Millisecond); got != c.want {
				t.Errorf("%s answered %q: got %q, want %q", c.kind, c.answers, got, c.want)
			}
		})
	}
}

// An attempt for an earlier run of a member may have been executed by that run.
func TestMemberRestarts(t *testing.T) {
	for _, c := range []struct{ answer, want string }{
		{`{"type":"write_ok","in_reply_to":#}`, "write_ok"},
		{`{"type":"error","code":11,"text":"x","in_reply_to":#}`, "13"},
	} {
		synctest.Test(t, func(t *testing.T) {
			o := startProxy(t)
			box := o.start("n3", "write", `"key":1,"value":1`)
			if _, ok := o.next(); !ok { // is lost, or executed
				t.Fatal("nothing is passed on")
			}
			again := o.start("n3", "write", `"key":1,"value":1`)
			p, _ := o.next()
			o.memberRun = 2
			o.reply(p, "")
			for {
				p, more := o.next()
				if !more {
					break
				}
				o.reply(p, c.answer)
			}
			for _, box := range []pending{box, again} {
				if got := o.await(box, time.Millisecond); got != c.want {
					t.Errorf("got %s, want %s", got, c.want)
				}
			}
		})
	}
}

// All attempts of a request carry the index that the members had reported before the first one.
// Without it, a member might take a new request for a forgotten one.
func TestAttemptsCarryTheSameSeenIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := startProxy(t)
		for range 2 {
			o.start("n3", "write", `"key":1,"value":1`)
			first, _ := o.next()
			numbers := map[uint64]bool{first.Number: true}
			for {
				p, more := o.next()
				if !more {
					break
				}
				if string(p.Body) != string(first.Body) || p.Client != "c1" || p.Seen != 5 || numbers[p.Number] || p.Timeout > first.Timeout {
					t.Errorf("%+v is a copy of %+v", p, first)
				}
				numbers[p.Number] = true
			}
			if len(numbers) < 5 {
				t.Errorf("%d copies", len(numbers))
			}
		}
	})
}

// After a long pause a proxy's index is old, so a member may take a new write for a forgotten one.
// The proxy then repeats it with the current index.
func TestNewRequestAfterAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := startProxy(t)
		for i := range 2 {
			box := o.start("n3", "write", `"key":1,"value":1`)
			p, _ := o.next()
			if i > 0 {
				o.replyWith(p, `,"forgotten":true,"body":{"type":"error","code":13}`)
				p, _ = o.next()
			}
			o.reply(p, okOf("write"))
			if got := o.await(box, time.Second); got != "write_ok" || p.Seen != o.applied {
				t.Errorf("%s, seen %d of %d", got, p.Seen, o.applied)
			}
			o.applied += 1 << 20
			time.Sleep(time.Second)
		}
	})
}

// At a high latency there is time for only one round trip to a member.
func TestProxyNeedsOneRoundTripAfterAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startClusterWith(t, Options{Seed: 1, InitialVoters: 3}, 160*time.Millisecond, five...)
		time.Sleep(10 * time.Second)
		for range 2 { // until it knows the members
			c.await(c.start("n5", "read", `"key":1`), 2*time.Second)
		}
		for range 5 {
			c.want("write_ok", "n5", "write", `"key":1,"value":1`)
			time.Sleep(2 * time.Second)
		}
	})
}

// A membership change succeeds although the first member asked is gone, and gets no second attempt
// when that member returns.
func TestChangeFindsOneMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := startProxy(t)
		box := o.start("n3", "remove", `"node":"n1"`)
		gone := <-o.attempts
		p, _ := o.next()
		o.reply(gone, "")
		time.Sleep(time.Second)
		if len(o.attempts) > 0 {
			t.Errorf("%+v is a second copy of %+v", <-o.attempts, p)
		}
		o.reply(p, okOf("remove"))
		if got := o.await(box, time.Second); got != "remove_ok" {
			t.Error(got)
		}
	})
}

// Attempts of a large request slow each other down.
func TestLargeRequestsHaveFewAttempts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := startProxy(t)
		o.start("n3", "write", `"key":1,"value":"`+strings.Repeat("x", maxSmallReply)+`"`)
		copies := 0
		for _, more := o.next(); more; _, more = o.next() {
			copies++
		}
		if copies != 2 {
			t.Errorf("%d copies", copies)
		}
	})
}

// If members are usually slow, the proxy waits longer before a second attempt. The first answer
// is enough to show that.
func TestNoHedgingUnderLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := startProxy(t)
		for i := range 20 {
			value := strings.Repeat("x", 512)
			asked := o.start("n3", "write", `"key":1,"value":"`+value+`"`)
			first, _ := o.next()
			time.Sleep(clientTimeout / 4)
			if i > 0 && len(o.attempts) > 0 {
				t.Errorf("request %d has another copy", i)
			}
			o.reply(first, okOf("write"))
			if got := o.await(asked, time.Second); got != "write_ok" {
				t.Error(got)
			}
			for len(o.attempts) > 0 {
				<-o.attempts
			}
		}
	})
}

func TestProxiedRequestsAreBoundedAndAnsweredAtExit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := startProxy(t)
		first := o.start("n3", "read", `"key":1`) // the proxy learns the members' runs
		p, _ := o.next()
		o.reply(p, `{"type":"read_ok","value":1,"in_reply_to":#}`)
		o.await(first, time.Millisecond)
		o.watch(nil)
		var boxes []pending
		const fitting = maxPendingBytes / (32<<10 + 64) // each counts for 32 KiB and its length
		for i := range fitting {
			boxes = append(boxes, o.start("n3", []string{"write", "read"}[i%2], `"key":1,"value":1`))
		}
		for range 4 {
			o.start("n3", "read", `"key":1`)
		}
		synctest.Wait()
		if got := o.await(o.start("n3", "write", `"key":1,"value":1`), time.Millisecond); got != "11" {
			t.Errorf("a request above the limit: %s", got)
		}
		o.Close()
		for i, box := range boxes {
			if got, want := o.await(box, time.Millisecond), []string{"13", "11"}[i%2]; got != want {
				t.Fatalf("%d: %s, want %s", i, got, want)
			}
		}
	})
}
