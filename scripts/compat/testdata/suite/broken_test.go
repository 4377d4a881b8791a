package suite_test

var _ = removed
