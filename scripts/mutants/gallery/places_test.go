package main

import "testing"

// Every bug applies to the current code. `make gallery` checks that its tests catch it.
func TestBugsApply(t *testing.T) {
	forEachBug(t, func(bug, *tree) {})
}

// forEachBug calls visit with each bug and a tree that has it. A bug that does not apply fails t.
func forEachBug(t *testing.T, visit func(bug, *tree)) {
	root, err := moduleRoot(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	bugs, err := load(".")
	if err != nil {
		t.Fatal(err)
	}
	tree, err := newTree(root)
	if err != nil {
		t.Fatal(err)
	}
	defer tree.remove()
	for _, b := range bugs {
		if err := tree.mutate(b); err != nil {
			t.Errorf("%s does not apply: %v", b.name, err)
		} else {
			visit(b, tree)
		}
		if err := tree.revert(); err != nil {
			t.Fatal(err)
		}
	}
}
