package raftmsg

import (
	"slices"
	"strings"
	"unicode"

	"github.com/tidwall/gjson"
)

// maxDrafted limits the types, and the fields, in a draft.
const maxDrafted = 20

// Draft collects the unknown names in unreadable messages. Its zero value is ready.
type Draft struct {
	types, fields []string
}

// Add adds the names of a message that a Reader with the given names could not read.
func (d *Draft) Add(u *Unreadable, given Names) {
	isOnlyForClient := u.Purpose == ForClient && !u.IsFlat
	if isOnlyForClient || u.IsEncoded {
		return
	}
	if !u.Partial {
		addName(&d.types, u.unknownType)
	}
	d.addFields(gjson.Parse(u.Body), &given, 0)
}

// addFields adds the members of an object, of the objects in it, and of its first entry.
func (d *Draft) addFields(object gjson.Result, given *Names, depth int) {
	for name, value := range object.ForEach {
		_, isGiven := given.fields[name.Str]
		f := fieldOf(name.Str)
		isBuiltIn := f != fieldUnknown && (f != fieldTag || value.Type == gjson.String)
		isKnown := isGiven || isBuiltIn
		if inner, ok := embedded(value); ok {
			value = inner
		}
		switch {
		case value.IsObject():
			if depth < maxDepth && !value.Get("key").Exists() {
				d.addFields(value, given, depth+1)
			}
		case !isKnown && value.Type != gjson.String && !isNumeric(name.Str): // a key of the data
			addName(&d.fields, name.Str)
		}
		if value.IsArray() && depth < maxDepth && value.Get("0").IsObject() {
			d.addFields(value.Get("0"), given, maxDepth) // but not those of its command
		}
	}
}

// addName adds a name, unless it would not survive a shell's quotes and ParseNames.
func addName(list *[]string, name string) {
	isUnsafe := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("_-.:/@$#", r)
	}
	if name == "" || len(name) > maxName || strings.ContainsFunc(name, isUnsafe) {
		return
	}
	if len(*list) < maxDrafted && !slices.Contains(*list, name) {
		*list = append(*list, strings.Clone(name))
	}
}

// Text returns the given names, followed by the unknown types and fields with a ? for each meaning.
// It returns "" if no name is unknown.
func (d *Draft) Text(given Names) string {
	var pairs []string
	for _, name := range slices.Concat(slices.Sorted(slices.Values(d.types)), d.fields) {
		pairs = append(pairs, name+"="+meaningOpen)
	}
	if len(pairs) > 0 && given.text != "" {
		pairs = slices.Insert(pairs, 0, given.text)
	}
	return strings.Join(pairs, ",")
}
