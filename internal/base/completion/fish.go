package completion

import (
	"fmt"
	"strings"
)

// fishStart defines two functions: whether a command is the selected one, and the words that may
// continue a list.
const fishStart = `# fish completion for %[1]s
function __%[1]s_at
    set -l selected %[1]s
    for word in (commandline -opc)[2..-1]
        contains -- "$selected $word" %[2]s; or break
        set selected "$selected $word"
    end
    test "$selected" = "$argv"
end
function __%[1]s_list
    set -l prefix (commandline -ct | string replace -ra '^--[^=]*=|[^,]*$' '')
    printf '%%s\n' "$prefix"$argv
end
complete -c %[1]s -f
`

func writeFish(b *strings.Builder, program string, all []command) {
	fmt.Fprintf(b, fishStart, program, strings.Join(paths(all), " "))
	for _, c := range all {
		start := fmt.Sprintf("complete -c %s -n '__%[1]s_at %s'", program, c.path)
		for _, s := range c.subcommands {
			fmt.Fprintf(b, "%s -a %s -d %s\n", start, s.name, fishQuote(s.help))
		}
		if c.arguments.files || len(c.arguments.words) > 0 {
			fmt.Fprintf(b, "%s %s\n", start, fishValues(program, c.arguments))
		}
		for _, f := range c.flags {
			fmt.Fprintf(b, "%s -l %s", start, f.name)
			if f.short != "" {
				b.WriteString(" -s " + f.short)
			}
			if f.values != nil {
				b.WriteString(" -r " + fishValues(program, *f.values))
			}
			fmt.Fprintf(b, " -d %s\n", fishQuote(f.help))
		}
	}
}

// fishValues returns the options of complete that offer v.
func fishValues(program string, v values) string {
	switch {
	case v.files:
		return "-F"
	case len(v.words) == 0:
		return "-f"
	case v.isList:
		return fmt.Sprintf("-f -a '(__%s_list %s)'", program, v)
	}
	return fmt.Sprintf("-f -a '%s'", v)
}

func fishQuote(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, "'", `\'`).Replace(text) + "'"
}
