package kv

import (
	"slices"
	"strings"
)

// maxChildren is the number of children at which a node is split.
const maxChildren = 64

// table is a sorted map: a copy-on-write B+ tree. A capture takes constant time, and can be read
// while the table changes, because a node that a capture may share is copied before it is modified.
// Nodes are removed when they are empty, and never merged.
//
// The keys and values that a table returns are borrowed from its leaves (leaf.go).
type table struct {
	root *node
	len  int
	age  uint64 // the number of captures so far
}

// node is a leaf if it has no children. It is shared with no capture if its age is the table's.
type node struct {
	leaf
	children []*node
	firsts   []string // the first key of each child
	age      uint64
}

func newTable() *table { return &table{root: &node{}} }

// capture returns an immutable copy of the table.
func (t *table) capture() *table {
	captured := *t
	t.age++
	return &captured
}

// get returns the value of a key, or the zero Value.
func (t *table) get(key string) Value {
	n := t.root
	for len(n.children) > 0 {
		n = n.children[n.childFor(key)]
	}
	if i, found := n.find(key); found {
		return n.value(i)
	}
	return Value{}
}

// all yields the pairs in the order of their keys.
func (t *table) all(yield func(string, Value) bool) { t.root.walk(yield) }

// set changes the value of a key. The zero Value deletes the key.
func (t *table) set(key string, v Value) {
	t.root = t.setBelow(t.root, key, v)
	if right := t.root.split(); right != nil {
		t.root = newParent([]*node{t.root, right}, t.age)
	}
	for len(t.root.children) == 1 {
		t.root = t.root.children[0]
	}
}

// setBelow is set for a subtree. It returns n or its copy, which the caller may have to split.
func (t *table) setBelow(n *node, key string, v Value) *node {
	if n.age != t.age {
		n = &node{n.part(0, len(n.slots)), slices.Clone(n.children), slices.Clone(n.firsts), t.age}
	}
	if len(n.children) == 0 {
		t.len += n.setInLeaf(key, v)
		return n
	}
	i := n.childFor(key)
	child := t.setBelow(n.children[i], key, v)
	if len(child.slots) == 0 && len(child.children) == 0 {
		n.children, n.firsts = splice(n.children, i, i+1, 0), splice(n.firsts, i, i+1, 0)
		return n
	}
	if right := child.split(); right != nil {
		n.children, n.firsts = slices.Insert(n.children, i+1, right), slices.Insert(n.firsts, i+1, "")
		n.setChild(i+1, right)
	}
	n.setChild(i, child)
	return n
}

// setInLeaf is set for a leaf. It returns the change in the number of keys.
func (n *node) setInLeaf(key string, v Value) int {
	before := len(n.slots)
	i, found := n.find(key)
	j := i
	if found {
		j++
	}
	if v.IsZero() {
		n.resize(i, j, 0, 0)
	} else {
		n.put(i, j, key, v)
	}
	return len(n.slots) - before
}

// childFor returns the position of the child that holds a key, or would hold it.
func (n *node) childFor(key string) int {
	i, found := slices.BinarySearch(n.firsts, key)
	if found {
		return i
	}
	return max(i-1, 0)
}

func (n *node) setChild(i int, child *node) {
	n.children[i] = child
	if len(child.children) > 0 {
		n.firsts[i] = child.firsts[0]
	} else if n.firsts[i] != child.key(0) {
		n.firsts[i] = strings.Clone(child.key(0))
	}
}

// split moves the second half of a node that is too large into a new one, which it returns.
func (n *node) split() (right *node) {
	if len(n.children) > maxChildren {
		half := len(n.children) / 2
		right = newParent(n.children[half:], n.age)
		*n = *newParent(n.children[:half], n.age)
	} else if len(n.data) > leafBytes && len(n.slots) > 1 {
		half := len(n.slots) / 2
		right = &node{leaf: n.part(half, len(n.slots)), age: n.age}
		n.leaf = n.part(0, half)
	}
	return right
}

func newParent(children []*node, age uint64) *node {
	n := &node{children: slices.Clone(children), firsts: make([]string, len(children)), age: age}
	for i, child := range children {
		n.setChild(i, child)
	}
	return n
}

func (n *node) walk(yield func(string, Value) bool) bool {
	for i := range n.slots {
		if !yield(n.key(i), n.value(i)) {
			return false
		}
	}
	for _, child := range n.children {
		if !child.walk(yield) {
			return false
		}
	}
	return true
}

// loader builds a table from pairs in ascending order, without searching or moving any.
type loader struct {
	nodes []*node
	next  leaf
	len   int
}

func (l *loader) add(key string, v Value) {
	if len(l.next.data) >= leafBytes*3/4 { // leaves room for new keys
		l.flush()
	}
	l.next.push(key, v)
	l.len++
}

func (l *loader) flush() {
	l.nodes = append(l.nodes, &node{leaf: l.next.part(0, len(l.next.slots))})
	l.next = leaf{data: l.next.data[:0], slots: l.next.slots[:0]}
}

func (l *loader) table() *table {
	l.flush()
	level := l.nodes
	for len(level) > 1 {
		var parents []*node
		for children := range slices.Chunk(level, maxChildren) {
			parents = append(parents, newParent(children, 0))
		}
		level = parents
	}
	return &table{root: level[0], len: l.len}
}
