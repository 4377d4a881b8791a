package history

import (
	"encoding/json"
	"testing"
)

func TestAnUncaughtExceptionKeepsItsCause(t *testing.T) {
	const reply = "throw+: {:type :rpc-error, :code "
	const rejected = "Malformed RPC response. instead received\n\n"
	for message, want := range map[string]cause{
		"Client read timeout":               {Timeout, "", true},
		reply + `20, :body {:text "gone"}}`: {NotFound, "gone", true},
		reply + "0}":                        {ZeroError, "", true},
		reply + "1000}":                     {1000, "", true},
		"Malformed RPC response.":           {Malformed, "Maelstrom rejected the reply", true},
		rejected + "{:a 1,\n :b 2}\n\nbecause:\n\n{:b extra}\n\n": {
			Malformed, "Maelstrom rejected the reply {:a 1, :b 2} because of {:b extra}", true,
		},
		"Connection\nrefused": {UnknownError, "Connection refused", false},
	} {
		var got cause
		if err := json.Unmarshal(marshal(uncaught+message), &got); err != nil || got != want {
			t.Errorf("%q: got %+v and error %v, want %+v", message, got, err, want)
		}
	}
}
