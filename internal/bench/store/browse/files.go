package browse

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"
)

const (
	// pagePolicy is the content security policy of the server's own pages, which have no scripts.
	pagePolicy = "default-src 'none'; style-src 'unsafe-inline'; img-src data:"
	// reportPolicy is that of stored pages and diagrams. They need their inline scripts, but they
	// quote nodes, and other tools have written some of them. The sandbox gives each an origin of
	// its own, so that a script cannot read other files.
	reportPolicy = pagePolicy + "; script-src 'unsafe-inline'; sandbox allow-scripts"

	plainText = "text/plain; charset=utf-8"
)

var errNotRegular = errors.New("it is not a regular file")

// renderedTypes has the media types of the files that a browser may interpret.
var renderedTypes = map[string]string{
	".html": "text/html; charset=utf-8", ".svg": "image/svg+xml", ".png": "image/png",
}

// nodeDirs are the directories of a run whose content comes from nodes.
var nodeDirs = []string{"node-logs", "node-data"}

// openRegular opens a file unless it is a pipe or a device, which could block forever.
func openRegular(store fs.FS, name string) (fs.File, error) {
	info, err := fs.Stat(store, name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, errNotRegular
	}
	return store.Open(name)
}

// serveFile serves a file or the listing of a directory. After an error it has written nothing.
func serveFile(w http.ResponseWriter, r *http.Request, store fs.FS, name string) error {
	info, err := fs.Stat(store, name)
	if err != nil {
		return err
	}
	if info.IsDir() {
		return serveDirectory(w, store, name)
	}
	file, err := openRegular(store, name)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // it was only read
	at, ok := file.(io.ReaderAt)
	if !ok {
		return errNotRegular
	}
	start := make([]byte, 512)
	n, _ := at.ReadAt(start, 0) // the file may be shorter
	mediaType := mediaTypeOf(name, start[:n])
	w.Header().Set("Content-Type", mediaType)
	if mediaType != plainText {
		w.Header().Set("Content-Security-Policy", reportPolicy)
	}
	// Without a time of modification the browser does not revalidate. Validation by time would be
	// wrong for a log that grows within a second, and for a name under latest.
	http.ServeContent(w, r, "", time.Time{}, io.NewSectionReader(at, 0, info.Size()))
	return nil
}

// mediaTypeOf returns the media type of a file that starts with the given bytes. Text is plain
// text, so that the browser shows it instead of saving or interpreting it.
func mediaTypeOf(name string, start []byte) string {
	isFromNode := slices.ContainsFunc(strings.Split(name, "/"), func(segment string) bool {
		return slices.Contains(nodeDirs, strings.ToLower(segment))
	})
	if rendered, ok := renderedTypes[path.Ext(name)]; ok && !isFromNode {
		return rendered
	}
	if path.Ext(name) != ".log" && bytes.IndexByte(start, 0) >= 0 {
		return "application/octet-stream"
	}
	return plainText
}

// entry is a line of a directory's listing.
type entry struct {
	Name, Path string
	Info       fs.FileInfo // nil if the entry is not served
}

// directoryPage is the data of the template "directory".
type directoryPage struct {
	Path    string
	Parents []entry // from the top, with the directory itself
	Run     *run    // if the directory is a run
	Entries []entry
}

func serveDirectory(w http.ResponseWriter, store fs.FS, dir string) error {
	children, err := fs.ReadDir(store, dir)
	if err != nil {
		return err
	}
	page := directoryPage{Path: dir}
	for p := dir; p != "."; p = path.Dir(p) {
		page.Parents = slices.Insert(page.Parents, 0, entry{Name: path.Base(p), Path: p})
	}
	if r, ok := asRun(store, dir, children); ok {
		r.result = readResult(store, dir)
		page.Run = &r
	}
	for _, child := range children {
		if isHidden(child.Name()) {
			continue
		}
		e := entry{Name: child.Name(), Path: path.Join(dir, child.Name())}
		// Stat follows a symbolic link, and fails if that leaves the store.
		if info, err := fs.Stat(store, e.Path); err == nil && (info.IsDir() || info.Mode().IsRegular()) {
			e.Info = info
		}
		page.Entries = append(page.Entries, e)
	}
	render(w, "directory", page)
	return nil
}
