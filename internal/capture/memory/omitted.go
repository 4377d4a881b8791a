package memory

import "reflect"

// Omissions are the fields that have changed, and that a standard encoder leaves out.
type Omissions struct {
	Paths  map[string]bool // such as shop.lastID, or shop.Orders[].price
	Visits int             // the number of elements that the search has looked at
}

// FindOmissions searches the parts that an encoder writes, and all within them.
func FindOmissions(parts []*Part, isEncoded map[string]bool, initial Contents) Omissions {
	o := Omissions{Paths: map[string]bool{}}
	now := ContentsOf(parts)
	for _, p := range parts {
		isInside, isOmitted := PlaceOf(p, isEncoded)
		switch hasChanged := now[p.Path] != initial[p.Path]; {
		case !isInside:
		case isOmitted && hasChanged:
			o.Paths[p.Path] = true
		case !isOmitted && hasElements(p.Value.Type()):
			o.search(p.Path, p.Value, nil)
		}
	}
	return o
}

// PlaceOf reports whether a part is in one that an encoder writes, and is left out all the same.
func PlaceOf(p *Part, isEncoded map[string]bool) (isInside, isOmitted bool) {
	for ; p != nil; p = p.Parent {
		if isEncoded[p.Path] {
			return true, isOmitted
		}
		isOmitted = isOmitted || p.isOmitted
	}
	return false, false
}

// search follows what an encoder follows. Outer has the structs that enclose the value, so that a
// recursive type is searched only at its first level.
func (o *Omissions) search(path string, v reflect.Value, outer *enclosing) {
	o.Visits++
	if v = follow(v); !v.IsValid() || !HasOmitted(v.Type()) || outer.has(v.Type()) {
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
		case isData(f.Type) && summarize(value) != Summary{}:
			o.Paths[path+"."+f.Name] = true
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
