package httpapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
)

// DecodeBody decodes the one JSON value of an operator's or a peer's request, from a decoder that
// reads an http.MaxBytesReader. Its error is for the client.
func DecodeBody(decoder *json.Decoder, into any) error {
	err := decoder.Decode(into)
	if err == io.EOF {
		return errors.New("the body is empty, and must be a JSON object")
	}
	if err == nil {
		if _, err = decoder.Token(); err == io.EOF {
			return nil
		}
	}
	if tooLong := new(http.MaxBytesError); errors.As(err, &tooLong) {
		return fmt.Errorf("the body is longer than %d bytes", tooLong.Limit)
	}
	if err == nil { // a success would claim that the rest has been executed too
		return errors.New("the body has more than one JSON value")
	}
	return err
}
