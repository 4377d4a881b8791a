package run

import (
	"os"
	"path/filepath"
	"strings"

	"maelraft/internal/base/datadir"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/options/spec"
)

// oldDataWarning returns a warning if the arguments of maelstrom test give the nodes a directory
// with the data of an earlier test, or "". Call it before the nodes start.
func oldDataWarning(nodes spec.Nodes) string {
	dir := dataArgument(nodes.Args)
	if dir == "" {
		return ""
	}
	dir = strings.ReplaceAll(dir, datadir.Placeholder, nodes.Names[0])
	if !filepath.IsAbs(dir) {
		dir = filepath.Join(process.MaelstromDir(), dir)
	}
	if files, _ := os.ReadDir(dir); len(files) == 0 { // it need not exist
		return ""
	}
	return dir + " was not empty before the test. Old data can cause anomalies: use a new " +
		"directory for each test, and so no --test-count."
}

// dataArgument returns the value of --data-dir, or else an argument with {node}, or "".
func dataArgument(args []string) (dir string) {
	for i, arg := range args {
		flag, value, isJoined := strings.Cut(arg, "=")
		switch {
		case arg == "--data-dir" && i+1 < len(args):
			return args[i+1]
		case flag == "--data-dir":
			return value
		case !strings.Contains(arg, datadir.Placeholder):
		case isJoined:
			dir = value
		default:
			dir = arg
		}
	}
	return dir
}
