package jsonl

import (
	"bytes"
	"encoding/json"
	"reflect"
	"testing"
	"unicode/utf8"
)

var unescaped = map[string]string{
	`{"\u003cb\u003E":"\u0026"}`: `{"<b>":"&"}`,
	`"\u2028\u00e9\ud83d\ude00"`: "\"\u2028é😀\"",
	`"\\u003c\\\u003c"`:          `"\\u003c\\<"`,
	`"\u0022\u005c\u001b\u009b"`: `"\u0022\u005c\u001b\u009b"`,
	`"\ud83d\u003c\ude00"`:       `"\ud83d<\ude00"`,
	`"\u+03c\u003`:               `"\u+03c\u003`,
	`"\u003c\`:                   `"<\`,
}

func TestUnescape(t *testing.T) {
	for text, want := range unescaped {
		if got := Unescape([]byte(text)); string(got) != want {
			t.Errorf("%s becomes %s, want %s", text, got, want)
		}
	}
}

func FuzzUnescape(f *testing.F) {
	for text := range unescaped {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		plain := Unescape(text)
		var want, got any
		if !utf8.Valid(text) || json.Unmarshal(text, &want) != nil {
			return
		}
		if err := json.Unmarshal(plain, &got); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s becomes another value, %s (%v)", text, plain, err)
		}
		if again := Unescape(plain); !bytes.Equal(again, plain) {
			t.Errorf("%s becomes %s, and then %s", text, plain, again)
		}
	})
}
