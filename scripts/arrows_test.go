package scripts

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// importRules lists each package with the packages of this module that it may import; an indented
// line continues the previous one. Imports point one way, so a package can be read without its users.
//
// "internal/" stands for maelstrom/internal/, and "bench" for maelstrom/workbench. Any package under
// maelstrom/ may also import internal/plain, which escapes text for terminals.
const importRules = `
.: maelstrom maelstrom/cli bench

raft/core:
raft: raft/core
raft/driver: raft
raft/session: raft raft/driver raft/internal/legacy
raft/wal: raft raft/core raft/internal/legacy
raft/wal/simfs: raft raft/wal
raft/wire: raft raft/core
raft/sim: raft raft/core raft/driver raft/internal/oracle
raft/explore: raft raft/core raft/internal/oracle
raft/internal/legacy: raft
raft/internal/oracle: raft

kv:
kv/internal/state: kv
kv/internal/machinetest: kv kv/internal/state
kv/counter: kv kv/internal/state
kv/logs: kv kv/internal/state
kv/set: kv kv/internal/state
kv/txn: kv kv/internal/state

maelstrom/fair:
maelstrom/logs:
internal/datadir:
internal/drops:
internal/jsonl:
internal/names:
internal/plain:
internal/proc:
internal/sockets:
internal/version:
internal/flow: maelstrom/fair
internal/backend: internal/jsonl
maelstrom/cli: internal/version
internal/admin: internal/backend maelstrom/cli

maelstrom/service: raft/driver raft/session
internal/backup: raft raft/wal
internal/node: internal/backend internal/backup internal/drops internal/flow internal/jsonl maelstrom/service
	internal/names raft raft/core raft/driver raft/session raft/wire
internal/frames: raft raft/core
internal/overlay: internal/backend internal/drops internal/frames internal/jsonl internal/node
	raft raft/core raft/wire
internal/builtin: internal/backend internal/jsonl internal/names internal/node maelstrom/service
	kv kv/counter kv/logs kv/set kv/txn raft raft/driver raft/session raft/wal
internal/stdio: internal/backend internal/drops internal/flow internal/jsonl

internal/httpapi: internal/backend internal/flow internal/jsonl internal/names internal/sockets
internal/mesh: internal/backend internal/flow internal/jsonl internal/names internal/sockets
internal/join: internal/backend internal/names internal/sockets
internal/monitor: internal/backend internal/httpapi
internal/health: internal/backend internal/monitor
maelstrom/transport: internal/backend internal/datadir internal/flow internal/httpapi
	internal/jsonl internal/mesh internal/names internal/proc internal/sockets internal/version
	maelstrom/logs internal/health internal/join internal/monitor

maelstrom: internal/admin
	internal/backend internal/builtin internal/datadir internal/drops internal/node
	internal/overlay internal/stdio maelstrom/cli maelstrom/logs maelstrom/service
	internal/backup internal/jsonl internal/mesh internal/names
	maelstrom/transport kv raft raft/driver raft/session raft/wal
	internal/jsonl internal/monitor

bench/clock:
bench/protocol: internal/jsonl
bench/history: internal/jsonl
bench/internal/raftmsg:
bench/checker: bench/history
bench/checker/registers: bench/history bench/checker
bench/checker/sets: bench/history bench/checker
bench/checker/counters: bench/history bench/checker
bench/checker/logs: bench/history bench/checker
bench/checker/isolation: bench/history bench/checker
bench/network: bench/clock bench/protocol internal/jsonl
bench/network/services: bench/clock
bench/process: bench/clock bench/protocol bench/network bench/network/services internal/proc
bench/members: bench/clock bench/protocol bench/history bench/network bench/process
bench/faults: bench/clock bench/protocol bench/history bench/network bench/members
bench/workload: bench/history bench/checker internal/jsonl
bench/workload/echo: bench/history bench/checker bench/workload
bench/workload/uniqueids: bench/history bench/checker bench/workload
bench/workload/linkv: bench/history bench/checker bench/checker/registers bench/workload
bench/workload/broadcast: bench/history bench/checker bench/checker/sets bench/workload
bench/workload/gset: bench/history bench/checker bench/checker/sets bench/workload
bench/workload/counter: bench/history bench/checker bench/checker/counters bench/workload
bench/workload/kafka: bench/history bench/checker bench/checker/logs bench/workload
bench/workload/txn: bench/history bench/checker bench/checker/isolation bench/workload
bench/workload/listappend: bench/checker/isolation bench/workload/txn
bench/workload/rwregister: bench/checker/isolation bench/workload/txn
bench/load: bench/clock bench/history bench/workload
bench/benchtest: bench/clock bench/history bench/checker bench/workload bench/load
	bench/network/services scripts/short
bench/figures: bench/clock bench/protocol bench/history bench/network bench/members bench/faults
bench/report: bench/clock bench/protocol bench/history bench/checker bench/network bench/members
	bench/faults bench/figures bench/load bench/internal/raftmsg
bench/internal/scenario: bench/clock bench/network bench/report bench/internal/raftmsg
bench/internal/raftcheck: bench/network bench/internal/raftmsg bench/report
bench/internal/jepsenstore: bench/history bench/checker bench/checker/counters bench/checker/logs
	bench/checker/registers bench/checker/sets bench/network bench/figures
bench/internal/browse: bench/checker
bench/internal/campaign: bench/checker bench/faults bench/figures bench/load
bench/internal/course: bench/protocol bench/checker bench/report
bench: bench/... maelstrom/cli maelstrom/transport

scripts:
scripts/bench:
scripts/compat:
scripts/compat/record: scripts/compat
scripts/course:
scripts/deploy:
scripts/docs:
scripts/dropin:
scripts/figures:
scripts/gallery:
scripts/grading:
scripts/histories: bench bench/checker
scripts/memory: kv raft raft/session raft/wal
scripts/messages: kv raft raft/core raft/driver raft/session raft/sim
scripts/replace: scripts/rig
scripts/rig:
scripts/short:
scripts/tutorial:
`

var shortNames = strings.NewReplacer(
	"maelraft/maelstrom/internal/", "internal/", "maelraft/maelstrom/workbench", "bench",
	"maelraft/", "", "maelraft", ".",
)

func parseImportRules() map[string][]string {
	rules := map[string][]string{}
	for line := range strings.Lines(strings.ReplaceAll(importRules, "\n\t", " ")) {
		if pkg, imports, ok := strings.Cut(line, ":"); ok {
			rules[pkg] = strings.Fields(imports)
		}
	}
	return rules
}

func mayImport(allowed []string, imported string) bool {
	return slices.Contains(allowed, imported) || imported == "internal/plain" ||
		slices.Contains(allowed, "bench/...") && strings.HasPrefix(imported, "bench/")
}

// isStandardOnly reports whether a package must not import other modules.
func isStandardOnly(pkg string) bool {
	top, _, _ := strings.Cut(pkg, "/")
	return (top == "raft" || top == "kv") && pkg != "raft/wire"
}

func TestArrows(t *testing.T) {
	const format = `{{.ImportPath}} {{join .Imports " "}}`
	out, err := exec.Command("go", "list", "-f", format, "maelraft/...").Output()
	if err != nil {
		t.Fatal(err)
	}
	rules := parseImportRules()
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		pkg := shortNames.Replace(fields[0])
		allowed, known := rules[pkg]
		if !known {
			t.Errorf("package %s is missing from importRules", pkg)
		}
		for _, path := range fields[1:] {
			switch top, _, _ := strings.Cut(path, "/"); {
			case top == "maelraft" && !mayImport(allowed, shortNames.Replace(path)):
				t.Errorf("%s must not import %s", pkg, path)
			case strings.Contains(top, ".") && isStandardOnly(pkg):
				t.Errorf("%s must not import %s: standard library only", pkg, path)
			}
		}
	}
}

// The core has no clock, goroutine, I/O or randomness of its own. It logs to the caller's logger.
func TestCoreIsPure(t *testing.T) {
	out, err := exec.Command("go", "list", "-f", "{{join .Imports \"\\n\"}}", "maelraft/raft", "maelraft/raft/core").Output()
	if err != nil {
		t.Fatal(err)
	}
	pure := []string{"maelraft/raft/core", "cmp", "errors", "fmt", "log/slog", "maps", "math", "math/rand/v2", "slices", "sort", "strings", "sync", "time"}
	pure = append(pure, "bytes", "io") // for stored snapshots; see TestCoreReadsNoSnapshot
	for _, i := range strings.Fields(string(out)) {
		if !slices.Contains(pure, i) {
			t.Errorf("the core imports %s", i)
		}
	}
	if out, _ := exec.Command("grep", "-nE", `time\.(Now|Since|Sleep|After|NewTimer|NewTicker)|^\s*go `, "-r", "--include=*.go",
		"--exclude=*_test.go", "--exclude-dir=driver", "--exclude-dir=sim", "--exclude-dir=wal", "../raft").Output(); len(out) > 0 {
		t.Errorf("the core has a clock or a goroutine:\n%s", out)
	}
}

// The core hands stored snapshots and their readers to its caller, and reads none itself.
func TestCoreReadsNoSnapshot(t *testing.T) {
	reads := regexp.MustCompile(`\.(Read|Write)(At|To|From)\(|\.Reader\(\)|io\.(Copy|ReadAll|ReadFull)`)
	for _, pattern := range []string{"../raft/*.go", "../raft/core/*.go"} {
		files, _ := filepath.Glob(pattern) // the patterns are well formed
		for _, file := range files {
			source, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if call := reads.Find(source); call != nil && !strings.HasSuffix(file, "_test.go") {
				t.Errorf("%s calls %s", file, call)
			}
		}
	}
}
