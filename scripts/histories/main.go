// Command histories compares the verdicts of maelraft check with the verdicts that Knossos,
// Porcupine and elle-cli publish for their test histories. It reads the files and the verdicts from
// checkouts of those projects, and prints the tables of results/histories.md. It exits with 1 if a
// verdict differs.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"maelraft/maelstrom/workbench"
	"maelraft/maelstrom/workbench/checker"
)

// models are the published models that maelraft has.
var models = []string{"cas-register", "list-append", "rw-register"}

// project is a source of histories.
type project struct {
	name string
	dir  *string
	list func(dir string) ([]published, error)
}

func main() {
	log.SetFlags(0)
	projects := []project{
		{"Knossos", flag.String("knossos", "", "checkout of jepsen-io/knossos"), knossos},
		{"Porcupine", flag.String("porcupine", "", "checkout of anishathalye/porcupine"), porcupine},
		{"elle-cli", flag.String("elle-cli", "", "checkout of ligurio/elle-cli"), elleCLI},
	}
	flag.Parse()
	projects = slices.DeleteFunc(projects, func(p project) bool { return *p.dir == "" })
	if len(projects) == 0 {
		log.Fatal("name at least one checkout with -knossos, -porcupine or -elle-cli")
	}
	var exceptions []string
	differences := 0
	fmt.Print("| Project | Revision | Valid | Invalid | Different | Left out |\n" +
		"|---|---|---|---|---|---|\n")
	for _, p := range projects {
		all, err := p.list(*p.dir)
		if err != nil || len(all) == 0 {
			log.Fatalf("found no published verdicts of %s in %s: %v", p.name, *p.dir, err)
		}
		t := compare(*p.dir, all)
		fmt.Printf("| %s | %s | %d | %d | %d | %d |\n",
			p.name, revision(*p.dir), t.valid, t.invalid, t.different, t.leftOut)
		for _, e := range t.exceptions {
			exceptions = append(exceptions, fmt.Sprintf("| %s | %s |\n", p.name, e))
		}
		differences += t.different
	}
	fmt.Print("\n| Project | File | Outcome |\n|---|---|---|\n", strings.Join(exceptions, ""))
	if differences > 0 {
		os.Exit(1)
	}
}

// tally counts the histories of one project. valid and invalid count those that agree.
type tally struct {
	valid, invalid, different, leftOut int
	exceptions                         []string // table cells: the file and the outcome
}

// compare checks each history with the defaults of maelraft check, apart from published
// consistency models.
func compare(dir string, all []published) (t tally) {
	for _, h := range all {
		except := func(count *int, format string, args ...any) {
			*count++
			t.exceptions = append(t.exceptions, "`"+h.file+"` | "+fmt.Sprintf(format, args...))
		}
		if !slices.Contains(models, h.model) {
			except(&t.leftOut, "left out: model %s", h.model)
			continue
		}
		r, err := workbench.Check(context.Background(), workbench.CheckOptions{
			Files: []string{filepath.Join(dir, h.file)}, ConsistencyModels: h.consistency,
		}, io.Discard)
		switch {
		case err != nil:
			except(&t.different, "refused: %v", err)
		case r.Verdict != h.verdict:
			except(&t.different, "%s, but published as %s", r.Verdict, h.verdict)
		case r.Verdict == checker.Valid:
			t.valid++
		default:
			t.invalid++
		}
	}
	return t
}

func revision(dir string) string {
	out, err := exec.Command("git", "-C", dir, "rev-parse", "--short=7", "HEAD").Output()
	if err != nil {
		return "unknown"
	}
	return strings.TrimSpace(string(out))
}
