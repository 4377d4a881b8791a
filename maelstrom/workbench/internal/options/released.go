package options

import (
	"os"
	"time"
)

// carried is what the released type workbench.Options must carry from one call to the next. Only
// the functions of this file use it.
type carried struct {
	plan planFile // so that a program can repeat a test whose plan was in a pipe
	// prefersFile means that plan only stands in for a file that no longer exists.
	prefersFile bool
	// validate is set while kong parses. The copies of the flags share it, so that the end of
	// parsing reaches them all.
	validate *func(Flags) error
}

// NewRequest returns the request that a value of workbench.Options stands for.
func NewRequest(f Flags) Request {
	plan := f.carried.plan
	if f.carried.prefersFile && exists(plan.Path) {
		plan = planFile{}
	}
	f.carried = carried{}
	return Request{Flags: f, plan: plan}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// KeepParsedPlan makes the flags carry the plan that a request has read while kong was parsing. A
// program may rewrite a file until its test starts, so that plan counts only if it came from a pipe,
// or if the file is gone.
func (f *Flags) KeepParsedPlan(from Request) {
	f.carried.plan = from.plan
	f.carried.prefersFile = from.plan.Path != "" && !from.plan.isStream
}

// returned returns the flags for the result of a test.
func (o Request) returned(electionTimeout time.Duration) any {
	o.ElectionTimeout = int(electionTimeout.Milliseconds())
	o.carried.plan = o.plan
	return o.Flags
}

// Redirect makes [ValidateOptions] call another function, for these flags and their copies. nil
// ends that. The hooks of workbench.TestCommand use it while kong parses.
func (f *Flags) Redirect(validate func(Flags) error) {
	if f.carried.validate != nil {
		*f.carried.validate, f.carried.validate = nil, nil
	}
	if validate != nil {
		f.carried.validate = &validate
	}
}

// ValidateOptions is [Request.Validate] for workbench.Options, unless it is redirected.
func ValidateOptions(f Flags) error {
	if validate := f.carried.validate; validate != nil && *validate != nil {
		return (*validate)(f)
	}
	return NewRequest(f).Validate()
}
