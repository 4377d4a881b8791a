package maelstrom

import (
	"hash/crc32"
	"math/rand/v2"
	"strings"

	"github.com/tidwall/gjson"

	"maelraft/internal/base/jsonl"
)

// reencode parses a message and writes it again, as the official Maelstrom does: the fields of any
// object can change their order. The decoders' fast paths depend on that order. Unlike the other
// faults, this one lasts for the whole run.
func (s *swarm) reencode(line []byte) []byte {
	if !s.has("reencode") {
		return line
	}
	r := rand.New(rand.NewPCG(uint64(crc32.ChecksumIEEE(line)), 0))
	return []byte(respell(gjson.ParseBytes(line), r) + "\n")
}

// respell shuffles only half of the objects, so that a fast path also fails late in a message.
func respell(value gjson.Result, r *rand.Rand) string {
	var parts []string
	switch {
	case value.IsObject():
		for name, field := range value.ForEach {
			parts = append(parts, name.Raw+":"+respell(field, r))
		}
		if r.IntN(2) == 0 {
			r.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
		}
		return "{" + strings.Join(parts, ",") + "}"
	case value.IsArray():
		for _, element := range value.ForEach {
			parts = append(parts, respell(element, r))
		}
		return "[" + strings.Join(parts, ",") + "]"
	case value.Type == gjson.String:
		text, _ := jsonl.Marshal(value.Str) // without needless escapes
		return string(text)
	}
	return value.Raw
}
