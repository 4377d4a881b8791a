package isolation

import (
	"encoding/json"
	"testing"
)

func TestMicroOpDoesNotReadNullAsZero(t *testing.T) {
	t.Parallel()
	for text, isProper := range map[string]bool{
		`["r",0,null]`: true, `["r",0,[0]]`: true, `["r",null,1]`: false, `["r",0, [1,null]]`: false,
	} {
		if err := json.Unmarshal([]byte(text), &MicroOp{}); (err == nil) != isProper {
			t.Errorf("%s: %v", text, err)
		}
	}
}
