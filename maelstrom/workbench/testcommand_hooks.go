package workbench

import (
	"unsafe"

	"github.com/alecthomas/kong"

	"maelraft/maelstrom/workbench/internal/options"
)

// Some defaults of TestCommand depend on other flags, but kong calls Validate of the embedded
// Options on a copy that knows nothing of those. So hooks redirect that call while kong parses.
//
// The hooks cannot be methods of TestCommand. kong calls a hook that a program's command inherits
// from an unexported struct only if it finds no other, so ours would hide the program's. Hooks that
// TestCommand inherits would in turn be hidden by the program's. The hooks of a flag with a default
// are independent of both, so a hidden flag carries them.

// parserHooks is embedded in TestCommand, and used nowhere else. Go promotes the method at the
// least depth, and none if there are two. So the nesting puts the released names of two hooks below
// those that a program inherits through up to five structs.
type (
	parserHooks   struct{ hooksAtDepth3 }
	hooksAtDepth3 struct{ hooksAtDepth4 }
	hooksAtDepth4 struct{ hooksAtDepth5 }
	hooksAtDepth5 struct{ hooksAtDepth6 }
	hooksAtDepth6 struct {
		KongHooks hookFlag `hidden:"" default:"none" env:"-" json:"-"` // exported for kong
	}
)

// BeforeApply makes Validate check the options with their defaults, for a program that runs the
// steps of kong's parser itself.
func (h *hooksAtDepth6) BeforeApply(parser *kong.Context) error {
	return h.KongHooks.BeforeApply(parser)
}

// AfterApply undoes BeforeApply.
func (h *hooksAtDepth6) AfterApply() error { return h.KongHooks.AfterApply() }

// hookFlag is the type of a flag that exists only for its hooks.
type hookFlag string

// command returns the command that contains the flag.
func (f *hookFlag) command() *TestCommand {
	offset := unsafe.Offsetof(TestCommand{}.parserHooks) // which has no other field
	return (*TestCommand)(unsafe.Add(unsafe.Pointer(f), -int(offset)))
}

// BeforeApply makes Validate check the options with their defaults, and keep the plan that it
// reads. kong calls it.
func (f *hookFlag) BeforeApply(parser *kong.Context) error {
	t := f.command()
	flags := (*options.Flags)(&t.Options)
	flags.Redirect(func(typed options.Flags) error {
		j := t.job(parser)
		j.Request = j.ReadPlan()
		flags.KeepParsedPlan(j.Request)
		j.Flags = Options(typed).request().Flags
		return j.Validate()
	})
	return nil
}

// AfterApply undoes BeforeApply. kong calls it.
func (f *hookFlag) AfterApply() error {
	(*options.Flags)(&f.command().Options).Redirect(nil)
	return nil
}
