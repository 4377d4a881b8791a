package starter

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func readFile(t *testing.T, elements ...string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(elements...))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func TestWriteMakesAStarterThatLocateFinds(t *testing.T) {
	for _, s := range starters {
		dir := filepath.Join(t.TempDir(), "not", "yet")
		if _, found := Locate(dir); found {
			t.Errorf("%s: found before it was written", s.Language)
		}
		if err := s.Write(dir); err != nil {
			t.Fatal(err)
		}
		if got, _ := Locate(dir); got != s {
			t.Errorf("%s: found %+v", s.Language, got)
		}
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); (err == nil) != (s.Language == "go") {
			t.Errorf("%s: go.mod: %v", s.Language, err)
		}
	}
}

func TestWriteChangesNothingIfAFileExists(t *testing.T) {
	for _, s := range starters {
		for _, name := range []string{s.Source, "README.md"} {
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, name), []byte("mine"), 0o600); err != nil {
				t.Fatal(err)
			}
			if err := s.Write(dir); !errors.Is(err, fs.ErrExist) {
				t.Errorf("%s: got %v, want that it exists", name, err)
			}
			files, err := os.ReadDir(dir)
			if err != nil || len(files) != 1 || readFile(t, dir, name) != "mine" {
				t.Errorf("%s: the directory has changed: %v, %v", name, files, err)
			}
		}
	}
}

func TestStartersHaveTheMessagesOfTheCourse(t *testing.T) {
	betweenNodes := regexp.MustCompile(`"body":\{"type":"(request_vote|append_entries).*`)
	typeOrField := regexp.MustCompile(`"type":"(\w+)"|"(\w+)":`)
	pages, _ := filepath.Glob("../course/pages/*.txt") // the pattern is well formed
	words := map[string]bool{}
	for _, page := range pages {
		assigned, _, _ := strings.Cut(readFile(t, page), "\nBeyond the course\n")
		for _, message := range betweenNodes.FindAllString(assigned, -1) {
			for _, match := range typeOrField.FindAllStringSubmatch(message, -1) {
				words[match[1]+match[2]] = true
			}
		}
	}
	if !words["request_vote_res"] || !words["leader_commit"] {
		t.Fatalf("the messages of the pages were not found: got %v", words)
	}
	words["key"], words["value"] = false, false // Python's Op does not name its fields
	for _, s := range starters {
		source := readFile(t, "sources", s.Language, s.Source)
		for word, required := range words {
			if required && !regexp.MustCompile(`\b`+word+`\b`).MatchString(source) {
				t.Errorf("%s lacks %s", s.Source, word)
			}
		}
	}
}

func TestGoStarterJoinsAnExistingModule(t *testing.T) {
	s, _ := Find("go")
	for _, dir := range []string{".", "cmd/mine"} {
		root, module := t.TempDir(), "module course\n"
		if err := os.WriteFile(filepath.Join(root, moduleFile), []byte(module), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := s.Write(filepath.Join(root, dir)); err != nil {
			t.Fatal(err)
		}
		_, err := os.Stat(filepath.Join(root, dir, moduleFile))
		if (err == nil) != (dir == ".") || readFile(t, root, moduleFile) != module {
			t.Errorf("%s: wrong or changed go.mod: %v", dir, err)
		}
	}
}
