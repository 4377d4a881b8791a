package server

import (
	"fmt"
	"os"
	"path/filepath"

	"maelraft/internal/base/datadir"
)

// This file keeps a new process of serve from starting a program of --bin without its data.

// programSuffix follows the node's name in the file with its programRecord. The file is beside the
// directory of the services, because the program may run while that must stay unchanged.
const programSuffix = ".program.json"

// programRecord describes the latest run of a program.
type programRecord struct {
	HasRun       bool `json:"has_run"`
	HadDirectory bool `json:"had_directory"`
}

// recordProgram stores that the program runs, or returns an error if it would return without its
// data. isNew says that serve has not used the directory before. The caller must call undo if the
// program has never answered init, so that a corrected program can start.
func (o Options) recordProgram(isNew bool) (undo func() error, err error) {
	dir, file := filepath.Dir(o.OwnDir()), o.ID+programSuffix
	current := programRecord{HasRun: true, HadDirectory: o.DataFlag != ""}
	var last programRecord
	state, err := datadir.Read(dir, file, &last)
	isStored := err == nil && state != datadir.Missing
	if !isStored { // release 12 wrote no record, and damage here must not stop a durable program
		_, err := os.Stat(o.NodeDir())
		last = programRecord{HasRun: !isNew, HadDirectory: err == nil}
	}
	if err := o.checkProgram(last); err != nil {
		return nil, err
	}
	if last == current { // so a full disk does not prevent a restart
		return func() error { return nil }, nil
	}
	undo = func() error { return datadir.Write(dir, file, last) }
	return undo, datadir.Write(dir, file, current)
}

// checkProgram returns an error if the program must not start after a run.
func (o Options) checkProgram(last programRecord) error {
	isAskedFor := o.Restart != nil && *o.Restart
	switch {
	case !last.HasRun, isAskedFor:
		return nil
	case !last.HadDirectory:
		return fmt.Errorf("%s has run in %s without --data-flag, so it would return without its "+
			"data. Pass --restart if the program needs none, or start a new cluster with "+
			"--data-flag and another --data-dir", o.ID, datadir.Absolute(o.parentDir()))
	case o.DataFlag == "":
		return fmt.Errorf("%s has run with its data in %s, and would return without that. Pass "+
			"--data-flag again, or --restart if the program needs no data",
			o.ID, datadir.Absolute(o.NodeDir()))
	}
	return nil
}
