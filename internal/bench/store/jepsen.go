package store

import (
	"errors"
	"io"
	"path/filepath"

	"maelraft/internal/bench/store/safefile"
)

// CreateForJepsen is Create with Jepsen's name and links. It also returns a writer for jepsen.log.
func CreateForJepsen(root, workload string) (d *Dir, log io.Writer, err error) {
	if d, err = create(root, workload, storeTime+"Z0700"); err != nil {
		return nil, nil, err
	}
	name := filepath.Base(d.Path)
	d.link(root, "current", filepath.Join(workload, name))
	d.link(filepath.Dir(d.Path), LatestLink, name)
	return d, appendingFile{d, "jepsen.log"}, nil
}

// appendingFile is a file of the store that is opened for each write, so it needs no closing.
type appendingFile struct {
	dir  *Dir
	name string
}

func (a appendingFile) Write(text []byte) (n int, err error) {
	f, err := safefile.Append(a.dir.Path, a.name)
	if err == nil {
		n, err = f.Write(text)
		err = errors.Join(err, f.Close())
	}
	a.dir.Record(a.name, err)
	return n, err
}
