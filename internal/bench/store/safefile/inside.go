package safefile

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Create creates or truncates a file below dir. It follows no link out of dir.
func Create(dir, name string) (*os.File, error) { return open(dir, name, os.O_TRUNC) }

// Append is like Create, but keeps what the file has.
func Append(dir, name string) (*os.File, error) { return open(dir, name, os.O_APPEND) }

// Write is like Create, and gives the file its content.
func Write(dir, name string, content []byte) error {
	file, err := Create(dir, name)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	return cmp.Or(err, file.Close())
}

func open(dir, name string, flag int) (*os.File, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer func() { _ = root.Close() }() // its files stay open
	file, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|flag, 0o644)
	if err != nil { // its path lacks dir
		path := filepath.Join(dir, name)
		return nil, &fs.PathError{Op: "open", Path: path, Err: errors.Unwrap(err)}
	}
	return file, nil
}

// ErrReplaced means that a link or a file has taken the place of a directory.
var ErrReplaced = errors.New("not a directory")

// Empty removes the contents of a directory below root, or creates it. It removes links, and not
// what they lead to. The directory itself stays, because a process may have it open.
func Empty(root *os.Root, dir string) error {
	info, err := root.Lstat(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return root.Mkdir(dir, 0o700)
	}
	if err == nil && !info.IsDir() {
		return ErrReplaced
	}
	entries, err := fs.ReadDir(root.FS(), dir)
	for _, e := range entries {
		err = cmp.Or(err, root.RemoveAll(filepath.Join(dir, e.Name())))
	}
	return err
}
