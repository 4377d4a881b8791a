package summary

import (
	"strings"
	"testing"

	"maelraft/internal/bench/figures"
)

func TestNotesOnDisksClaimOnlyWhatHappened(t *testing.T) {
	n0, both := []string{"n0"}, []string{"n0", "n1"}
	kept := map[string]string{"n0/a": "of a", "n0/b": "of b"}
	for _, c := range []struct {
		disks           figures.Disks
		cuts            int
		note, unchecked string
	}{
		{figures.Disks{Wiped: n0}, 0, "", ""}, // it has failed
		{figures.Disks{Empty: n0}, 0, "", "a wipe of n0 found no data"},
		{
			figures.Disks{
				Deleted: n0, Empty: both,
			}, 0, "deleted the data of n0.", "a wipe of n1 found",
		},
		{figures.Disks{}, 1, "", "found no file"},
		{figures.Disks{HadFiles: true}, 1, "found no unsynced data", ""},
		{
			figures.Disks{HadFiles: true, FoundUnsynced: true},
			1,
			"found unsynced data, which survived", "",
		},
		{figures.Disks{GaveUp: true}, 1, "", ""},
		{figures.Disks{HadFiles: true, GaveUp: true}, 2, "", ""},
		{figures.Disks{HadFiles: true, Kept: kept}, 1, "", "n0/a unchanged, because of a"},
		{figures.Disks{HadFiles: true, Kept: kept, MayHideLoss: "n0/b"}, 1, "", "n0/b unchanged"},
		{figures.Disks{Outside: "/log"}, 1, "", "/log unchanged, because it is outside"},
		{figures.Disks{Undelayed: true}, 0, "", "does not delay"},
	} {
		sum := figures.Disks{}.Plus(c.disks)
		for _, pair := range [][2]string{
			{strings.Join(diskNotes(sum, c.cuts), " "), c.note},
			{strings.Join(Texts(uncheckedDisks(sum, c.cuts)), " "), c.unchecked},
		} {
			got, want := pair[0], pair[1]
			if !strings.Contains(got, want) || (want == "") != (got == "") {
				t.Errorf("%+v: got %q, want %q", c.disks, got, want)
			}
		}
	}
}

func TestLossesNameDataBeforePreallocation(t *testing.T) {
	resized := figures.Losses{Resized: []string{"n0/0.tmp"}}
	torn := figures.Losses{Lost: map[string]int64{"n0/a": 1, "n0/b": 2}, Torn: []string{"n0/b"}}
	for want, cuts := range map[string][]figures.Losses{
		"the new size of n0/0.tmp.":                            {resized},
		"4 bytes of n0/b and 2 bytes of n0/a. They tore n0/b.": {resized, torn, torn},
		"the rename to n0/a.": {
			{Renames: []string{"n0/a"}}, resized,
		},
	} {
		var d figures.Disks
		for _, c := range cuts {
			d.AddCut("n0", c)
		}
		got := diskNotes(figures.Disks{}.Plus(d), 2)
		if len(got) != 1 || got[0] != "The power cuts lost what was not synced: "+want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
