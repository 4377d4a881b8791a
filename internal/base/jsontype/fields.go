package jsontype

import (
	"encoding/json"
	"encoding/json/jsontext"
	"log"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"sync"
)

// Package json does not export which fields of a struct it writes. So this file has it encode a
// stand-in: a struct with the same names and tags, in which a mark replaces each value. That calls
// no method of the user.

// Struct describes the fields of a struct type.
type Struct struct {
	// Fields has the fields of the structs that it contains in place of those structs, unless they
	// have their own encoding. It leaves out those that can hold nothing.
	Fields []Field
	// Members has the names in its JSON object.
	Members map[string]jsontext.Value

	standIn reflect.Type
}

// Field is a field of a Struct. Its Index leads to it from the outermost struct.
type Field struct {
	reflect.StructField
	Path string // such as "Totals.Sold"

	IsStored        bool // package json writes and reads it
	MayBeOmitted    bool // by omitempty or omitzero
	IsBehindPointer bool // it belongs to an embedded pointer

	mark []int // the index of its mark in the stand-in; nil if package json ignores the field
}

// IsIgnored reports whether a field has the tag json:"-".
func IsIgnored(f reflect.StructField) bool { return f.Tag.Get("json") == "-" }

// IsTool reports whether a type holds no state: it is a mutex, a logger of the standard library, a
// channel or a function.
func IsTool(t reflect.Type) bool {
	switch Pointee(t) {
	case reflect.TypeFor[slog.Logger](), reflect.TypeFor[log.Logger]():
		return true
	}
	return IsMutex(t) || t.Kind() == reflect.Chan || t.Kind() == reflect.Func
}

// IsMutex reports whether a type is a mutex of package sync, or a pointer to one.
func IsMutex(t reflect.Type) bool {
	t = Pointee(t)
	return t == reflect.TypeFor[sync.Mutex]() || t == reflect.TypeFor[sync.RWMutex]()
}

// holdsNothing reports whether a field is blank, or unexported and without a size.
func holdsNothing(f reflect.StructField) bool {
	return f.Name == "_" || !f.IsExported() && f.Type.Size() == 0
}

// Pointee returns the type to which a pointer refers, and any other type itself.
func Pointee(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}

func hasOption(f reflect.StructField, option string) bool {
	return slices.Contains(strings.Split(f.Tag.Get("json"), ",")[1:], option)
}

var structsByType sync.Map // from reflect.Type to *Struct

// StructOf describes a struct type as if it had no encoding of its own.
func StructOf(t reflect.Type) *Struct {
	return cached(&structsByType, t, func() *Struct { return describe(t) })
}

func describe(t reflect.Type) *Struct {
	s := &Struct{}
	s.standIn = s.addFields(t, Field{}, nil)
	sample := reflect.New(s.standIn)
	empty, _ := json.Marshal(sample.Interface()) // after an error, no field counts as stored
	for _, f := range s.Fields {
		if f.mark != nil {
			sample.Elem().FieldByIndex(f.mark).SetBool(true)
		}
	}
	full, _ := json.Marshal(sample.Interface())
	_ = json.Unmarshal(full, &s.Members)
	inEmpty, inFull := s.FieldsIn(empty), s.FieldsIn(full)
	for i := range s.Fields {
		s.Fields[i].IsStored = inFull[i]
		s.Fields[i].MayBeOmitted = !inEmpty[i]
	}
	return s
}

// FieldsIn reports for each of the Fields whether a JSON object has a value for it.
func (s *Struct) FieldsIn(text []byte) []bool {
	marks := reflect.New(s.standIn)
	_ = json.Unmarshal(text, marks.Interface()) // a text that is no such object has no fields
	has := make([]bool, len(s.Fields))
	for i, f := range s.Fields {
		has[i] = f.mark != nil && marks.Elem().FieldByIndex(f.mark).Bool()
	}
	return has
}

// mark is set by any JSON value.
type mark bool

// UnmarshalJSON implements json.Unmarshaler.
func (m *mark) UnmarshalJSON([]byte) error {
	*m = true
	return nil
}

// addFields adds the fields of a struct that lies in parent and in the outer types, and returns
// its stand-in.
func (s *Struct) addFields(t reflect.Type, parent Field, outer []reflect.Type) reflect.Type {
	outer = append(outer, t)
	var standIns []reflect.StructField
	for own := range t.Fields() {
		if holdsNothing(own) {
			continue
		}
		f := parent.child(own)
		isOpened := isGroup(own) && !slices.Contains(outer, Pointee(own.Type))
		if IsIgnored(own) || !own.IsExported() && !isOpened {
			s.Fields = append(s.Fields, f)
			continue
		}
		f.mark = append(slices.Clone(parent.mark), len(standIns))
		standIn := reflect.StructField{Name: own.Name, Tag: own.Tag, Type: reflect.TypeFor[mark]()}
		if isOpened {
			standIn.Type = s.addFields(Pointee(own.Type), f, outer)
			standIn.Anonymous = own.Anonymous
		} else {
			s.Fields = append(s.Fields, f)
		}
		if !own.IsExported() {
			standIn.Name = "X_" + own.Name // JSON does not show the name of an embedded struct
		}
		standIns = append(standIns, standIn)
	}
	return reflect.StructOf(standIns)
}

// child returns a field of the struct that f holds.
func (f Field) child(own reflect.StructField) Field {
	child := Field{StructField: own, Path: strings.TrimPrefix(f.Path+"."+own.Name, ".")}
	child.Index = slices.Concat(f.Index, own.Index)
	child.IsBehindPointer = f.IsBehindPointer || f.Type != nil && f.Type.Kind() == reflect.Pointer
	return child
}

// isGroup reports whether a field is a struct whose fields count one by one.
func isGroup(f reflect.StructField) bool {
	switch {
	case IsTool(f.Type):
		return false
	case f.Anonymous:
		return Pointee(f.Type).Kind() == reflect.Struct
	case !f.IsExported(), f.Type.Kind() != reflect.Struct, f.Type.Size() == 0:
		return false
	}
	return !MethodsOf(f.Type).Any() && !hasOption(f, "omitzero")
}
