package workbench

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"maelraft/maelstrom/workbench/process"
)

// commandLine returns the command that repeats a test: the seed and every option that differs from
// its default. It derives the flags from the fields of Options, so a new option cannot be left out.
func commandLine(o Options) string {
	words, defaults := commandBase(o)
	value, normal := reflect.ValueOf(o), reflect.ValueOf(defaults)
	for i := range value.NumField() {
		field := value.Type().Field(i)
		if !field.IsExported() || field.Tag.Get("name") == "node-args" || reflect.DeepEqual(value.Field(i).Interface(), normal.Field(i).Interface()) {
			continue
		}
		if field.Name == "Bin" && isSelf(o.Bin) && !o.dropIn {
			continue // the default of the command line
		}
		if field.Name == "Nodes" && len(o.Cluster) > 0 {
			continue // a running cluster reports its own node names
		}
		words = append(words, flagText(flagName(field), value.Field(i).Interface()))
	}
	if len(o.NodeArgs) > 0 {
		words = append(words, "--")
	}
	for _, arg := range o.NodeArgs {
		words = append(words, shellQuote(arg))
	}
	return strings.Join(words, " ")
}

// commandBase returns the first words of the command that repeats a test, and their defaults.
func commandBase(o Options) ([]string, Options) {
	words, defaults := []string{"maelraft", "test"}, DefaultOptions()
	if o.task != nil {
		words, defaults = append(words, "--challenge", o.task.challenge), o.task.defaults
	} else if o.dropIn {
		words, defaults = []string{"maelraft", maelstromName, "test"}, maelstromDefaults()
	} else if o.Scenario != "" {
		defaults.NodeCount, defaults.TimeLimit = scenarioNodes, scenarioSeconds
	}
	return words, defaults
}

// flagText returns a flag with its value, quoted for a shell. A value that begins with a dash is
// joined to the flag, because the parser would take it for another flag.
func flagText(name string, value any) string {
	text := fmt.Sprint(value)
	switch value := value.(type) {
	case bool:
		return name
	case []string:
		text = strings.Join(value, ",")
	}
	if strings.HasPrefix(text, "-") {
		return name + "=" + shellQuote(text)
	}
	return name + " " + shellQuote(text)
}

// isSelf reports whether bin is the running executable.
func isSelf(bin string) bool {
	self, err := os.Executable()
	return err == nil && filepath.Clean(self) == filepath.Clean(bin)
}

// flagName returns the command-line flag of a field of Options.
func flagName(field reflect.StructField) string {
	if name := field.Tag.Get("name"); name != "" {
		return "--" + name
	}
	return "--" + kebab(field.Name)
}

// kebab converts a field name as kong does: NodeCount becomes node-count.
func kebab(name string) string {
	var b strings.Builder
	for i, r := range name {
		if unicode.IsUpper(r) && i > 0 {
			b.WriteByte('-')
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}

// shellQuote quotes a word for a POSIX shell if it needs that.
func shellQuote(word string) string {
	plain := func(r rune) bool {
		return r < unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune("_-./:=,+@%", r))
	}
	if word != "" && strings.IndexFunc(word, func(r rune) bool { return !plain(r) }) < 0 {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// conditions describes the settings of a test, one topic per line.
func conditions(o Options, threads int) []string {
	network := "no delay between nodes"
	if o.Latency > 0 {
		network = fmt.Sprintf("%d ms delay between nodes (%s)", o.Latency, o.LatencyDist)
	}
	faults := "no faults"
	if names := o.faults(); len(names) > 0 {
		faults = fmt.Sprintf("%s, each starting or ending every %g s on average", strings.Join(names, ", "), o.NemesisInterval)
	}
	form := "strict"
	if o.dropIn {
		form = "Maelstrom's; what only maelraft's strict rules find is a warning"
	} else if o.MaelstromQuirks {
		form = "Maelstrom's (--maelstrom-quirks)"
	}
	var lines []string
	if o.task != nil {
		lines = slices.Clone(o.task.lines)
	}
	if len(o.Cluster) > 0 && slices.Contains(keyless, o.Workload) {
		lines = append(lines, "state    use a new cluster: data left by an earlier test is reported as an anomaly")
	}
	if o.Kills() && !o.hasDirectories() && len(o.Cluster) == 0 && o.Scenario == "" {
		lines = append(lines, "state    a killed node restarts without its data, unless its arguments or --data-flag give it a directory")
	}
	if o.Redeliver {
		lines = append(lines, "restart  a restarted node receives the oldest ten messages that it missed")
	}
	clients := "1 client thread"
	if threads != 1 {
		clients = fmt.Sprintf("%d client threads", threads)
	}
	load := fmt.Sprintf("%s, %g operations/s for %g s", clients, o.Rate, o.TimeLimit)
	if o.Scenario != "" {
		load = fmt.Sprintf("the operations of the scenarios, for at most %g s", o.TimeLimit)
		faults = "scenarios: " + strings.ReplaceAll(o.Scenario, ",", ", ")
	}
	return append(lines,
		fmt.Sprintf("load     %s, timeout %v", load, newWorkload(o, threads).replyTimeout),
		fmt.Sprintf("network  %s; %s", network, faults),
		fmt.Sprintf("rules    %s", form),
		fmt.Sprintf("seed     %d", o.Seed),
	)
}

// header prints the settings of the test, and warns about suspect arguments for the nodes.
func (b *bench) header() {
	of := strings.Join(append([]string{b.opts.Bin}, b.opts.NodeArgs...), " ")
	if b.remote != nil {
		of = "the cluster at " + strings.Join(b.opts.Cluster, ", ")
	}
	nodes := "1 node"
	if len(b.nodes) > 1 {
		nodes = fmt.Sprintf("%d nodes", len(b.nodes))
	}
	b.out.Say("Testing %s on %s of %s", b.opts.Workload, nodes, of)
	for _, line := range conditions(b.opts, b.threads) {
		b.out.Say("  %s", line)
	}
	dir := os.TempDir()
	if b.opts.dropIn {
		dir = process.MaelstromDir()
	}
	for _, arg := range b.opts.NodeArgs {
		if flag := mangledFlag(arg); flag != "" {
			b.out.Warn(fmt.Sprintf("WARN %s starts with a typographic dash, so it is an argument "+
				"for the nodes (did you mean %s?)", arg, flag))
		}
		if _, err := os.Stat(arg); err == nil && !filepath.IsAbs(arg) {
			full, _ := filepath.Abs(arg) // on error, the hint merely lacks the path
			b.out.Warn(fmt.Sprintf("WARN nodes run in %s and will not find %s there: give its full path, %s", dir, arg, full))
		}
	}
}
