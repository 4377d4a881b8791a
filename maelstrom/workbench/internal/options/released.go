package options

import "time"

// carried is what the released type workbench.Options must carry from one call to the next. Only
// the functions of this file use it.
type carried struct {
	plan planFile // so that a program can repeat a test whose plan was in a pipe
	// validate is set while kong parses. The copies of the flags share it, so that the end of
	// parsing reaches them all.
	validate *func(Flags) error
}

// NewRequest returns the request that a value of workbench.Options stands for.
func NewRequest(f Flags) Request {
	plan := f.carried.plan
	f.carried = carried{}
	return Request{Flags: f, plan: plan}
}

// KeepPipedPlan makes the flags carry the plan that a request has read, if it cannot be read again.
// A file is read when its test starts, because a program may rewrite it until then.
func (f *Flags) KeepPipedPlan(from Request) {
	f.carried.plan = planFile{}
	if from.plan.isStream {
		f.carried.plan = from.plan
	}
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
