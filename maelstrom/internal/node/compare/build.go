package compare

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"sync"
)

// Build identifies the running program by the hash of its file. Its version would not do: the
// toolchain records none for a service outside a repository. If the file cannot be read, the result
// is random, so the node is never taken for the same build as another.
var Build = sync.OnceValue(func() string {
	f, err := openProgram()
	if err != nil {
		return rand.Text()
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return rand.Text()
	}
	return hex.EncodeToString(h.Sum(nil))
})

// openProgram prefers the link that Linux keeps to the file, because an upgrade may have put
// another file at its path.
func openProgram() (*os.File, error) {
	if f, err := os.Open("/proc/self/exe"); err == nil {
		return f, nil
	}
	path, err := os.Executable()
	if err != nil {
		return nil, err
	}
	return os.Open(path)
}
