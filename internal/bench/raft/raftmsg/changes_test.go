package raftmsg

import (
	"strings"
	"testing"
)

func TestEntriesThatChangeTheMembers(t *testing.T) {
	for entry, want := range map[string]struct {
		isChange bool
		purpose  Purpose // if it is none
	}{
		`{"term":1,"config":["n1"]}`:                        {isChange: true},
		`{"term":1,"op":{"type":"add_server","id":"n3"}}`:   {isChange: true},
		`{"term":1,"Type":5,"Data":"AA==","Extensions":""}`: {isChange: true},
		`{"term":1,"config":null}`:                          {purpose: ForNothing},
		`{"term":1,"op":{"type":"noop","by":"n1"}}`:         {purpose: ForNothing},
		`{"term":1,"op":{"key":1,"value":{"members":[1]}}}`: {purpose: ForClient},
		`{"term":1,"op":{"type":"read","members":[1]}}`:     {purpose: ForClient},
		`{"term":1,"op":"AAECAw=="}`:                        {purpose: ForUnknown},
		`{"term":1,"op":{"type":"join","id":3}}`:            {purpose: ForMembers},
		`{"term":1,"drop":"n2"}`:                            {purpose: ForMembers},
	} {
		m, _ := converse(strings.Replace(push, "null", "["+entry+"]", 1))
		_, purpose := new(Reader).OddestEntry(&m, []string{"n1", "n2"})
		if m.Entries[0].Config != want.isChange || !want.isChange && purpose != want.purpose {
			t.Errorf("%s: got %+v, purpose %d", entry, m.Entries[0], purpose)
		}
	}
}
