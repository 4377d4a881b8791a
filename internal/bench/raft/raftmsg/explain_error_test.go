package raftmsg

import "testing"

func TestAnErrorIsNotSaidToLackAField(t *testing.T) {
	const body = `{"type":"error","code":10,"text":"unknown type requestvote"}`
	u := Unreadable{From: "n1", To: "n0", Body: body, Missing: []string{"term"}}
	if got, want := u.String(), "n1 answered a message of n0 with an error: "+body; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
