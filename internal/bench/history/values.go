package history

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/tidwall/gjson"

	"maelraft/internal/base/jsonl"
)

// This file decodes the value of an event into its operation, or refuses it.

// setValue records the argument of an invocation, or the result of a completion.
func (r *Reader) setValue(o *Op, e lineEvent) error {
	entry := o.Entry()
	s, hasSignature := signatures[r.Workload][entry.F]
	fits, isNull := s.argument, string(e.Value) == "null"
	switch {
	case e.Type == Invocation:
	case Outcome(e.Type) != OK && (hasSignature || isNull):
		// There is no result, and some tests put the error in its place. Only a poll may have one.
		return nil
	case s.result != nil:
		fits = s.result
	case hasSignature && isNull:
		return nil
	}
	if err := r.decode(e, entry.Value); err != nil {
		return r.wrongValue(err)
	}
	if !hasSignature || fits(gjson.ParseBytes(e.Value)) {
		return nil
	}
	return r.handleMisfit(o, e, s)
}

// impliedInvocation returns the event that stands for the invocation of a transaction in a file
// that has only completions. A completion that is not OK has no result, but its value is then the
// only record of its writes, unless the test has put the error in its place.
func impliedInvocation(e lineEvent, empty func(f string) Operation) lineEvent {
	if Outcome(e.Type) == OK {
		return e
	}
	trial := empty(e.F)
	if trial == nil || !isProper(gjson.ParseBytes(e.Value)) {
		return e
	}
	if unmarshalValid(e.Value, trial.Entry().Value) == nil {
		e.Type = Invocation
	}
	return e
}

// handleMisfit refuses a value that does not fit its signature. If it is a node's reply that a test
// has recorded, it counts as a violation of the protocol instead.
func (r *Reader) handleMisfit(o *Op, e lineEvent, s signature) error {
	err := fmt.Errorf("%s, got %s", s.rule, r.dialect.show(e.Value))
	isReply := Outcome(e.Type) == OK && (r.hasHeader || r.Test.Maelstrom)
	if isReply && s.wrongReply != nil && s.wrongReply(gjson.ParseBytes(e.Value)) {
		o.NullReply = &NullReply{Text: "its reply is wrong: " + err.Error()}
		return nil
	}
	return r.wrongValue(err)
}

// decode decodes the value of an event into target.
func (r *Reader) decode(e lineEvent, target any) error {
	if set, ok := target.(*Compact); ok && !r.hasHeader {
		target = (*Set)(set) // only the bench writes sets as ranges
	}
	e.Value = jsonl.Unescape(e.Value) // findings quote it
	if r.Workload == "kafka" {
		e.Value = r.withCanonicalMessages(e)
	}
	delta, isDelta := target.(*int)
	isDelta = isDelta && strings.HasSuffix(r.Workload, "-counter")
	if isDelta {
		r.deltas -= magnitude(*delta) // a completion replaces the delta of its invocation
	}
	err := unmarshalValid(e.Value, target)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return r.dialect.wrongType(wrong, e.Value)
	}
	if err != nil || !isDelta {
		return err
	}
	if r.deltas += magnitude(*delta); r.deltas >= maxInteger {
		return fmt.Errorf("the magnitudes of the deltas must add up to less than %d", maxInteger)
	}
	return nil
}

// unmarshalValid is json.Unmarshal for a text that was validated with its event.
func unmarshalValid(text json.RawMessage, target any) error {
	if decoder, ok := target.(json.Unmarshaler); ok {
		return decoder.UnmarshalJSON(text)
	}
	return json.Unmarshal(text, target)
}

func magnitude(n int) uint64 { return uint64(max(n, -n)) } // also right for math.MinInt

// withCanonicalMessages returns the value of a kafka event, whose checker compares messages as
// texts. It saves the work while all messages that were sent are plain integers.
func (r *Reader) withCanonicalMessages(e lineEvent) json.RawMessage {
	if e.F == "send" && e.Type == Invocation && !r.hasOtherMessages {
		r.hasOtherMessages = !isPlainInteger([]byte(gjson.GetBytes(e.Value, "0.2").Raw))
	}
	if r.hasOtherMessages {
		return json.RawMessage(Canonical(e.Value))
	}
	return e.Value
}
