package node

import (
	"encoding/json"
	"reflect"
	"testing"

	"maelraft/maelstrom/service"
	"maelraft/raft/driver"
	"maelraft/raft/session"
)

func TestDefaultCodecAltersNoCommand(t *testing.T) {
	type op struct {
		Text string
		Any  any
		Raw  json.RawMessage `json:",omitempty"`
	}
	var s service.Service[op, int]
	codec := serviceOf(s, Shortcuts{}).codec
	for _, altered := range []op{{Text: "\xff"}, {Any: int64(1<<53 + 1)}, {Any: []any{"\xc3"}}} {
		if text, err := codec.Encode(command{Client: "c", Op: altered}); err == nil {
			t.Errorf("%+v is encoded as %s", altered, text)
		}
	}
	for _, exact := range []op{
		{Text: "<\ufffd\x00"}, {Raw: []byte(`"<&\ud800\ufffd"`)}, {Any: 1.5},
	} {
		sent := command{Client: "c", ID: 2, Seen: 3, Op: exact}
		text, err := codec.Encode(sent)
		if got, _ := codec.Decode(text); err != nil || !reflect.DeepEqual(got, sent) {
			t.Errorf("%+v is decoded as %+v: %v", sent, got, err)
		}
	}
	s.Codec.Decode = driver.JSON[session.Command[op]]().Decode
	ownDecode := serviceOf(s, Shortcuts{}).codec
	binary := command{Client: "c", Op: op{Text: "\xff"}}
	if text, err := ownDecode.Encode(binary); err == nil {
		t.Errorf("with the service's own Decode, a string is altered: %s", text)
	}
	if got, err := codec.Decode([]byte(`{"client":"c","do":{"Newer":1}}`)); err == nil {
		t.Errorf("a field of a newer version is dropped: %+v", got)
	}
}

func TestDefaultDecodeAltersNoRequest(t *testing.T) {
	type op struct {
		Text string
		Int  int64
		Any  any
		Raw  json.RawMessage
	}
	for body, isExact := range map[string]bool{
		`{"any":9007199254740993}`:                        false,
		`{"any":{"a":[9007199254740993]}}`:                false,
		`{"text":"\ud800"}`:                               false,
		`{"any":9007199254740992,"int":9007199254740993}`: true,
		`{"any":0.12345678901234567}`:                     true,
		`{"text":"\ud83d\ude00\uFFFD","raw":"\ud800"}`:    true,
		`{"msg_id":9007199254740993,"ignored":"\ud800"}`:  true,
	} {
		got, err := typeOf[op]().decodeBody(service.Request{Body: []byte(body)})
		if (err == nil) != isExact {
			t.Errorf("%s: got %+v, %v", body, got, err)
		}
	}
}

func TestDefaultDecodeKeepsTheRoutedType(t *testing.T) {
	for body, isValid := range map[string]bool{
		`{"type":"put","TYPE":"get"}`:      false,
		`{"type":"put","\u0054ype":"get"}`: false,
		`{"type":"put","type":"get"}`:      false,
		`{"type":"put","Type":"put"}`:      true,
	} {
		r := service.Request{Type: "put", Body: []byte(body)}
		if got, err := typeOf[struct{ Type string }]().decodeBody(r); (err == nil) != isValid {
			t.Errorf("%s: got %+v, %v", body, got, err)
		}
	}
	type separate struct {
		Op   string `json:"type"`
		Kind string `json:"Type"`
	}
	r := service.Request{Type: "put", Body: []byte(`{"type":"put","Type":"file"}`)}
	if got, err := typeOf[separate]().decodeBody(r); err != nil || got != (separate{"put", "file"}) {
		t.Errorf("got %+v, %v", got, err)
	}
}
