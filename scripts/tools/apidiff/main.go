// Command apidiff records the Go API of a module, and compares a module with such a record:
//
//	apidiff write MODULE-DIR FILE
//	apidiff diff  MODULE-DIR FILE    prints "- NAME: CHANGE" for each incompatible change
//
// The comparison is that of golang.org/x/exp/apidiff. Unlike the command that comes with that
// library, this one records no file paths, and leaves out the packages that cannot be imported.
package main

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"go/token"
	"go/types"
	"os"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/gcexportdata"
	"golang.org/x/tools/go/packages"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "apidiff:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	actions := map[string]func(*apidiff.Module, string) error{"write": write, "diff": diff}
	if len(args) != 3 || actions[args[0]] == nil {
		return errors.New("usage: apidiff write|diff MODULE-DIR FILE")
	}
	module, err := load(args[1])
	if err != nil {
		return err
	}
	return actions[args[0]](module, args[2])
}

// load returns the packages of a module that other modules can import.
func load(dir string) (*apidiff.Module, error) {
	const mode = packages.NeedName | packages.NeedTypes | packages.NeedModule
	all, err := packages.Load(&packages.Config{Dir: dir, Mode: mode}, "./...")
	if err != nil {
		return nil, err
	}
	if len(all) == 0 || packages.PrintErrors(all) > 0 {
		return nil, fmt.Errorf("%s is not a module that builds", dir)
	}
	module := &apidiff.Module{Path: all[0].Module.Path}
	for _, p := range all {
		if p.Name != "main" && !slices.Contains(strings.Split(p.PkgPath, "/"), "internal") {
			module.Packages = append(module.Packages, p.Types)
		}
	}
	return module, nil
}

// write stores the export data of each package in a zip archive, under its import path.
func write(module *apidiff.Module, file string) error {
	var data bytes.Buffer
	archive := zip.NewWriter(&data)
	for _, p := range module.Packages {
		entry, err := archive.Create(p.Path())
		if err != nil {
			return err
		}
		// An empty file set resolves no position, so the record contains no file path.
		if err := gcexportdata.Write(entry, token.NewFileSet(), p); err != nil {
			return err
		}
	}
	if err := archive.Close(); err != nil {
		return err
	}
	return os.WriteFile(file, data.Bytes(), 0o644)
}

func read(file string) ([]*types.Package, error) {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return nil, err
	}
	defer archive.Close()
	var all []*types.Package
	positions, imports := token.NewFileSet(), map[string]*types.Package{}
	for _, f := range archive.File {
		entry, err := f.Open()
		if err != nil {
			return nil, err
		}
		p, err := gcexportdata.Read(entry, positions, imports, f.Name)
		if err := errors.Join(err, entry.Close()); err != nil {
			return nil, err
		}
		all = append(all, p)
	}
	return all, nil
}

func diff(module *apidiff.Module, file string) error {
	old, err := read(file)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	report := apidiff.ModuleChanges(&apidiff.Module{Path: module.Path, Packages: old}, module)
	for _, change := range report.Changes {
		if !change.Compatible {
			fmt.Println("-", change.Message)
		}
	}
	return nil
}
