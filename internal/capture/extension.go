package capture

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"maelraft/internal/capture/memory"
	"maelraft/internal/optional"
)

// extension is a user's machine that embeds a store of this module, adds fields, and inherits both
// Snapshot and Restore. Those know nothing of the added fields.
type extension struct {
	machine Machine
	store   string // the name of the embedded field
	initial memory.Contents
}

// extensionOf returns nil unless a machine whose captures are ours is an extension.
func extensionOf(m Machine) *extension {
	t := reflect.TypeOf(m)
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	store, _ := optional.PromotedFrom(t, "Snapshot", nil)
	restorer, _ := optional.PromotedFrom(t, "Restore", nil)
	if store < 0 || restorer != store || t.NumField() == 1 {
		return nil
	}
	initial := memory.ReadContents(m)
	if initial == nil {
		return nil
	}
	return &extension{m, t.Field(store).Name, initial}
}

// check returns an error if an added field has changed.
func (e *extension) check() error {
	changed := memory.ReadContents(e.machine).ChangedFrom(e.initial)
	added := slices.DeleteFunc(slices.Sorted(maps.Keys(changed)), func(path string) bool {
		return strings.Split(path, ".")[1] == e.store
	})
	return lossError("Snapshot is that of the embedded "+e.store, added,
		"override Snapshot and Restore")
}
