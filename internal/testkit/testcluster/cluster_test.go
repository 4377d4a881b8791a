package testcluster

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestWhatArrivesAndWhen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(Config{Names: []string{"n1", "n2"}, Fail: t.Errorf})
		start := time.Now()
		var got []string
		receive := func(_ context.Context, in io.Reader, _ io.Writer) {
			for lines := bufio.NewScanner(in); lines.Scan(); {
				line := lines.Text()
				got = append(got, fmt.Sprint(line[len(line)-4:len(line)-3], time.Since(start)))
			}
		}
		sender, first := c.Add("n1"), c.Add("n2")
		first.Start(receive)
		send := func(text string) { sender.Print("n2", fmt.Appendf(nil, `{"type":%q}`, text)) }

		c.SetLatency(time.Second)
		c.Slow("n2", time.Second)
		send("a")
		c.Slow("n2", 0)
		send("b") // stays behind a
		c.Cut("n1", "n2", true)
		send("c")
		c.Cut("n1", "n2", false)
		time.Sleep(3 * time.Second)

		first.Pause(true)
		send("d")
		time.Sleep(2 * time.Second)
		first.Pause(false)
		synctest.Wait()

		send("e") // reaches the next run
		first.Kill()
		<-first.Ended()
		c.Add("n2").Start(receive)
		sender.Kill()
		send("f")
		time.Sleep(time.Minute)
		c.Close()
		if want := []string{"a2s", "b2s", "d5s", "e6s"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestBadOutputFailsTheTest(t *testing.T) {
	const reply = `{"src":"n1","dest":"c1","body":{"type":"read_ok","in_reply_to":1}}` + "\n"
	for output, want := range map[string]int{
		reply:         0,
		reply + reply: 1,
		"text\n":      1,
		`{"src":"n2","dest":"c1","body":{"type":"read_ok","in_reply_to":1}}` + "\n":        1,
		`{"id":1,"src":"n1","dest":"c1","body":{"type":"read_ok","in_reply_to":1}}` + "\n": 1,
		`{"src":"n1","dest":"c1","body":{"type":"error","in_reply_to":1}}` + "\n":          1,
	} {
		failures := 0
		c := New(Config{Names: []string{"n1"}, Fail: func(string, ...any) { failures++ }})
		n := c.Add("n1")
		n.Ask("c1", 1, `"type":"read"`)
		n.Start(func(_ context.Context, _ io.Reader, out io.Writer) { fmt.Fprint(out, output) })
		c.Close()
		if failures != want {
			t.Errorf("%d failures, want %d, for %s", failures, want, output)
		}
	}
}
