package stderr

import (
	"regexp"
	"slices"
	"strings"
)

// The patterns describe the stack traces of Go, Python, JavaScript, Ruby, Rust and Java.
var (
	// messageLine names an exception or a panic.
	messageLine = anyOf(
		`^(panic|fatal error): `,
		`^(Exception in thread ".*"|Caused by:) \S`,
		`^[\w.$]*(Error|Exception)( \[\w+\])?(: |$)`,
		`^\[?UnhandledPromiseRejection: `,
		`^thread '.*panicked at `,
		`^\S.*:\d+:in ['\x60].*': `, `^\S+:\d+: .*\(SyntaxError\)$`)
	// openingLine starts a trace of Python or Node.js, whose message comes later.
	openingLine = anyOf(
		`Traceback \(most recent call last\):$`, `^  File ".*", line \d+$`,
		`^(/|file:|\w:\\).*\.[cm]?[jt]s:\d+$`)
	// laterMessage is that message. A user's exception can have any name.
	laterMessage = regexp.MustCompile(`^(\w+\.)*[A-Z]+[a-z]\w*(: |$)`)
	// groupMargin precedes each line of a group of exceptions in Python.
	groupMargin = regexp.MustCompile(`^ +[|+] `)

	// The two groups of these patterns are a file's name and a line.
	pythonFrame = regexp.MustCompile(`File "(?:.*[/\\])?(.*)", line (\d+)`)
	otherFrame  = regexp.MustCompile(`([^\s/\\():]*\pL[^\s/\\():]*):(\d+)(?::\d+|:in |\)| \+0x|$)`)
	// frameLine is a line in which otherFrame finds a frame, and not a part of a message.
	frameLine = anyOf(`^\t`, `^\s+(at|from) `, `panicked at `, `:\d+:in `, `[jt]s:\d+$`)

	// libraryFrame is a frame of a runtime or of an installed library.
	libraryFrame = anyOf(
		`@v\d`, `/vendor/`,
		`/lib(64)?/python\d`, `(site|dist)-packages`, `<frozen `,
		`[( ]node:[a-z]`, `node_modules`,
		`/lib/ruby/`, `/gems/`, `<internal:`,
		`/rustc/`, `/\.cargo/`, `library/(std|core|alloc)/`,
		`at (javax?|jdk|sun|kotlinx?|scala|clojure|com\.(fasterxml|google|eclipsesource))\.`)
	// goLibraryCall precedes a frame of Go's standard library, whose path can be anything.
	goLibraryCall = regexp.MustCompile(`^(created by )?(panic\(|(runtime|internal|reflect|sync|` +
		`bufio|bytes|container|context|encoding|fmt|io|log|maps|math|os|slices|sort|strconv|` +
		`strings|time)[./])`)
)

func anyOf(patterns ...string) *regexp.Regexp {
	return regexp.MustCompile(strings.Join(patterns, "|"))
}

// mayStart spares most lines of a log the patterns.
func mayStart(line string) bool {
	has := func(part string) bool { return strings.Contains(line, part) }
	return has("Error") || has("Exception") || has("panic") || has("fatal") || has("Caused") ||
		has("Rejection") || has("Traceback") || has("File ") || has(":in ") || has("js:") ||
		has("ts:")
}

const (
	// maxPlaces is how many frames describe an exception. The innermost may be in a client library
	// that the user has copied.
	maxPlaces = 3
	// maxGap is the number of lines without a frame that ends a trace. Other threads may log while
	// it is printed. One that still lacks its message ends after maxWait lines.
	maxGap, maxWait = 12, 1000
	// messageGap is the distance from Python's last frame to the message: source and marker.
	messageGap = 3
)

// exception is an exception or a panic, as far as its trace has been read.
type exception struct {
	message string
	places  []string // the user's frames as file:line, innermost first
	lines   []string // the first lines of stderr from its start on

	length     int // the number of all those lines
	gap        int // the number of lines since its last frame
	previous   string
	goroutines int
	locks      bool // the places are those of a goroutine that waits for a mutex

	link string // the line that joins it to the next exception of a chain in Python, or ""

	interrupts   bool            // it has started while another trace lacked its message
	interrupted  bool            // another trace has started, and this one still lacks its message
	sharedPlaces map[string]bool // the places of all traces that interleave with this one
}

// startsException reports whether a line starts another exception than e, which may be nil.
func startsException(line string, e *exception) bool {
	if !mayStart(line) {
		return false
	}
	if e != nil && e.awaitsMessage() && !strings.Contains(line, "Traceback") {
		return false // the line may be e's message
	}
	line = groupMargin.ReplaceAllString(line, "")
	return messageLine.MatchString(line) || openingLine.MatchString(line)
}

func (e *exception) hasEnded() bool {
	if e.message == "" {
		return e.gap > maxWait
	}
	return e.gap > maxGap
}

// hasTrace tells an exception from a line of the log that only starts like one.
func (e *exception) hasTrace() bool { return e.gap < e.length || e.isMixed() }

// isMixed reports whether the trace interleaves with another, whose places it may have.
func (e *exception) isMixed() bool { return e.sharedPlaces != nil }

func (e *exception) hasPlace() bool { return len(e.places) > 0 && !e.isMixed() }

func (e *exception) awaitsMessage() bool {
	isRustHeading := strings.Contains(e.message, "panicked at") && strings.HasSuffix(e.message, ":")
	return !e.hasEnded() && (e.message == "" || isRustHeading)
}

// add reads the next line of stderr.
func (e *exception) add(line string) {
	e.length++
	e.gap++
	if len(e.lines) < TailLines {
		e.lines = append(e.lines, line)
	}
	if !e.hasEnded() {
		e.readMessage(groupMargin.ReplaceAllString(line, ""))
		e.readFrame(line)
		e.previous = line
	}
}

func (e *exception) readMessage(line string) {
	switch {
	case !e.awaitsMessage(), openingLine.MatchString(line):
	case e.message != "": // the line after Rust's heading
		e.message = "panic: " + line
	case isMessage(line, e.gap):
		e.message = line
	}
}

// isMessage reports whether a line names an exception, given its distance from the last frame.
func isMessage(line string, gap int) bool {
	if messageLine.MatchString(line) {
		return true
	}
	return gap <= messageGap && laterMessage.MatchString(line)
}

func (e *exception) readFrame(line string) {
	if strings.HasPrefix(line, "goroutine ") {
		e.startGoroutine(line)
	}
	frame, at := pythonFrame.FindStringSubmatch(line), 0 // Python prints the innermost frame last
	if frame == nil && frameLine.MatchString(line) {
		frame, at = otherFrame.FindStringSubmatch(line), len(e.places)
	}
	if frame == nil {
		return
	}
	e.gap = 0
	isGoLibrary := e.goroutines > 0 && goLibraryCall.MatchString(e.previous)
	isLibrary := isGoLibrary || libraryFrame.MatchString(line)
	if isLibrary || e.goroutines > 1 {
		return
	}
	e.places = slices.Compact(slices.Insert(e.places, at, frame[1]+":"+frame[2]))
	e.places = e.places[:min(len(e.places), maxPlaces)]
}

// startGoroutine reads the heading of a goroutine. The first is the one that has failed. After a
// deadlock it is main, and one that waits for a mutex says more.
func (e *exception) startGoroutine(heading string) {
	e.goroutines++
	if strings.HasSuffix(e.message, "deadlock!") && strings.Contains(heading, "Mutex") && !e.locks {
		e.goroutines, e.places, e.locks = 1, nil, true
	}
}

// String returns the exception in one line. The places come first, because a long line is cut.
func (e *exception) String() string {
	var parts []string
	if e.hasPlace() {
		parts = append(parts, strings.Join(e.places, ", called from "))
	}
	if e.message != "" {
		parts = append(parts, e.message)
	}
	if len(parts) == 0 {
		parts = e.lines[:1]
	}
	return Show([]byte(strings.Join(parts, ": ")))
}
