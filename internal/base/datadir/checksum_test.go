package datadir

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"
)

type sample struct {
	ID    string `json:"id"`
	Place int    `json:"place,omitempty"`
}

// Stored files depend on this form.
const sampleFile = `{"checksum":"3e6ebfae","id":"abc","place":2}` + "\n"

func TestEncodingIsStable(t *testing.T) {
	want := sample{"abc", 2}
	if got := Encode(want); string(got) != sampleFile {
		t.Errorf("got %s", got)
	}
	for text, wantState := range map[string]State{
		sampleFile: Checked, `{"id":"abc","place":2}`: Unchecked,
	} {
		var got sample
		state, err := Decode([]byte(text), &got)
		if state != wantState || got != want || err != nil {
			t.Errorf("%s: got %v, %v, %v", text, got, state, err)
		}
	}
}

// No change of one byte, and no cut, gives a valid file of this release or of an earlier one.
func TestEveryDamageIsDetected(t *testing.T) {
	file := []byte(sampleFile)
	for i := range file {
		damaged := [][]byte{file[:i], file[i+1:], slices.Delete(slices.Clone(file), i, i+1)}
		for difference := 1; difference < 256; difference++ {
			changed := slices.Clone(file)
			changed[i] ^= byte(difference)
			damaged = append(damaged, changed)
		}
		for _, text := range damaged {
			if _, err := Decode(text, &sample{}); err == nil {
				t.Errorf("%q is accepted", text)
			}
		}
	}
}

func TestReformattedFile(t *testing.T) {
	text, _ := json.MarshalIndent(json.RawMessage(sampleFile), "", "  ")
	if _, err := Decode(text, &sample{}); err == nil || !strings.Contains(err.Error(), "edited") {
		t.Errorf("got %v", err)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte(sampleFile))
	f.Add([]byte(`{"id":"abc"}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		var first, second sample
		state, err := Decode(text, &first)
		if err != nil {
			return
		}
		if (state == Checked) != bytes.HasPrefix(text, []byte(checksumPrefix)) {
			t.Errorf("%q has the state %v", text, state)
		}
		if _, err := Decode(Encode(first), &second); err != nil || first != second {
			t.Errorf("%v has become %v, %v", first, second, err)
		}
	})
}
