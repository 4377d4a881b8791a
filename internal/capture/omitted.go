package capture

import "reflect"

// omissions are the fields that have a value, and that a standard encoder leaves out.
type omissions struct {
	paths  map[string]bool // such as shop.lastID, or shop.Orders[].price
	visits int             // the number of elements that the search has looked at
}

// findOmissions searches the parts that an encoder writes, and all within them.
func findOmissions(parts []*component, isEncoded map[string]bool, initial contents) omissions {
	o := omissions{paths: map[string]bool{}}
	changed := contentsOf(parts).changedFrom(initial)
	for _, p := range parts {
		isInside, isOmitted := placeOf(p, isEncoded)
		switch _, hasChanged := changed[p.path]; {
		case !isInside:
		case isOmitted && hasChanged:
			o.paths[p.path] = true
		case !isOmitted && hasElements(p.value.Type()):
			o.search(p.path, p.value, nil)
		}
	}
	return o
}

// placeOf reports whether a part is in one that an encoder writes, and is left out all the same.
func placeOf(p *component, isEncoded map[string]bool) (isInside, isOmitted bool) {
	for ; p != nil; p = p.parent {
		if isEncoded[p.path] {
			return true, isOmitted
		}
		isOmitted = isOmitted || p.isOmitted
	}
	return false, false
}

// search follows what an encoder follows. Outer has the structs that enclose the value, so that a
// recursive type is searched only at its first level.
func (o *omissions) search(path string, v reflect.Value, outer *enclosing) {
	o.visits++
	if v = follow(v); !v.IsValid() || !hasOmitted(v.Type()) || outer.has(v.Type()) {
		return
	}
	outer = &enclosing{v.Type(), outer}
	if hasElements(v.Type()) {
		for _, element := range v.Seq2() {
			o.search(path+"[]", element, outer)
		}
		return
	}
	for f, value := range fieldsOf(v) {
		switch {
		case isExempt(f):
		case !isOmitted(f):
			o.search(path+"."+f.Name, value, outer)
		case isData(f.Type) && summarize(value) != summary{}:
			o.paths[path+"."+f.Name] = true
		}
	}
}

// enclosing is a list of types.
type enclosing struct {
	first reflect.Type
	rest  *enclosing
}

func (e *enclosing) has(t reflect.Type) bool {
	return e != nil && (e.first == t || e.rest.has(t))
}
