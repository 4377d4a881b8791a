package workbench

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"maelraft/internal/typecheck"
)

// layer is a row of the table of layers in doc.go. The highest has depth 0.
type layer struct {
	name  string
	depth int
}

// readLayers returns the layer of each file that doc.go assigns to one.
func readLayers(t *testing.T) map[string]layer {
	doc, err := os.ReadFile("doc.go")
	if err != nil {
		t.Fatal(err)
	}
	layers := map[string]layer{}
	rows := regexp.MustCompile(`(?m)^//\t(.+?) +((?: \S+\.go)+)\r?$`)
	for depth, row := range rows.FindAllStringSubmatch(string(doc), -1) {
		for pattern := range strings.FieldsSeq(row[2]) {
			files, _ := filepath.Glob(pattern) // a malformed pattern matches nothing
			if len(files) == 0 {
				t.Errorf("doc.go: no file matches %s", pattern)
			}
			for _, file := range files {
				if _, found := layers[file]; found {
					t.Errorf("doc.go lists %s twice", file)
				}
				layers[file] = layer{row[1], depth}
			}
		}
	}
	return layers
}

func TestLayersCoverEveryFile(t *testing.T) {
	layers := readLayers(t)
	files, _ := filepath.Glob("*.go") // the pattern is well formed
	for _, file := range files {
		if _, found := layers[file]; !found && !strings.HasSuffix(file, "_test.go") {
			t.Errorf("%s is in no layer: give it one of the prefixes in doc.go", file)
		}
	}
}

// No file uses a name that a higher layer declares, whether it is private or exported.
func TestLayersUseNothingAbove(t *testing.T) {
	t.Parallel()
	layers, pkg := readLayers(t), typecheck.Load(t)
	for use, object := range pkg.Uses {
		if object.Pkg() != pkg.Types {
			continue
		}
		used, declared := pkg.Positions.Position(use.Pos()), pkg.Positions.Position(object.Pos())
		user, owner := layers[used.Filename], layers[declared.Filename]
		if owner.name != "" && owner.depth < user.depth {
			t.Errorf("%v: the layer %q uses %s of %s, which is in the higher layer %q",
				used, user.name, object.Name(), declared.Filename, owner.name)
		}
	}
}
