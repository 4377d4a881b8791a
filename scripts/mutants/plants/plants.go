// Package plants applies the edits of plants.txt to the course's solution raft.py. A plant is a bug
// or a correct variant.
package plants

import (
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

//go:embed plants.txt
var list string

// Dir holds raft.py. It is relative to the root of the repository.
const Dir = "docs/course/solutions"

// Plant is a changed copy of raft.py.
type Plant struct {
	Name        string
	Description string
	Rule        string // the rule that the bug breaks; "" for a correct variant
	Stage       string // a stage of the course that the bug must fail
	Report      string // the address of a public report, if there is one
	Program     string // the Python source

	from  string
	edits []edit
}

// edit replaces whole lines.
type edit struct{ old, new string }

// Load returns all plants of a directory such as Dir, in the order of the file.
func Load(dir string) ([]Plant, error) {
	original, err := os.ReadFile(filepath.Join(dir, "raft.py"))
	if err != nil {
		return nil, err
	}
	return applyAll(list, string(original))
}

// Find returns the plant with a name.
func Find(dir, name string) (Plant, error) {
	all, err := Load(dir)
	if err != nil {
		return Plant{}, err
	}
	return named(all, name)
}

// IsStall reports whether the plant breaks a rule of progress, such as no-leader.
func (p Plant) IsStall() bool { return strings.HasPrefix(p.Rule, "no-") }

// Write stores the program in a directory as an executable file, and returns its path.
func (p Plant) Write(dir string) (string, error) {
	path := filepath.Join(dir, p.Name+".py")
	return path, os.WriteFile(path, []byte(p.Program), 0o755)
}

func named(all []Plant, name string) (Plant, error) {
	i := slices.IndexFunc(all, func(p Plant) bool { return p.Name == name })
	if i < 0 {
		return Plant{}, fmt.Errorf("no plant is named %q", name)
	}
	return all[i], nil
}

// applyAll parses plants.txt, and applies each plant to the original.
func applyAll(text, original string) (all []Plant, err error) {
	for block := range strings.SplitSeq(text, "\n\n") {
		p, err := parse(block)
		if err != nil {
			return nil, err
		}
		if _, err := named(all, p.Name); err == nil {
			return nil, fmt.Errorf("two plants are named %q", p.Name)
		}
		if p.Name != "" { // otherwise the block is a heading
			all = append(all, p)
		}
	}
	for i, p := range all {
		if all[i].Program, err = p.apply(all, original, len(all)); err != nil {
			return nil, fmt.Errorf("%s: %w", p.Name, err)
		}
	}
	return all, nil
}

// apply returns the program with the plant. Depth limits the chain of "From:" lines.
func (p Plant) apply(all []Plant, program string, depth int) (string, error) {
	if depth == 0 {
		return "", fmt.Errorf("the From: lines of %s form a cycle", p.Name)
	}
	if p.from != "" {
		base, err := named(all, p.from)
		if err != nil {
			return "", err
		}
		if program, err = base.apply(all, program, depth-1); err != nil {
			return "", err
		}
	}
	for _, e := range p.edits {
		if n := strings.Count(program, "\n"+e.old); n != 1 {
			return "", fmt.Errorf("these lines must occur once, but occur %d times:\n%s", n, e.old)
		}
		program = strings.Replace(program, "\n"+e.old, "\n"+e.new, 1)
	}
	return program, nil
}

// parse reads the block of one plant.
func parse(block string) (Plant, error) {
	p := Plant{edits: []edit{{}}}
	for line := range strings.SplitSeq(block, "\n") {
		switch key, rest, _ := strings.Cut(line, " "); {
		case line == "" || key == "#":
		case p.Name == "":
			p.Name = line
		case !p.parseField(key, rest):
			return p, fmt.Errorf("%s: unexpected line %q", p.Name, line)
		}
	}
	if p.Name != "" && p.Description == "" {
		return p, fmt.Errorf("%s: a plant needs an Is: line", p.Name)
	}
	return p, nil
}

// parseField parses a line after the plant's name, and reports whether it is valid.
func (p *Plant) parseField(key, rest string) bool {
	e := &p.edits[len(p.edits)-1]
	switch key {
	case "Is:":
		p.Description = rest
	case "Rule:":
		p.Rule = rest
	case "Stage:":
		p.Stage = rest
	case "Source:":
		p.Report = rest
	case "From:":
		p.from = rest
	case "@":
		p.edits = append(p.edits, edit{})
	case "=":
		e.old, e.new = e.old+rest+"\n", e.new+rest+"\n"
	case "-":
		e.old += rest + "\n"
	case "+":
		e.new += rest + "\n"
	default:
		return false
	}
	return true
}
