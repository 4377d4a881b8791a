package datadir

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
)

// Each file beside the log is a JSON object on one line. Its first member has the CRC-32C of all
// bytes after that member's value:
//
//	{"checksum":"1c2b3a49","id":"m6gkao5z",...}
//
// Earlier releases wrote these files without that member. Such a file is accepted only if it has no
// unknown member, so a file with a damaged name "checksum" does not pass for one.

const (
	checksumPrefix = `{"checksum":"`
	// headLength is that of the prefix, the checksum and its closing quote.
	headLength = len(checksumPrefix) + 8 + 1
)

// ErrNoChecksum is the damage of a file that lacks a checksum, and is not of an earlier release.
var ErrNoChecksum = errors.New("it lacks its checksum")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// head returns the start of a file that continues with rest.
func head(rest []byte) []byte {
	return fmt.Appendf(nil, `%s%08x"`, checksumPrefix, crc32.Checksum(rest, castagnoli))
}

// Encode returns the contents of a file for a value, which must marshal to an object with members.
func Encode(value any) []byte {
	text, err := json.Marshal(value)
	if err != nil || !bytes.HasPrefix(text, []byte(`{"`)) {
		panic(fmt.Sprintf("datadir: cannot encode %T: %v", value, err))
	}
	rest := fmt.Appendf(nil, ",%s\n", text[1:])
	return append(head(rest), rest...)
}

// Decode is the inverse of Encode. It also reads the files of earlier releases.
func Decode(text []byte, value any) (State, error) {
	if !bytes.HasPrefix(text, []byte(checksumPrefix)) {
		return Unchecked, decodeUnchecked(text, value)
	}
	if len(text) < headLength || !bytes.HasPrefix(text, head(text[headLength:])) {
		return Checked, errors.New("its checksum does not match")
	}
	return Checked, json.Unmarshal(text, value)
}

func decodeUnchecked(text []byte, value any) error {
	if !json.Valid(text) {
		return errors.New("it is not valid JSON")
	}
	if !bytes.HasPrefix(text, []byte(`{"`)) {
		return errors.New("it is not in the form that a node writes, and may have been edited")
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	return decoder.Decode(value)
}
