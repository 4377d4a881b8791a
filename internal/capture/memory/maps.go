package memory

import "reflect"

// Maps has the addresses of a machine's maps that have entries, by their paths.
type Maps map[string]uintptr

// ReadMaps returns the maps among a machine's parts. It finds none if the memory cannot be read.
func ReadMaps(m any) Maps {
	found := Maps{}
	Read(m, func(parts []*Part) {
		for _, p := range parts {
			if p.Value.Kind() == reflect.Map && p.Value.Len() > 0 {
				found[p.Path] = p.Value.Pointer()
			}
		}
	})
	return found
}

// InPlaceSince returns the paths of the maps that have not been replaced by others.
func (now Maps) InPlaceSince(earlier Maps) (paths []string) {
	for path, address := range now {
		if address == earlier[path] {
			paths = append(paths, path)
		}
	}
	return paths
}
