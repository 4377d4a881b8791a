package history

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"maelraft/internal/testkit/testseed"
)

// readForms reads all forms of a text and joins them with spaces. It also returns the line of an
// error.
func readForms(text string) (string, int, error) {
	d := newEDNReader(bufio.NewReader(strings.NewReader(text + "\n")))
	d.limit = 10_000
	var forms []string
	for {
		form, line, err := d.next()
		if err != nil {
			if err == io.EOF {
				err = nil
			}
			return strings.Join(forms, " "), line, err
		}
		forms = append(forms, string(form))
	}
}

func TestEDNBecomesJSON(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ text, json string }{
		{`nil true false`, `null true false`},
		{
			`0 -0 +7 42 -42 123456789012345678901234567890N`,
			`0 0 7 42 -42 123456789012345678901234567890`,
		},
		{`0x1f 0X1FN -0x1f +037 037N 2r11111 -36Rv 36r1N 62/2 031/01`, `31 31 -31 31 31 31 -31 59 31 31`},
		{`0x10000000000000000 -02/4 1. 09.5 +1.e2M`, `18446744073709551616 "-1/2" 1.0 9.5 1.0e2`},
		{`"\1011\7\377"`, `"\u00411\u0007\u00ff"`},
		{`1.5 -1.5e3 2E-7 1.25M 3M`, `1.5 -1.5e3 2E-7 1.25 3`},
		{`"" "a\tb\\\"\n" "é\u00e9" "{[(;#"`, `"" "a\tb\\\"\n" "é\u00e9" "{[(;#"`},
		{"\"two\nlines\" \"\\\\\"", `"two\u000alines" "\\"`},
		{`:a :a/b :net-timeout :*+!-_?$%=`, `"a" "a/b" "net-timeout" "*+!-_?$%="`},
		{`sym a.b/c + - -. .x`, `"sym" "a.b/c" "+" "-" "-." ".x"`},
		{`\a \newline \( \u00e9 \" \é`, `"a" "\n" "(" "é" "\"" "é"`},
		{`{:a []} {:a ()} #{} {}`, `{"a":[]} {"a":[]} [] {}`},
		{`{:a [1[2(3)]4]}`, `{"a":[1,[2,[3]],4]}`},
		{
			`#{3 10 2} #{"\u0062" :a} #{#{2 1} {:b 1.50 :a 2}}`,
			`[2,3,10] ["a","b"] [[1,2],{"a":2,"b":1.5}]`,
		},
		{`{{:b 1 :a 2} 3}`, `{"{\"a\":2,\"b\":1}":3}`},
		{`{:b 1, "a" 2 3 [4] nil 5}`, `{"b":1,"a":2,"3":[4],"null":5}`},
		{
			strings.Repeat("{1 ", MaxEDNNesting) + "1" + strings.Repeat("}", MaxEDNNesting),
			strings.Repeat(`{"1":`, MaxEDNNesting) + "1" + strings.Repeat("}", MaxEDNNesting),
		},
		{`#inst "2020" #my/tag {1 2} ##Inf`, `"2020" {"1":2} "##Inf"`},
		{`1,,2 , 3`, `1 2 3`},
		{"1 ; two ] 3\n4;", `1 4`},
		{`#_ 1 2 #{#_(a b) 3 #_ #_ 4 5} #_6`, `2 [3]`},
		{`{#_ a :b #_ c 1 #_d}`, `{"b":1}`},
		{"\t\r\n\f ", ``},
		{"[1 (2) 3] ([4])", `1 2 3 4`},
	} {
		got, _, err := readForms(c.text)
		if err != nil || got != c.json {
			t.Errorf("%s is %s, %v; want %s", c.text, got, err, c.json)
		}
	}
}

func TestEDNErrors(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		text, says string
		line       int
	}{
		{"1\n2\n]", "unmatched", 3},
		{"[1\n)", "unmatched", 2},
		{"{:a}", "without a value", 1},
		{"\n{:a 1 \"a\" 2}", "twice", 2},
		{`"\x"`, "escape", 1},
		{`"\ud8"`, "escape", 1},
		{"\"\\\n\"", "escape", 2},
		{"\"\xff\"", "UTF-8", 1},
		{":\xff", "UTF-8", 1},
		{`"\400"`, "escape", 1},
		{"008", "not EDN", 1},
		{"2r2", "not EDN", 1},
		{"1r0", "not EDN", 1},
		{"37r0", "not EDN", 1},
		{"0x1_0", "not EDN", 1},
		{"1/0", "not EDN", 1},
		{"0x" + strings.Repeat("f", maxConverted), "not EDN", 1},
		{"1/" + strings.Repeat("7", maxConverted), "not EDN", 1},
		{"1.5N", "not EDN", 1},
		{"1/x", "not EDN", 1},
		{"+-1", "not EDN", 1},
		{"-1x", "not EDN", 1},
		{":", "not EDN", 1},
		{"::a", "not EDN", 1},
		{"0xg", "not EDN", 1},
		{"'a", "not EDN", 1},
		{"^a", "not EDN", 1},
		{`\abc`, "invalid character", 1},
		{`#"x"`, "cannot follow #", 1},
		{"#[1]", "cannot follow #", 1},
		{"# a", "cannot follow #", 1},
		{"#{#_}", "unmatched", 1},
		{strings.Repeat("[", MaxEDNNesting+1), "nested", 1},
		{strings.Repeat("{", MaxEDNNesting+2), "nested", 1},
		{strings.Repeat("#_", 1_000_000), "nested", 1},
		{strings.Repeat("#a ", 1_000_000), "nested", 1},
		{`"` + strings.Repeat("x", 10_000), "longer than", 1},
		{strings.Repeat(" ", 10_001), "longer than", 1},
	} {
		_, line, err := readForms(c.text)
		if err == nil || line != c.line || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%.40q: line %d, %v; want line %d, %s", c.text, line, err, c.line, c.says)
		}
	}
}

// A test that was killed can leave a truncated form at the end of the file.
func TestEDNIsCutOff(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"[", ":process", `{:a "abc`, `\`, "#", "#tag", "#_", "{:a", "{:a ", "(("} {
		d := newEDNReader(bufio.NewReader(strings.NewReader(text)))
		if _, _, err := d.next(); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// drawForm draws a value and a spelling of it in EDN.
func drawForm(t *rapid.T, depth int) (value any, text string) {
	kinds := 5
	if depth > 0 {
		kinds = 7
	}
	switch rapid.IntRange(0, kinds-1).Draw(t, "kind") {
	case 0:
		v := rapid.SampledFrom([]any{nil, true, false}).Draw(t, "constant")
		return v, map[any]string{nil: "nil", true: "true", false: "false"}[v]
	case 1:
		n := strconv.Itoa(rapid.Int().Draw(t, "integer"))
		return json.Number(n), n + rapid.SampledFrom([]string{"", "N"}).Draw(t, "big")
	case 2:
		n := strconv.FormatFloat(rapid.Float64Range(-1e9, 1e9).Draw(t, "float"), 'f', 3, 64)
		return json.Number(n), n
	case 3:
		s := rapid.String().Draw(t, "string")
		return s, `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(s) + `"`
	case 4:
		k := rapid.StringMatching(`[a-z*!_?][a-z0-9/.#:-]{0,5}`).Draw(t, "keyword")
		return "k" + k, rapid.SampledFrom([]string{":", "", "#tag :"}).Draw(t, "sort") + "k" + k
	}
	return drawCollection(t, depth)
}

func drawCollection(t *rapid.T, depth int) (value any, text string) {
	items, object, text := []any{}, map[string]any{}, drawBlank(t)
	isMap := rapid.Bool().Draw(t, "map")
	for i := range rapid.IntRange(0, 3).Draw(t, "size") {
		v, word := drawForm(t, depth-1)
		items, object[strconv.Itoa(i)] = append(items, v), v
		if isMap {
			text += strconv.Itoa(i) + drawBlank(t)
		}
		text += word + drawBlank(t)
	}
	if isMap {
		return object, "{" + text + "}"
	}
	return items, "#tag (" + text + ")"
}

func drawBlank(t *rapid.T) string {
	blanks := []string{" ", ",", "\n", " ; ]}) comment\n", " #_{:dropped (form)} ", "\t, "}
	return rapid.SampledFrom(blanks).Draw(t, "blank")
}

// Every EDN spelling of a value is read as that value.
func TestEDNRoundTrip(t *testing.T) {
	testseed.Check(t, func(t *rapid.T) {
		value, text := drawForm(t, 3)
		want, err := json.Marshal(value)
		if err != nil {
			t.Fatal(err)
		}
		got, _, err := readForms(text)
		if err != nil || !sameJSON(got, string(want)) {
			t.Fatalf("%s is %s, %v; want %s", text, got, err, want)
		}
	})
}

func sameJSON(a, b string) bool {
	parse := func(text string) string {
		var v any
		d := json.NewDecoder(strings.NewReader(text))
		d.UseNumber()
		if d.Decode(&v) != nil {
			return "not JSON: " + text
		}
		out, _ := json.Marshal(v) // cannot fail: v was decoded from JSON
		return string(out)
	}
	return parse(a) == parse(b)
}

// maxExpansion bounds how many bytes of JSON one byte of EDN becomes: six as an escape, and a few
// more for the quoting of a map key.
const maxExpansion = 12

func FuzzEDN(f *testing.F) {
	for _, text := range []string{
		`{:index 0, :time 35545796, :type :invoke, :process 6, :f :write, :value [1 3]}`,
		`#{"a" \b nil} #_ #inst "x" ##Inf (1 2.5M) ; c`, `"\ud83d\ude00"`, "[[[",
		"{{{{{{{{{{:k 1} 1} 1} 1} 1} 1} 1} 1} 1} 1}",
		`-0x1FN 017 36rZz 4/6 09.e-3M "\101\8" #{#{1e20 "<"} 1e-20} {#{2 1} 0} `,
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		d := newEDNReader(bufio.NewReader(strings.NewReader(text)))
		for {
			form, line, err := d.next()
			if len(form) > maxExpansion*len(text) {
				t.Fatalf("%d bytes became %d", len(text), len(form))
			}
			if line < 1 || line > 1+strings.Count(text, "\n") {
				t.Fatalf("line %d is not in the text", line)
			}
			if err != nil {
				return
			}
			if !json.Valid(form) {
				t.Fatalf("%s is not JSON", form)
			}
		}
	})
}

// Stored runs have what Clojure prints, which is more than EDN.
func TestClojureFormsAreRead(t *testing.T) {
	t.Parallel()
	for _, form := range []string{":op'", "-1/2", `#object[a.B 0x1f "c"]`, ":0", "#:a.b{:c 1}"} {
		event := "{:process 0 :type :invoke :f :write :value 1 :extra " + form + "}\n"
		if _, err := readText(event); err != nil {
			t.Errorf("%s: %v", form, err)
		}
	}
}
