package scripts

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

const workbench = "maelraft/maelstrom/workbench/"

// The arrows between the packages: what each may import of ours. They point one way, so that each
// can be read without what is above.
var arrows = map[string][]string{
	"maelraft":                {"maelraft/maelstrom", "maelraft/maelstrom/transport", "maelraft/maelstrom/workbench"},
	"maelraft/maelstrom":      {"maelraft/maelstrom/internal/datadir", "maelraft/maelstrom/transport", "maelraft/maelstrom/logs", "maelraft/raft", "maelraft/raft/core", "maelraft/raft/driver", "maelraft/raft/session", "maelraft/raft/wal", "maelraft/raft/wal/simfs", "maelraft/raft/internal/oracle", "maelraft/kv"},
	"maelraft/maelstrom/fair": {},
	"maelraft/maelstrom/logs": {},

	"maelraft/maelstrom/transport":        {"maelraft/maelstrom/internal/backend", "maelraft/maelstrom/internal/datadir", "maelraft/maelstrom/internal/flow", "maelraft/maelstrom/internal/httpapi", "maelraft/maelstrom/internal/jsonl", "maelraft/maelstrom/internal/mesh", "maelraft/maelstrom/internal/names", "maelraft/maelstrom/internal/proc", "maelraft/maelstrom/internal/sockets", "maelraft/maelstrom/logs"},
	"maelraft/maelstrom/internal/httpapi": {"maelraft/maelstrom/internal/backend", "maelraft/maelstrom/internal/flow", "maelraft/maelstrom/internal/jsonl", "maelraft/maelstrom/internal/names", "maelraft/maelstrom/internal/sockets"},
	"maelraft/maelstrom/internal/mesh":    {"maelraft/maelstrom/internal/backend", "maelraft/maelstrom/internal/flow", "maelraft/maelstrom/internal/jsonl", "maelraft/maelstrom/internal/names", "maelraft/maelstrom/internal/sockets"},
	"maelraft/maelstrom/internal/names":   {},
	"maelraft/maelstrom/internal/proc":    {},
	"maelraft/maelstrom/internal/sockets": {},

	"maelraft/maelstrom/internal/datadir": {},
	"maelraft/scripts/compat/record":      {"maelraft/scripts/compat"},

	"maelraft/raft/core":            {},
	"maelraft/raft":                 {"maelraft/raft/core"},
	"maelraft/raft/driver":          {"maelraft/raft"},
	"maelraft/raft/explore":         {"maelraft/raft", "maelraft/raft/core", "maelraft/raft/internal/oracle"},
	"maelraft/raft/session":         {"maelraft/raft", "maelraft/raft/driver", "maelraft/raft/internal/legacy"},
	"maelraft/raft/sim":             {"maelraft/raft", "maelraft/raft/core", "maelraft/raft/driver", "maelraft/raft/internal/oracle"},
	"maelraft/raft/wal":             {"maelraft/raft", "maelraft/raft/core", "maelraft/raft/internal/legacy"},
	"maelraft/raft/wal/simfs":       {"maelraft/raft", "maelraft/raft/wal"},
	"maelraft/raft/internal/legacy": {"maelraft/raft"},
	"maelraft/raft/internal/oracle": {"maelraft/raft"},
	"maelraft/kv":                   {},
	"maelraft/scripts":              {},
	"maelraft/scripts/docs":         {},
	"maelraft/scripts/figures":      {},
	"maelraft/scripts/campaign":     {},
	"maelraft/scripts/gallery":      {},
	"maelraft/scripts/compat":       {},
	"maelraft/scripts/short":        {},
	"maelraft/scripts/messages":     {"maelraft/raft", "maelraft/raft/core", "maelraft/raft/driver", "maelraft/raft/session", "maelraft/raft/sim", "maelraft/kv"},
}

// The state machines under kv know neither Raft nor Maelstrom.
func init() {
	const kv, state = "maelraft/kv", "maelraft/kv/internal/state"
	arrows[state] = []string{kv}
	standardOnly = append(standardOnly, state)
	for _, name := range []string{"counter", "logs", "set", "txn", "internal/machinetest"} {
		arrows[kv+"/"+name] = []string{kv, state}
		standardOnly = append(standardOnly, kv+"/"+name)
	}
}

// nodeArrows are those of the node's packages. The generic node never imports kv, and the front end
// knows nothing of Raft.
var nodeArrows = map[string]string{
	"raft/wire":         "raft raft/core",
	"maelstrom/service": "raft/driver raft/session",

	"internal/jsonl":   "",
	"internal/drops":   "",
	"internal/flow":    "maelstrom/fair",
	"internal/backend": "internal/jsonl",
	"internal/stdio":   "internal/backend internal/drops internal/flow internal/jsonl",
	"internal/node": "internal/backend internal/drops internal/flow internal/jsonl " +
		"maelstrom/service raft raft/core raft/driver raft/session raft/wire",
	"internal/overlay": "internal/backend internal/drops internal/jsonl internal/node " +
		"raft raft/core raft/wire",
	"internal/builtin": "internal/backend internal/jsonl internal/node maelstrom/service " +
		"kv kv/counter kv/logs kv/set kv/txn raft raft/driver raft/session raft/wal",
}

func init() {
	path := func(name string) string {
		return "maelraft/" + strings.Replace(name, "internal/", "maelstrom/internal/", 1)
	}
	for name, imports := range nodeArrows {
		var allowed []string
		for _, i := range strings.Fields(imports) {
			allowed = append(allowed, path(i))
		}
		arrows[path(name)] = allowed
		arrows["maelraft/maelstrom"] = append(arrows["maelraft/maelstrom"], path(name))
	}
}

// standardOnly are the packages that import nothing but the standard library and what the arrows
// allow.
var standardOnly = []string{"maelraft/raft/core", "maelraft/raft", "maelraft/raft/driver", "maelraft/raft/explore", "maelraft/raft/session", "maelraft/raft/sim", "maelraft/raft/wal", "maelraft/raft/wal/simfs", "maelraft/raft/internal/oracle", "maelraft/kv"}

// benchArrows are those inside the workbench, from the ground up. The root of it, "", may import
// everything.
var benchArrows = []struct{ pkg, imports string }{
	{"clock", ""},
	{"protocol", ""},
	{"history", ""},
	{"checker", "history"},
	{"checker/registers", "history checker"},
	{"checker/sets", "history checker"},
	{"checker/counters", "history checker"},
	{"checker/logs", "history checker"},
	{"checker/isolation", "history checker"},
	{"network", "clock protocol"},
	{"network/services", "clock"},
	{"process", "clock protocol network network/services"},
	{"members", "clock protocol history network process"},
	{"faults", "clock protocol history network members"},
	{"workload", "history checker"},
	{"workload/echo", "history checker workload"},
	{"workload/uniqueids", "history checker workload"},
	{"workload/linkv", "history checker checker/registers workload"},
	{"workload/broadcast", "history checker checker/sets workload"},
	{"workload/gset", "history checker checker/sets workload"},
	{"workload/counter", "history checker checker/counters workload"},
	{"workload/kafka", "history checker checker/logs workload"},
	{"workload/txn", "history checker checker/isolation workload"},
	{"workload/listappend", "checker/isolation workload/txn"},
	{"workload/rwregister", "checker/isolation workload/txn"},
	{"load", "clock history workload"},
	{"benchtest", "clock history checker workload load network/services"},
	{"figures", "clock protocol history network members faults"},
	{"report", "clock protocol history checker network members faults figures load"},
}

// plain escapes text for terminals. Every package under maelstrom/ that prints may use it.
const plain = "maelraft/maelstrom/internal/plain"

func init() {
	arrows[plain] = nil
	for _, pkg := range []string{"maelraft/maelstrom", "maelraft/maelstrom/transport"} {
		arrows[pkg] = append(arrows[pkg], plain)
	}
	root := []string{"maelraft/maelstrom/transport", plain}
	for _, a := range benchArrows {
		allowed := []string{plain}
		for _, i := range strings.Fields(a.imports) {
			allowed = append(allowed, workbench+i)
		}
		arrows[workbench+a.pkg] = allowed
		root = append(root, workbench+a.pkg)
	}
	arrows[strings.TrimSuffix(workbench, "/")] = root
	arrows[workbench+"process"] = append(arrows[workbench+"process"], "maelraft/maelstrom/internal/proc")
	arrows[workbench+"benchtest"] = append(arrows[workbench+"benchtest"], "maelraft/scripts/short")
}

// The packages that have commands share cli. It and /status report the same version.
func init() {
	const version = "maelraft/maelstrom/internal/version"
	const cli = "maelraft/maelstrom/cli"
	arrows[version], arrows[cli] = nil, []string{plain, version}
	arrows["maelraft/maelstrom/transport"] = append(arrows["maelraft/maelstrom/transport"], version)
	for _, pkg := range []string{"maelraft", "maelraft/maelstrom", "maelraft/maelstrom/workbench"} {
		arrows[pkg] = append(arrows[pkg], cli)
	}
}

func TestArrows(t *testing.T) {
	out, err := exec.Command("go", "list", "-f", "{{.ImportPath}} {{join .Imports \" \"}}", "maelraft/...").Output()
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		pkg, imports := fields[0], fields[1:]
		allowed, known := arrows[pkg]
		if !known {
			t.Errorf("package %s has no place in the house: add its arrows", pkg)
		}
		for _, i := range imports {
			ours := i == "maelraft" || strings.HasPrefix(i, "maelraft/")
			if ours && !slices.Contains(allowed, i) {
				t.Errorf("%s must not import %s", pkg, i)
			}
			if !ours && strings.Contains(strings.Split(i, "/")[0], ".") && slices.Contains(standardOnly, pkg) {
				t.Errorf("%s must not import %s: standard library only", pkg, i)
			}
		}
	}
}

// The core knows no clock, goroutine, I/O or randomness of its own. What it logs goes where it is
// told.
func TestCoreIsPure(t *testing.T) {
	out, err := exec.Command("go", "list", "-f", "{{join .Imports \"\\n\"}}", "maelraft/raft", "maelraft/raft/core").Output()
	if err != nil {
		t.Fatal(err)
	}
	pure := []string{"maelraft/raft/core", "cmp", "errors", "fmt", "log/slog", "maps", "math", "math/rand/v2", "slices", "sort", "strings", "sync", "time"}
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
