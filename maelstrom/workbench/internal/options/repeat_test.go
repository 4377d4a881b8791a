package workbench

import (
	"math"
	"os"
	"reflect"
	"strings"
	"testing"
)

// The command includes every option that differs from its default.
func TestCommandLine(t *testing.T) {
	t.Parallel()
	if got := commandLine(DefaultOptions()); got != "maelraft test" {
		t.Errorf("without options it is %q", got)
	}
	kind := reflect.TypeFor[Options]()
	for i := range kind.NumField() {
		field := kind.Field(i)
		if !field.IsExported() {
			continue
		}
		o := DefaultOptions()
		v := reflect.ValueOf(&o).Elem().Field(i)
		want := " " + flagName(field)
		switch field.Type.Kind() {
		case reflect.Bool:
			v.SetBool(true)
		case reflect.Int:
			v.SetInt(77)
			want += " 77"
		case reflect.Uint64:
			v.SetUint(math.MaxUint64)
			want += " 18446744073709551615"
		case reflect.Float64:
			v.SetFloat(0.25)
			want += " 0.25"
		case reflect.String:
			v.SetString("it's 1")
			want += ` 'it'\''s 1'`
		default:
			v.Set(reflect.ValueOf([]string{"--x", "a b"}))
			want += "='--x,a b'"
			if field.Name == "NodeArgs" {
				want = " -- --x 'a b'"
			}
		}
		o.useScenarioDefaults(nil)
		if got := commandLine(o); got != "maelraft test"+want {
			t.Errorf("%s: %q, not %q", field.Name, got, want)
		}
	}
	self, _ := os.Executable()
	o := DefaultOptions()
	if o.Bin = self; commandLine(o) != "maelraft test" {
		t.Error("the command has --bin although it is the default")
	}
}

// With --nemesis kill, the header warns about data loss unless nodes have a data directory.
func TestKilledNodesLoseTheirData(t *testing.T) {
	t.Parallel()
	warned := func(change func(o *Options)) bool {
		o := DefaultOptions()
		o.Nemesis = "kill,partition"
		change(&o)
		return strings.Contains(strings.Join(conditions(o, 1), "\n"), "--data-flag")
	}
	if !warned(func(*Options) {}) {
		t.Error("no warning without a data directory")
	}
	if warned(func(o *Options) { o.DataFlag = "--data-dir" }) || warned(func(o *Options) { o.Nemesis = "partition" }) {
		t.Error("unexpected warning")
	}
}
