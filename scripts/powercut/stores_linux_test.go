package powercut

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tidwall/gjson"
)

// This file has three stores with a classic crash bug each, and their correct twins. Only a cut
// that hits a sync finds the first, only one that takes back a rename the second, and only a tear
// the third.
const (
	replyBeforeSync = "reply-before-sync"
	noDirectorySync = "no-directory-sync"
	tornLine        = "torn-line"
)

// asStore makes the test binary a store. Its name, "bug" or "twin", and its directory follow.
const asStore = "store"

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == asStore {
		s := &store{name: os.Args[2], hasBug: os.Args[3] == "bug", dir: os.Args[len(os.Args)-1]}
		s.serve()
		return
	}
	os.Exit(m.Run())
}

func TestCutsFindCrashBugs(t *testing.T) {
	for _, name := range []string{replyBeforeSync, noDirectorySync, tornLine} {
		t.Run(name, func(t *testing.T) {
			dir := workDir(t)
			copyFile(t, *bin, dir+"/maelraft")
			copyFile(t, os.Args[0], dir+"/node")
			const flags = "--bin ./node --node-count 1 --time-limit 4 -- " + asStore
			tests := max(*seeds, 3)
			bug := runCampaign(t, dir, tests, fmt.Sprint(flags, " ", name, " bug"))
			twin := runCampaign(t, dir, tests, fmt.Sprint(flags, " ", name, " twin"))
			t.Logf("the bug: %v; its twin: %v", bug, twin)
			if bug.invalid < tests*5/6 || twin.invalid > 0 || twin.valid == 0 {
				t.Error("the bug passes too often, or its twin fails")
			}
		})
	}
}

// store is a lin-kv node whose file has a line for each update.
type store struct {
	name   string
	hasBug bool
	dir    string
	values map[string]string
	lines  []byte // of the file
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func (s *store) has(bug string) bool { return s.hasBug && s.name == bug }

func (s *store) path() string { return filepath.Join(s.dir, "values") }

func (s *store) load() {
	f := must(os.OpenFile(s.path(), os.O_CREATE|os.O_WRONLY, 0o644))
	s.lines, s.values = must(os.ReadFile(s.path())), map[string]string{}
	if !s.has(tornLine) {
		s.lines = s.lines[:bytes.LastIndexByte(s.lines, '\n')+1]
	}
	check(errors.Join(f.Truncate(int64(len(s.lines))), f.Sync(), f.Close()))
	s.syncDirectory()
	for line := range bytes.Lines(s.lines) {
		var update [2]string
		check(json.Unmarshal(line, &update))
		s.values[update[0]] = update[1]
	}
}

func (s *store) syncDirectory() {
	d := must(os.Open(s.dir))
	check(errors.Join(d.Sync(), d.Close()))
}

// save stores an update, and calls reply once.
func (s *store) save(key, value string, reply func()) {
	s.values[key] = value
	line := fmt.Appendf(nil, "%60s\n", must(json.Marshal([2]string{key, value})))
	if s.name == noDirectorySync {
		s.replace(line)
		reply()
		return
	}
	f := must(os.OpenFile(s.path(), os.O_WRONLY|os.O_APPEND, 0))
	must(f.Write(line))
	if s.has(replyBeforeSync) {
		reply()
	}
	check(errors.Join(f.Sync(), f.Close()))
	if !s.has(replyBeforeSync) {
		reply()
	}
}

// replace renames a new file with one more line over the old one.
func (s *store) replace(line []byte) {
	s.lines = append(s.lines, line...)
	f := must(os.Create(s.path() + ".new"))
	must(f.Write(s.lines))
	check(errors.Join(f.Sync(), f.Close(), os.Rename(f.Name(), s.path())))
	if !s.hasBug {
		s.syncDirectory()
	}
}

func (s *store) serve() {
	s.load()
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		m := gjson.Parse(in.Text())
		kind, key := m.Get("body.type").Str, m.Get("body.key").Raw
		reply := func(fields ...string) {
			fmt.Printf(`{"src":%s,"dest":%s,"body":{"in_reply_to":%s,%s}}`+"\n", m.Get("dest").Raw,
				m.Get("src").Raw, m.Get("body.msg_id").Raw, strings.Join(fields, ","))
		}
		ok := fmt.Sprintf(`"type":"%s_ok"`, kind)
		switch {
		case kind == "init":
			reply(ok)
		case kind == "write":
			s.save(key, m.Get("body.value").Raw, func() { reply(ok) })
		case kind != "read" && kind != "cas":
			reply(`"type":"error","code":10`)
		case s.values[key] == "":
			reply(`"type":"error","code":20`)
		case kind == "read":
			reply(ok, `"value":`+s.values[key])
		case s.values[key] != m.Get("body.from").Raw:
			reply(`"type":"error","code":22`)
		default:
			s.save(key, m.Get("body.to").Raw, func() { reply(ok) })
		}
	}
}
