package jsonstate

import (
	"cmp"
	"fmt"
	"iter"
	"reflect"
	"slices"

	"maelraft/internal/base/jsontype"
	"maelraft/internal/base/plain"
)

// JSON has no references. What a state reaches in two ways would come back as two copies, and a
// later command would change only one of them.

// maxDepth is beyond the nesting that package json accepts. It keeps a long list off the stack.
const maxDepth = 30_000

// target is the memory to which a pointer, a slice or a map refers.
type target struct {
	start, end uintptr
	field      *string // the innermost one that holds the reference
}

// references collects the targets in a state.
type references struct {
	targets []target
	isLeaf  map[reflect.Type]bool
}

// checkReferences returns an error if the references of a machine would not be restored.
func checkReferences(machine reflect.Value) error {
	r := &references{targets: make([]target, 0, 32), isLeaf: map[reflect.Type]bool{}}
	if err := r.follow(machine, new("the machine"), 0); err != nil {
		return err
	}
	return r.checkOverlaps()
}

func (r *references) checkOverlaps() error {
	slices.SortFunc(r.targets, func(a, b target) int { return cmp.Compare(a.start, b.start) })
	for i := 1; i < len(r.targets); i++ {
		if a, b := r.targets[i-1], r.targets[i]; b.start < a.end {
			return sharedError(*a.field, *b.field)
		}
	}
	return nil
}

func sharedError(a, b string) error {
	holders := min(a, b) + " and " + max(a, b)
	if a == b {
		holders = "two values of " + a
	}
	return fmt.Errorf("%s refer to the same memory, which would come back as two copies; store a "+
		"copy, or a key in place of the reference", holders)
}

// mayRefer reports whether a type may hold references that package json would follow.
func (r *references) mayRefer(t reflect.Type) bool {
	isLeaf, isKnown := r.isLeaf[t]
	if !isKnown {
		isLeaf = plain.Is(t) || jsontype.IsTool(t) || jsontype.MethodsOf(t).Any()
		r.isLeaf[t] = isLeaf
	}
	return !isLeaf
}

// follow records the references in a value.
func (r *references) follow(v reflect.Value, field *string, depth int) error {
	if depth > maxDepth {
		return fmt.Errorf("%s is nested too deeply for JSON; use a slice or a map", *field)
	}
	if !r.mayRefer(v.Type()) {
		return nil
	}
	if err := r.record(v, field); err != nil {
		return err
	}
	switch v.Kind() {
	case reflect.Pointer:
		return r.followPointer(v, field, depth)
	case reflect.Struct:
		fields := jsontype.StructOf(v.Type()).Fields
		for i := range fields {
			if err := r.follow(v.FieldByIndex(fields[i].Index), &fields[i].Path, depth+1); err != nil {
				return err
			}
		}
		return nil
	}
	if !r.mayRefer(v.Type().Elem()) {
		return nil
	}
	for element := range elements(v) {
		if err := r.follow(element, field, depth+1); err != nil {
			return err
		}
	}
	return nil
}

// elements yields those of an array, a slice or a map. Value.Seq2 would allocate for each.
func elements(v reflect.Value) iter.Seq[reflect.Value] {
	return func(yield func(reflect.Value) bool) {
		if v.Kind() != reflect.Map {
			for i := range v.Len() {
				if !yield(v.Index(i)) {
					return
				}
			}
			return
		}
		element := reflect.New(v.Type().Elem()).Elem()
		for entry := v.MapRange(); entry.Next(); {
			element.SetIterValue(entry)
			if !yield(element) {
				return
			}
		}
	}
}

func (r *references) followPointer(v reflect.Value, field *string, depth int) error {
	if v.IsNil() {
		return nil
	}
	switch v.Elem().Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map:
		if v.Elem().IsNil() && depth > 0 {
			return fmt.Errorf("%s points to nil, and would come back as nil itself; let it point to "+
				"an empty value", *field)
		}
	}
	return r.follow(v.Elem(), field, depth+1)
}

// record records the target of a value, if it has one.
func (r *references) record(v reflect.Value, field *string) error {
	var size uintptr
	switch v.Kind() {
	case reflect.Pointer:
		size = v.Type().Elem().Size()
	case reflect.Slice:
		size = v.Type().Elem().Size() * uintptr(v.Len())
	case reflect.Map:
		size = 1
	}
	if size == 0 || v.IsNil() {
		return nil
	}
	if len(r.targets) == cap(r.targets) {
		// A check at each growth ends the walk through a cycle, and costs little in total.
		if err := r.checkOverlaps(); err != nil {
			return err
		}
		r.targets = slices.Grow(r.targets, 3*len(r.targets))
	}
	r.targets = append(r.targets, target{v.Pointer(), v.Pointer() + size, field})
	return nil
}
