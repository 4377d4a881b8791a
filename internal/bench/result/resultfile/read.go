package resultfile

import "maelraft/internal/bench/store/safefile"

// MaxMiB limits each file of a run's results.
const MaxMiB = 256

// Read returns the content of such a file.
func Read(path string) ([]byte, error) { return safefile.Read(path, MaxMiB) }
