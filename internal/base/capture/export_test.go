package capture

// SetFree replaces the measurement of the free space.
func (all *Spills) SetFree(free func(dir string) int64) { all.free = free }

// FilesIn returns the number of files that the spills have in a directory.
func (all *Spills) FilesIn(dir string) (files int) {
	for _, s := range all.list() {
		for _, p := range s.places {
			if p.dir == dir {
				files += int(p.files.Load())
			}
		}
	}
	return files
}
