package figures

import (
	"strings"
	"testing"
)

func TestNotesOnDisksClaimOnlyWhatHappened(t *testing.T) {
	n0, both := []string{"n0"}, []string{"n0", "n1"}
	kept := map[string]string{"n0/a": "of a", "n0/b": "of b"}
	for _, c := range []struct {
		disks           Disks
		cuts            int
		note, unchecked string
	}{
		{Disks{Wiped: n0}, 0, "", ""}, // it has failed
		{Disks{Empty: n0}, 0, "", "a wipe of n0 found no data"},
		{Disks{Deleted: n0, Empty: both}, 0, "deleted the data of n0.", "a wipe of n1 found"},
		{Disks{}, 1, "", "found no file"},
		{Disks{HadFiles: true}, 1, "found no unsynced data", ""},
		{Disks{HadFiles: true, FoundUnsynced: true}, 1, "found unsynced data, which survived", ""},
		{Disks{GaveUp: true}, 1, "", ""},
		{Disks{HadFiles: true, GaveUp: true}, 2, "", ""},
		{Disks{HadFiles: true, Kept: kept}, 1, "", "n0/a unchanged, because of a"},
		{Disks{HadFiles: true, Kept: kept, MayHideLoss: "n0/b"}, 1, "", "n0/b unchanged"},
		{Disks{Outside: "/log"}, 1, "", "/log unchanged, because it is outside"},
		{Disks{Undelayed: true}, 0, "", "does not delay"},
	} {
		sum := Disks{}.plus(c.disks)
		for _, pair := range [][2]string{
			{strings.Join(sum.notes(c.cuts), " "), c.note},
			{strings.Join(Texts(sum.Unchecked(c.cuts)), " "), c.unchecked},
		} {
			got, want := pair[0], pair[1]
			if !strings.Contains(got, want) || (want == "") != (got == "") {
				t.Errorf("%+v: got %q, want %q", c.disks, got, want)
			}
		}
	}
}

func TestLossesNameDataBeforePreallocation(t *testing.T) {
	resized := Losses{Resized: []string{"n0/0.tmp"}}
	torn := Losses{Lost: map[string]int64{"n0/a": 1, "n0/b": 2}, Torn: []string{"n0/b"}}
	for want, cuts := range map[string][]Losses{
		"the new size of n0/0.tmp.":                            {resized},
		"4 bytes of n0/b and 2 bytes of n0/a. They tore n0/b.": {resized, torn, torn},
		"the rename to n0/a.":                                  {{Renames: []string{"n0/a"}}, resized},
	} {
		var d Disks
		for _, c := range cuts {
			d.AddCut("n0", c)
		}
		got := Disks{}.plus(d).notes(2)
		if len(got) != 1 || got[0] != "The power cuts lost what was not synced: "+want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
