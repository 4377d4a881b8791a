// Package pages writes measurements into the pages of results/.
package pages

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
)

// Provenance returns the start of a sentence that says what is about to be measured, and where.
func Provenance() string {
	cpuInfo, _ := os.ReadFile("/proc/cpuinfo") // only Linux has it
	return fmt.Sprintf("Measured at %s, on %d cores (%s) with %s",
		commit(), runtime.NumCPU(), processor(cpuInfo), runtime.Version())
}

var (
	modelName  = regexp.MustCompile(`(?m)^model name\s*: (.+)$`)
	decoration = strings.NewReplacer("(R)", "", "(TM)", "", " Processor", "", " CPU", "", "@", "at")
)

// processor returns the model that a text of /proc/cpuinfo names, or else the architecture.
func processor(cpuInfo []byte) string {
	if match := modelName.FindSubmatch(cpuInfo); match != nil {
		return decoration.Replace(string(match[1]))
	}
	return runtime.GOARCH
}

func commit() string {
	hash, err := exec.Command("git", "rev-parse", "--short=8", "HEAD").Output()
	if err != nil {
		return "an unknown commit"
	}
	commit := "commit " + strings.TrimSpace(string(hash))
	changes, err := exec.Command("git", "status", "--porcelain", "--", ":!results").Output()
	if err != nil || len(changes) > 0 {
		commit += " with uncommitted changes"
	}
	return commit
}

// Replace returns the page with new text between a heading, such as "## Figures", and the next
// heading of any level.
func Replace(page, heading, text string) (string, error) {
	before, rest, found := strings.Cut(page, "\n"+heading+"\n")
	if !found {
		return "", fmt.Errorf("the page has no heading %q", heading)
	}
	page = before + "\n" + heading + "\n\n" + text
	if next := strings.Index(rest, "\n#"); next >= 0 {
		page += rest[next:]
	}
	return page, nil
}

// Rewrite applies Replace to a file.
func Rewrite(path, heading, text string) error {
	old, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	page, err := Replace(string(old), heading, text)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return os.WriteFile(path, []byte(page), 0o644)
}
