// Package wording writes and reads the texts that a run's files store without fields. Each
// parser stands beside its writer and shares its words, so that the two cannot drift apart.
package wording

import (
	"fmt"
	"strconv"
	"strings"

	"maelraft/internal/bench/result/subject"
)

// These enclose the rule in the text of a malformed reply.
const beforeRule, afterRule = ". The protocol requires: ", ". The reply was: "

// MalformedReply says what is wrong with a reply, and which rule it breaks. The histories of earlier
// releases have only this text.
func MalformedReply(why, rule string, reply []byte) string {
	return fmt.Sprintf("%s%s%s%s%.300s", why, beforeRule, rule, afterRule, reply)
}

// RuleOf returns the rule in a text that MalformedReply of any release has written, or "".
func RuleOf(text string) string {
	_, rest, hasRule := strings.Cut(text, beforeRule)
	if rule, _, hasReply := strings.Cut(rest, afterRule); hasRule && hasReply {
		return rule
	}
	return subject.ReleasedRule(text)
}

// QuantileName returns the name of the figure for a quantile of a measurement.
func QuantileName(measurement string, q float64) string { return fmt.Sprint(measurement, " ", q) }

// ParseQuantileName undoes QuantileName. ok is false for the name of any other figure.
func ParseQuantileName(name string) (measurement string, q float64, ok bool) {
	measurement, number, _ := strings.Cut(name, " ")
	q, err := strconv.ParseFloat(number, 64)
	return measurement, q, err == nil
}
