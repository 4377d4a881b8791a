package docs

import (
	"fmt"
	"go/token"
	"go/types"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/testkit/typecheck"
	"maelraft/scripts/compat"
)

func TestGoNamesOfTheRelease(t *testing.T) {
	if !*ofRelease {
		t.Skip("make compat runs this test")
	}
	m := chosenManual(t)
	shown := m.goNames(t)
	if _, ok := shown[goName{"maelraft/raft/driver", "Start"}]; !ok {
		t.Fatalf("the manual of %s shows %d names, but not driver.Start", m.release, len(shown))
	}
	for _, problem := range m.brokenNames(t, shown, root) {
		t.Error(problem)
	}
	t.Logf("the manual of %s shows %d names", m.release, len(shown))
}

// goName is an exported name of a package, or a field or a method such as "Options.Codec".
type goName struct{ pkg, name string }

func (n goName) String() string { return path.Base(n.pkg) + "." + n.name }

var (
	importPath = regexp.MustCompile(`\bmaelraft(/\w+)+`)
	goDoc      = regexp.MustCompile(`go doc (?:-\w+ )*(maelraft[\w/]*)(?:\.(\w+))?`)
	word       = regexp.MustCompile(`\w+`)
)

// goNames returns the names that a manual shows, with their types.
func (m manual) goNames(t *testing.T) map[goName]string {
	var pages []string // the code of each
	for _, file := range m.pages(t) {
		p := m.read(t, file)
		pages = append(pages, strings.Join(slices.Concat(p.spans, p.tagged("go"), p.tagged("diff")), "\n"))
	}
	api := loadAPI(t, m.dir, importPath.FindAllString(strings.Join(pages, "\n"), -1))
	shown := map[goName]string{}
	for _, code := range pages {
		shows := namesIn(code)
		for name, typ := range api {
			if shows(name) {
				shown[name] = typ
			}
		}
	}
	return shown
}

// namesIn returns a function that reports whether the code of one page shows a name. A page often
// writes only `Err` for a method, so it suffices that the page has the name and, anywhere, its type
// or its package. A command go doc shows all that it prints.
func namesIn(code string) func(goName) bool {
	words := map[string]bool{}
	for _, w := range word.FindAllString(code, -1) {
		words[w] = true
	}
	commands := goDoc.FindAllStringSubmatch(code, -1)
	return func(n goName) bool {
		parts := strings.Split(n.String(), ".")
		if words[parts[len(parts)-1]] && words[parts[len(parts)-2]] {
			return true
		}
		return slices.ContainsFunc(commands, func(command []string) bool {
			pkg, symbol := command[1], command[2]
			return pkg == n.pkg && (symbol == "" || symbol == parts[1])
		})
	}
}

// brokenNames describes the names that the module in dir lacks or has changed, without a step.
func (m manual) brokenNames(t *testing.T, shown map[goName]string, dir string) (problems []string) {
	var packages []string
	for name := range shown {
		packages = append(packages, name.pkg)
	}
	api := loadAPI(t, dir, packages)
	for name, was := range shown {
		now, exists := api[name]
		if now == was || m.breaks.Include(name.String()) {
			continue
		}
		change := "is gone"
		if exists {
			change = fmt.Sprintf("was %s, and is now %s", was, now)
		}
		advice := m.release.HowToList(name.String())
		problems = append(problems, fmt.Sprintf("%s %s: %s", name, change, advice))
	}
	slices.Sort(problems)
	return problems
}

// loadAPI returns the exported names and their types, for those packages that the module in dir has.
func loadAPI(t *testing.T, dir string, packages []string) map[goName]string {
	packages = slices.Compact(slices.Sorted(slices.Values(packages)))
	packages = slices.DeleteFunc(packages, func(pkg string) bool {
		sources, _ := filepath.Glob(filepath.Join(dir, strings.TrimPrefix(pkg, "maelraft"), "*.go"))
		return len(sources) == 0 || strings.Contains(pkg, "/internal/")
	})
	importer := typecheck.Importer(t, dir, token.NewFileSet(), packages)
	api := map[goName]string{}
	for _, pkg := range packages {
		imported, err := importer.Import(pkg)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range imported.Scope().Names() {
			object := imported.Scope().Lookup(name)
			if !object.Exported() {
				continue
			}
			api[goName{pkg, name}] = describe(object)
			for _, member := range membersOf(object) {
				api[goName{pkg, name + "." + member.Name()}] = describe(member)
			}
		}
	}
	return api
}

// membersOf returns the exported fields and methods of a type, including the promoted ones.
func membersOf(object types.Object) []types.Object {
	if _, isType := object.(*types.TypeName); !isType {
		return nil
	}
	members := map[string]types.Object{}
	addFields(members, object.Type(), map[types.Type]bool{})
	for _, receiver := range []types.Type{object.Type(), types.NewPointer(object.Type())} {
		for method := range types.NewMethodSet(receiver).Methods() {
			members[method.Obj().Name()] = method.Obj()
		}
	}
	maps.DeleteFunc(members, func(name string, _ types.Object) bool { return !token.IsExported(name) })
	return slices.Collect(maps.Values(members))
}

// addFields adds the fields of a struct, which replace those of the structs that it embeds.
func addFields(members map[string]types.Object, typ types.Type, seen map[types.Type]bool) {
	if pointer, ok := typ.Underlying().(*types.Pointer); ok {
		typ = pointer.Elem()
	}
	s, isStruct := typ.Underlying().(*types.Struct)
	if !isStruct || seen[s] {
		return
	}
	seen[s] = true
	for field := range s.Fields() {
		if field.Embedded() {
			addFields(members, field.Type(), seen)
		}
	}
	for field := range s.Fields() {
		members[field.Name()] = field
	}
}

// parameterName matches the name of a parameter or a result, on which no program depends.
var parameterName = regexp.MustCompile(`(\(|, )\w+ `)

// describe returns what a program may rely on. A struct may gain fields, but an interface must not
// gain a method, because the program's own types implement it.
func describe(object types.Object) string {
	typ := object.Type()
	if _, isType := object.(*types.TypeName); !isType {
		return typeText(typ)
	}
	var parameters string
	if generic, ok := typ.(interface{ TypeParams() *types.TypeParamList }); ok {
		for p := range generic.TypeParams().TypeParams() {
			parameters += "[" + typeText(p.Constraint()) + "] "
		}
	}
	if _, isStruct := typ.Underlying().(*types.Struct); isStruct {
		return parameters + "struct"
	}
	return parameters + typeText(typ.Underlying())
}

func typeText(typ types.Type) string {
	text := types.TypeString(typ, (*types.Package).Name)
	text = strings.ReplaceAll(text, "chan ", "chan:") // so that it is not taken for a name
	return parameterName.ReplaceAllString(text, "$1")
}

func TestBrokenNamesAreFound(t *testing.T) {
	const page = "`maelraft/a` has `a.Gone`, `a.Listed`, `a.Renamed`, `a.Retyped`,\n" +
		"`a.Machine` and `Generic`.\n\n" +
		"`Options` has `Field`, `Promoted` and `Method`. See `go doc maelraft/b.Shown`.\n"
	const released = `package a
		func Gone()             {}
		func Listed()           {}
		func Hidden()           {}
		func Renamed(n int)     {}
		func Retyped(chan int)  {}
		type Generic[T any] struct{}
		type Machine interface{ Apply() }
		type base struct{ Promoted int }
		type Options struct{ *base; Field, Unshown int }
		func (*Options) Method() {}`
	const changed = `package a
		func Renamed(count int) {}
		func Retyped(int)       {}
		type Generic[T comparable] struct{}
		type Machine interface{ Apply(); Close() }
		type Options struct{ Field, Added int }`
	module := func(a, b string) string {
		dir := t.TempDir()
		for name, text := range map[string]string{
			"go.mod": "module maelraft\n\ngo 1.27\n", "README.md": page,
			"a/a.go": a, "b/b.go": "package b\n" + b,
			"docs/develop/inner.md": "`a.Hidden`",
		} {
			writeFile(t, filepath.Join(dir, name), text, 0o644)
		}
		return dir
	}
	m := manual{
		dir:    module(released, "type Shown struct{ Any int }\ntype Other int"),
		breaks: compat.Breaks{"a.Listed"},
	}
	shown := m.goNames(t)
	if got := m.brokenNames(t, shown, m.dir); len(got) > 0 {
		t.Errorf("without a change: %q", got)
	}
	var got []string
	for _, problem := range m.brokenNames(t, shown, module(changed, "type Shown struct{}")) {
		got = append(got, strings.Fields(problem)[0])
	}
	want := []string{
		"a.Generic", "a.Gone", "a.Machine", "a.Options.Method", "a.Options.Promoted",
		"a.Retyped", "b.Shown.Any",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
