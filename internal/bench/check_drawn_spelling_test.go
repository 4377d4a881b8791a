package bench

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
)

// spelling is a way to write a drawnHistory. The zero value writes plain JSON.
type spelling struct {
	isEDN, lacksTimes, lacksIndexes bool
	// isSealed announces a checksum, which the text lacks. isText writes Jepsen's text lines.
	isSealed, isText bool
	// lacksInvocations writes only the completions, which transactions allow.
	lacksInvocations bool
	// draws, if set, varies each number, string, set and map, and the value of each failure.
	draws *rand.Rand
}

// choose returns one of the forms, or the first one for a plain spelling.
func (s spelling) choose(forms ...string) string {
	if s.draws == nil {
		return forms[0]
	}
	return forms[s.draws.IntN(len(forms))]
}

// lines returns the header, if there is one, and a line for each event.
func (s spelling) lines(h *drawnHistory) (lines []string) {
	if h.origin == fromBench {
		var nodes []any
		for _, node := range h.nodes {
			nodes = append(nodes, node)
		}
		header := map[string]any{"workload": h.workload, "nodes": nodes, "sealed": s.isSealed}
		lines = append(lines, s.value(header)+"\n")
	}
	for i, e := range h.events {
		if s.lacksInvocations && e.kind == "invoke" {
			continue
		}
		fields := s.fields(h, e)
		if !s.lacksIndexes {
			fields["index"] = i
		}
		line := s.value(fields)
		if s.isText {
			line = fmt.Sprintf("%v\t:%s\t:%s\t%s", fields["process"], e.kind, e.f, s.value(e.value))
			if e.cause != "" {
				line += "\t[:" + e.cause + " no]"
			}
		}
		lines = append(lines, line+"\n")
	}
	return lines
}

func (s spelling) fields(h *drawnHistory, e drawnEvent) map[string]any {
	fields := map[string]any{"process": e.process, "type": e.kind, "f": e.f, "value": e.value}
	if !s.lacksTimes {
		fields["time"] = int(e.at)
	}
	if e.cause != "" {
		fields["error"] = e.cause
	}
	switch {
	case e.process < 0:
		fields["process"] = "nemesis"
		return fields
	case h.origin == fromBench:
		fields["node"], fields["phase"] = e.node, map[bool]string{false: "load", true: "final"}[e.isFinal]
	case e.isFinal && h.workload != "g-set" && h.workload != "kafka": // as Maelstrom marks them
		fields["final?"] = true
	}
	if (e.kind == "fail" || e.kind == "info") && !s.lacksInvocations {
		switch s.choose("repeated", "null", "absent") {
		case "null":
			fields["value"] = nil
		case "absent":
			delete(fields, "value")
		}
	}
	return fields
}

func (s spelling) value(value any) string {
	switch v := value.(type) {
	case nil:
		return map[bool]string{false: "null", true: "nil"}[s.isEDN]
	case int:
		return s.integer(v)
	case tenths:
		plain := fmt.Sprintf("%d.%d", v/10, v%10)
		return s.choose(plain, plain+"00", fmt.Sprintf("%de-1", v), fmt.Sprintf("0.%03dE+2", v)) +
			s.inEDN("", "M")
	case string:
		return s.text(v)
	case []any:
		return s.collection("[", s.each(v), "]")
	case anyOrder:
		return s.set(v, s.inEDN("[", "#{"))
	case ednSet:
		if s.isEDN {
			return s.set(v, "#{")
		}
		return s.value([]any(v))
	case map[string]any:
		var pairs []string
		for _, name := range slices.Sorted(maps.Keys(v)) {
			separator := map[bool]string{false: ":", true: " "}[s.isEDN]
			pairs = append(pairs, s.name(name)+separator+s.value(v[name]))
		}
		return s.collection("{", s.shuffle(pairs), "}")
	}
	return fmt.Sprint(value)
}

// inEDN chooses among the forms in EDN. In JSON, it returns the first one.
func (s spelling) inEDN(forms ...string) string {
	if s.isEDN {
		return s.choose(forms...)
	}
	return forms[0]
}

func (s spelling) integer(n int) string {
	sign, size := s.inEDN("", "+"), int64(max(n, -n))
	if n < 0 {
		sign = "-"
	}
	decimal := strconv.FormatInt(size, 10)
	if !s.isEDN || s.draws == nil {
		return sign + decimal
	}
	return sign + s.choose(decimal, decimal+"N", decimal+"M", fmt.Sprintf("0x%x", size),
		fmt.Sprintf("0X%XN", size), fmt.Sprintf("0%o", size), "36r"+strconv.FormatInt(size, 36),
		fmt.Sprintf("2R%b", size), fmt.Sprintf("%d/2", 2*size))
}

// name writes the key of a map. A string there would make EDN look like JSON.
func (s spelling) name(name string) string {
	if s.isEDN {
		return ":" + name
	}
	return s.text(name)
}

func (s spelling) text(text string) string {
	var b strings.Builder
	for _, r := range text {
		switch isEscaped := s.draws != nil && s.draws.IntN(8) == 0; {
		case isEscaped && r < 256 && s.inEDN("", "octal") != "":
			fmt.Fprintf(&b, `\%03o`, r)
		case isEscaped:
			for _, unit := range utf16.Encode([]rune{r}) {
				fmt.Fprintf(&b, `\u%04x`, unit)
			}
		case r == '"':
			b.WriteString(`\"`)
		default:
			b.WriteRune(r)
		}
	}
	return `"` + b.String() + `"`
}

func (s spelling) each(values []any) (texts []string) {
	for _, v := range values {
		texts = append(texts, s.value(v))
	}
	return texts
}

func (s spelling) shuffle(texts []string) []string {
	if s.draws != nil {
		s.draws.Shuffle(len(texts), func(i, j int) { texts[i], texts[j] = texts[j], texts[i] })
	}
	return texts
}

func (s spelling) set(elements []any, opening string) string {
	closing := map[string]string{"[": "]", "#{": "}"}[opening]
	return s.collection(opening, s.shuffle(s.each(elements)), closing)
}

func (s spelling) collection(opening string, texts []string, closing string) string {
	return opening + strings.Join(texts, s.choose(",", " , ")) + closing
}
