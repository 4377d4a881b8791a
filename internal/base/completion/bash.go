package completion

import (
	"fmt"
	"strings"
)

// bashStart finds the command and the flag before the cursor. bash splits --flag=value into three
// words. The script also runs in bash 3.2, which macOS has.
const bashStart = `# bash completion for %[1]s
_%[1]s() {
  local cur=${COMP_WORDS[COMP_CWORD]} prev=${COMP_WORDS[COMP_CWORD-1]}
  local path=%[1]s word flags='' words='' prefix='' files=''
  COMPREPLY=()
  if [[ $cur == = ]]; then
    cur=''
  elif [[ $prev == = ]]; then
    prev=${COMP_WORDS[COMP_CWORD-2]}
  fi
  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case "$path $word" in
      %[2]s) path="$path $word" ;;
      *' --') path='' files=1 ;;
    esac
  done
  case $path in
`

const bashEnd = `  esac
  if [[ $cur == -* ]]; then
    words=$flags files=''
  fi
  if [[ $files ]]; then
    return # without replies, bash completes file names
  fi
  compopt +o default 2>/dev/null
  COMPREPLY=($(compgen -P "$prefix" -W "$words" -- "${cur#"$prefix"}"))
}
complete -o default -F _%[1]s %[1]s
`

func writeBash(b *strings.Builder, program string, all []command) {
	fmt.Fprintf(b, bashStart, program, strings.Join(paths(all), "|"))
	for _, c := range all {
		var names []string
		fmt.Fprintf(b, "    '%s')\n      case $prev in\n", c.path)
		for _, f := range c.flags {
			pattern := "--" + f.name
			names = append(names, pattern)
			if f.short != "" {
				pattern += "|-" + f.short
			}
			if f.values != nil {
				fmt.Fprintf(b, "        %s) %s ;;\n", pattern, bashValues(*f.values))
			}
		}
		for _, s := range c.subcommands {
			c.arguments.words = append(c.arguments.words, s.name)
		}
		fmt.Fprintf(b, "        *) %s flags='%s' ;;\n      esac ;;\n",
			bashValues(c.arguments), strings.Join(names, " "))
	}
	fmt.Fprintf(b, bashEnd, program)
}

// bashValues returns the assignments that make the script offer v.
func bashValues(v values) string {
	switch {
	case v.files:
		return "files=1"
	case v.isList:
		return fmt.Sprintf(`words='%s' prefix=${cur%%"${cur##*,}"}`, v)
	}
	return fmt.Sprintf("words='%s'", v)
}
