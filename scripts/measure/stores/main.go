// Command stores is a lin-kv node that keeps its data in another project's store, for the table of
// power cuts in results/tester.md. It handles one request at a time.
//
//	stores bbolt --data-dir DIR
//	stores pebble --data-dir DIR
//	stores sqlite JOURNAL_MODE --data-dir DIR
//	stores etcd PROGRAM --data-dir DIR
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
)

// store maps keys to values. Both are the JSON of integers.
type store interface {
	// get returns "" for a missing key.
	get(key string) (string, error)
	// put returns when the store promises that the value is durable.
	put(key, value string) error
}

type request struct {
	Src, Dest string
	Body      struct {
		Type                 string
		ID                   int64 `json:"msg_id"`
		Key, Value, From, To json.RawMessage
	}
}

type object = map[string]any

func main() {
	s, err := open(os.Args[1:])
	if err == nil {
		err = serve(s)
	}
	if !errors.Is(err, io.EOF) {
		log.Fatal(err)
	}
}

func open(args []string) (store, error) {
	switch {
	case len(args) == 3 && args[0] == "bbolt":
		return openBolt(args[2])
	case len(args) == 3 && args[0] == "pebble":
		return openPebble(args[2])
	case len(args) == 4 && args[0] == "sqlite":
		return openSQLite(args[1], args[3])
	case len(args) == 4 && args[0] == "etcd":
		return openEtcd(args[1], args[3])
	}
	return nil, fmt.Errorf("unknown arguments %q; see go doc", args)
}

// serve answers requests until an error, or until the end of the input.
func serve(s store) error {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var r request
		if err := in.Decode(&r); err != nil {
			return err
		}
		reply, err := execute(s, r)
		if err != nil {
			return err
		}
		reply["in_reply_to"] = r.Body.ID
		if err := out.Encode(object{"src": r.Dest, "dest": r.Src, "body": reply}); err != nil {
			return err
		}
	}
}

func execute(s store, r request) (object, error) {
	const notSupported, missingKey, mismatch = 10, 20, 22
	key, ok := string(r.Body.Key), object{"type": r.Body.Type + "_ok"}
	switch r.Body.Type {
	case "init":
		return ok, nil
	case "write":
		return ok, s.put(key, string(r.Body.Value))
	case "read", "cas":
	default:
		return object{"type": "error", "code": notSupported}, nil
	}
	value, err := s.get(key)
	switch {
	case err != nil:
		return nil, err
	case value == "":
		return object{"type": "error", "code": missingKey}, nil
	case r.Body.Type == "read":
		ok["value"] = json.RawMessage(value)
		return ok, nil
	case value != string(r.Body.From):
		return object{"type": "error", "code": mismatch}, nil
	}
	return ok, s.put(key, string(r.Body.To))
}
