package server

import (
	"os"
	"path/filepath"
	"testing"
)

func TestProgramDoesNotReturnWithoutItsData(t *testing.T) {
	plain := Options{}
	durable := Options{DataFlag: "--dir"}
	for name, c := range map[string]struct {
		earlier   []Options // none stands for a run of release 12
		next      Options
		isRefused bool
	}{
		"never a directory":        {[]Options{plain}, plain, true},
		"with --restart":           {[]Options{plain}, Options{Restart: new(true)}, false},
		"with --no-restart":        {[]Options{plain}, Options{Restart: new(false)}, true},
		"always a directory":       {[]Options{durable}, durable, false},
		"a late directory":         {[]Options{plain}, durable, true},
		"a forgotten flag":         {[]Options{durable}, plain, true},
		"no record":                {nil, plain, true},
		"no record, but directory": {nil, durable, false},
		"no record, a late flag":   {nil, durable, true},
		"a directory since a --restart": {
			[]Options{plain, {DataFlag: "--dir", Restart: new(true)}}, durable, false,
		},
	} {
		dir := t.TempDir()
		if name == "no record, but directory" {
			must(t, os.Mkdir(filepath.Join(dir, "n1"), 0o700))
		}
		start := func(o Options, isNew bool) error {
			o.ID, o.Bin, o.DataDir = "n1", "program", dir
			_, err := o.recordProgram(isNew)
			return err
		}
		for i, o := range c.earlier {
			must(t, start(o, i == 0))
		}
		if err := start(c.next, false); (err != nil) != c.isRefused {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
