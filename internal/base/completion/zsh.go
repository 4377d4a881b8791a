package completion

import (
	"fmt"
	"strings"
)

// zshStart removes the names of commands from the words, which leaves the rest to _arguments.
const zshStart = `#compdef %[1]s
_%[1]s() {
  local selected=%[1]s
  while (( CURRENT > 2 )); do
    case "$selected $words[2]" in
      %[2]s) selected="$selected $words[2]"; shift words; (( CURRENT-- )) ;;
      *) break ;;
    esac
  done
  case $selected in
`

// zshEnd lets the script work both as a file in $fpath and when it is sourced.
const zshEnd = `  esac
}
if [[ $funcstack[1] == _%[1]s ]]; then
  _%[1]s "$@"
else
  compdef _%[1]s %[1]s
fi
`

func writeZsh(b *strings.Builder, program string, all []command) {
	fmt.Fprintf(b, zshStart, program, strings.Join(paths(all), "|"))
	for _, c := range all {
		fmt.Fprintf(b, "    '%s')\n", c.path)
		if len(c.subcommands) > 0 {
			b.WriteString("      local -a subcommands=(\n")
			for _, s := range c.subcommands {
				fmt.Fprintf(b, "        %s\n", zshQuote(s.name+":"+s.help))
			}
			b.WriteString("      )\n")
		}
		b.WriteString("      _arguments -S")
		for _, spec := range zshSpecs(c) {
			fmt.Fprintf(b, " \\\n        %s", zshQuote(spec))
		}
		b.WriteString(" ;;\n")
	}
	fmt.Fprintf(b, zshEnd, program)
}

// zshSpecs describes the flags and arguments of a command to _arguments.
func zshSpecs(c command) (specs []string) {
	escape := strings.NewReplacer(`\`, `\\`, "[", `\[`, "]", `\]`)
	for _, f := range c.flags {
		equals, rest := "", "["+escape.Replace(f.help)+"]"
		if f.values != nil {
			equals, rest = "=", rest+":"+f.name+":"+zshAction(*f.values)
		}
		specs = append(specs, "--"+f.name+equals+rest)
		if f.short != "" {
			specs = append(specs, "-"+f.short+rest)
		}
	}
	if len(c.subcommands) > 0 {
		return append(specs, "1:command:{_describe command subcommands}")
	}
	return append(specs, "*:argument:"+zshAction(c.arguments))
}

func zshAction(v values) string {
	switch {
	case v.files:
		return "_files"
	case len(v.words) == 0:
		return " "
	case v.isList:
		return "_sequence compadd - " + v.String()
	}
	return "(" + v.String() + ")"
}

func zshQuote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
