// Package testcache tells go test about source code that a test reads only through a subprocess.
//
// The go command reuses a test's result until the test binary changes, or a file that the binary
// itself has accessed. It does not see what `go build` or `go list` reads on behalf of the test.
package testcache

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// inputs is a template for go list. It prints the paths that a package of this module depends on.
const inputs = `{{if and .Module .Module.Main}}
{{- println .Module.GoMod}}{{println .Dir}}
{{- range .EmbedFiles}}{{$.Dir}}/{{println .}}{{end}}
{{- end}}`

// DependOn makes the cached result of the running tests depend on the source of a package and of
// all that it imports. Call it during a test: accesses before [testing.M.Run] are not recorded.
func DependOn(pkg string) error {
	list := exec.Command("go", "list", "-deps", "-f", inputs, pkg)
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		return fmt.Errorf("go list %s: %w", pkg, err)
	}
	for line := range strings.Lines(string(out)) {
		// For a directory, go test records the name, size and time of each entry.
		file, err := os.Open(strings.TrimSuffix(line, "\n"))
		if err != nil {
			return err
		}
		_ = file.Close()
	}
	return nil
}
