package systemtest

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/testkit/short"
	"maelraft/scripts/mutants/plants"
	"maelraft/scripts/python"
)

// secondVote is a schedule in which n0 restarts between two requests for its vote.
const secondVote = `{"version":1,"seed":1,"nodes":3,"disks":true,
"rule":"one-vote-per-term","actions":[
{"id":1,"do":"wake","node":"n1"},
{"id":2,"do":"deliver","node":"n0","src":"n1","type":"request_vote","cause":1},
{"id":3,"do":"restart","node":"n0"},
{"id":4,"do":"wake","node":"n2"},
{"id":5,"do":"deliver","node":"n0","src":"n2","type":"request_vote","cause":4},
{"id":6,"do":"deliver","node":"n1","src":"n2","type":"append_entries","cause":5}]}`

var raftFile, _ = filepath.Abs("../../../docs/course/solutions/raft.py")

// benchCommand returns a command line of the bench, which this test program runs. Unlike maelraft it
// has no node of its own, so Go reuses the results of these tests after a change to Raft.
func benchCommand(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(self, args...)
	cmd.Env = append(os.Environ(), commandVariable+"=1")
	return cmd
}

// virtualResult is the outcome of search or replay with --json.
type virtualResult struct {
	Verdict, Error, Store string
	ExitCode              int `json:"exit_code"`
	Clusters, Skipped     int
	Finding               struct {
		Rule, Needs      string
		Cluster, Actions int
	}
	text string // on stderr
}

func runVirtual(t *testing.T, command string, args ...string) (r virtualResult) {
	t.Helper()
	args = append([]string{command, "--json", "--store", t.TempDir()}, args...)
	cmd := benchCommand(t, args...)
	var text strings.Builder
	cmd.Stderr = &text
	document, err := cmd.Output()
	if _, ok := errors.AsType[*exec.ExitError](err); err != nil && !ok {
		t.Fatal(err)
	}
	err = json.Unmarshal(document, &r)
	if err != nil || r.ExitCode != cmd.ProcessState.ExitCode() {
		t.Fatalf("%v, %v; stdout: %s\nstderr: %s", err, cmd.ProcessState, document, &text)
	}
	r.text = text.String()
	return r
}

func (r virtualResult) expect(t *testing.T, code int, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if r.ExitCode != code || !strings.Contains(r.text, text) {
			t.Errorf("want exit code %d and %q, got %d:\n%s", code, text, r.ExitCode, r.text)
		}
	}
}

// onPythonRaft appends the Python Raft to the arguments of a command. Its own arguments may follow.
func onPythonRaft(t *testing.T, args ...string) []string {
	t.Helper()
	// Python starts faster without its site packages.
	return slices.Concat(args, []string{"--bin", python.Require(t), "--", "-S", raftFile})
}

func TestSearchStoresARepeatableFinding(t *testing.T) {
	short.Skip(t, "a search takes seconds")
	t.Parallel()
	program := append(onPythonRaft(t), "--bug", "two-votes-per-term")
	first := runVirtual(t, "search", append([]string{"--seed", "1"}, program...)...)
	first.expect(t, 1, "1. n", "times out, and asks for votes", "Broken: one-", "maelraft replay ")
	if f := first.Finding; f.Rule == "" || f.Cluster != first.Clusters ||
		f.Actions < 3 || f.Actions > 10 {
		t.Errorf("finding %+v after %d clusters", f, first.Clusters)
	}
	first.wantRepeatedBy(t, runVirtual(t, "replay", append([]string{first.Store}, program...)...))
}

// wantRepeatedBy checks that another run has stored the same files.
func (r virtualResult) wantRepeatedBy(t *testing.T, again virtualResult) {
	t.Helper()
	for _, name := range []string{"messages.jsonl", "history.jsonl", "schedule.json"} {
		if readFile(t, r.Store, name) != readFile(t, again.Store, name) {
			t.Errorf("%s differs after:\n%s", name, again.text)
		}
	}
}

func TestSearchSaysWhatItLeftOut(t *testing.T) {
	short.Skip(t, "a search takes seconds")
	t.Parallel()
	r := runVirtual(t, "search", onPythonRaft(t, "--seed", "1", "--clusters", "4")...)
	r.expect(t, 0, "Played: 4 clusters", "no node was restarted: pass --data-flag")
}

func TestReplayShowsABugAndItsFix(t *testing.T) {
	short.Skip(t, "it starts two dozen Python processes")
	t.Parallel()
	file := writeTemp(t, "schedule.json", secondVote)
	broken := runVirtual(t, "replay", append(onPythonRaft(t, file), "--bug", "vote-not-saved")...)
	broken.expect(t, 1, "In a cluster of 3 nodes:", "3. n0 crashes and restarts.",
		"Broken: one-vote-per-term", "Advice: The vote did not survive")
	page := readFile(t, broken.Store, "report.html")
	if !strings.Contains(page, "n0 crashes and restarts.</a>") ||
		strings.Contains(page, `<section id="latency">`) {
		t.Error("the report must have the story, and no latencies")
	}
	readFile(t, broken.Store, "node-logs/n0.log")
	recheck := benchCommand(t, "check", "--raft", broken.Store)
	if said, err := recheck.CombinedOutput(); recheck.ProcessState.ExitCode() != 1 {
		t.Errorf("check --raft: %v: %s", err, said)
	}
	fixed := runVirtual(t, "replay", onPythonRaft(t, file, "--debug", "n0")...)
	fixed.expect(t, 2, "and refuses.", "1 of the 6 actions could not be played",
		"common after a fix", "Inconclusive: the schedule could not be played as written")
	var stored struct{ Verdict string }
	decode(t, readFile(t, fixed.Store, "results.json"), &stored)
	if fixed.Verdict != "unknown" || stored.Verdict != "unknown" || fixed.Skipped != 1 {
		t.Errorf("printed %s with %d skipped, and stored %s",
			fixed.Verdict, fixed.Skipped, stored.Verdict)
	}
	if strings.Count(fixed.text, "n0 is process ") != 2 {
		t.Errorf("--debug must wait at the start and at the restart:\n%s", fixed.text)
	}
}

func TestReplayShowsAStallAndItsFix(t *testing.T) {
	short.Skip(t, "the calm phase gives Python nodes thousands of turns")
	t.Parallel()
	plant, err := plants.Find(filepath.Dir(raftFile), "leader-does-not-count-itself")
	if err != nil {
		t.Fatal(err)
	}
	file := writeTemp(t, "schedule.json", `{"version":1,"seed":1,"nodes":3,"actions":[],
"calm":{"running":["n0","n1"],"timeout":800000,"requests":["write"]}}`)
	stalled := runVirtual(t, "replay", file,
		"--bin", python.Require(t), "--", "-S", writeTemp(t, "raft.py", plant.Program))
	stalled.expect(t, 1, "1. From here on, the majority n0 n1 runs on a sound network, without n2.",
		"Stalled: no-service. For 30 election timeouts", "2 of 3 nodes have them",
		"Advice: The nodes that run are just a majority")
	page := readFile(t, stalled.Store, "report.html")
	for _, text := range []string{"without n2.</a>", " actions later, ", "2 of 3 nodes have them"} {
		if !strings.Contains(page, text) {
			t.Errorf("the report lacks %q", text)
		}
	}
	runVirtual(t, "replay", onPythonRaft(t, stalled.Store)...).expect(t, 0, "looks good")
}

func TestReplaySaysWhatItDidNotPlay(t *testing.T) {
	short.Skip(t, "each row starts a cluster of Python nodes")
	t.Parallel()
	exact := secondVote[:strings.LastIndex(secondVote, ",\n")] + "]}"
	for _, c := range []struct {
		name, old, new string
		code           int
		want           string
	}{
		{"exact", "", "", 0, "Every action was played."},
		{
			"mistyped", `vote","cause":4`, `vot","cause":4`, 2,
			"played:\n  id 5: deliver request_vot from n2 to n0, cause 4\n" +
				"Either the nodes or the file",
		},
		{
			"wrong cause", `"cause":4`, `"cause":99`, 2,
			"cause 99; took the one with cause 4\nEither",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			file := writeTemp(t, "schedule.json", strings.Replace(exact, c.old, c.new, 1))
			r := runVirtual(t, "replay", onPythonRaft(t, file, "--debug", "n0")...)
			r.expect(t, c.code, c.want)
			for _, claim := range []string{"has no checksum", "Every action", "Everything looks good"} {
				if strings.Contains(r.text, claim) != (c.old == "") {
					t.Errorf("%q is for an exact replay:\n%s", claim, r.text)
				}
			}
		})
	}
}

func TestReplayRefusesARandomNode(t *testing.T) {
	short.Skip(t, "it starts many processes")
	t.Parallel()
	// Each process numbers its init_ok differently.
	const random = `"$@" | while IFS= read -r l; do case $l in
*'"init_ok"'*) printf '%s\n' "${l%%'"init_ok"'*}\"init_ok\",\"pid\":$$${l#*'"init_ok"'}";;
*) printf '%s\n' "$l";; esac; done`
	r := runVirtual(t, "replay", writeTemp(t, "schedule.json", secondVote),
		"--bin", "/bin/sh", "--", writeTemp(t, "node.sh", random),
		python.Require(t), "-S", raftFile)
	r.expect(t, 255, "is not deterministic")
}

func TestVirtualTimeErrors(t *testing.T) {
	short.Skip(t, "each row starts the bench and a cluster of shells")
	t.Parallel()
	const optIn = `read -r l; n=${l#*'"node_id":"'}; n=${n%%'"'*}; c=${l#*'"src":"'}; c=${c%%'"'*}
say() { echo "{\"src\":\"$n\",\"dest\":\"$1\",\"body\":{$2}}"; }
say $c '"type":"init_ok","in_reply_to":1,"virtual_time":true'; echo '{"wake":1}'
`
	const onward = `while read -r l; do echo '{"wake":null}'; done`
	const ask = `read -r l
say n0 '"type":"request_vote","term":1,"last_log_index":0,"last_log_term":0'
echo '{"wake":null}'; `
	plain := strings.Replace(optIn, `,"virtual_time":true`, "", 1)
	schedule := writeTemp(t, "schedule.json", strings.NewReplacer(
		`{"id":3,"do":"restart","node":"n0"},`, "", `"disks":true`, `"disks":false`,
	).Replace(secondVote))
	for _, c := range []struct {
		name, script string
		code         int
		want         string
	}{
		{"does nothing", optIn + onward, 2, "none of the messages"},
		{"only campaigns", optIn + ask + onward, 2, "the nodes elect no leader"},
		{"no opt-in", plain + onward, 254, "does not support virtual time"},
		{"exits at once", "echo oops >&2; exit 3", 255, "oops"},
		{
			"crashes", optIn + "read -r l; echo oops >&2; exit 3", 1,
			"Crash: n1 exited (exit status 3)",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			script := writeTemp(t, "node.sh", c.script)
			r := runVirtual(t, "replay", schedule, "--bin", "/bin/sh", "--", script)
			r.expect(t, c.code, c.want)
			if r.Finding.Rule == "crash" {
				r.expect(t, 1, "node-logs\n", "The crash left 4 of the 5 actions unplayed.")
			}
		})
	}
	runVirtual(t, "search", "--bin", "/bin/sh", "--clusters=-1").expect(t, 254, "negative")
	runVirtual(t, "replay", t.TempDir(), "--bin", "/bin/sh").expect(t, 254, "schedule.json: no")
	runVirtual(t, "replay", "doc.go", "--bin", "/bin/sh").expect(t, 254, "doc.go: ")
	runVirtual(t, "replay", schedule, "--bin", "/bin/sh", "--debug", "n7").
		expect(t, 254, "n0, n1, n2")
}
