package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// lastWrites is the number of writes among which the damage to a log begins.
const lastWrites = 12

const salvagedFile = "salvaged.backup"

// The parts of the product's messages that the test uses.
var (
	sealedLine    = regexp.MustCompile(`sealed up to byte (\d+)`)
	fileLine      = regexp.MustCompile(`(?m)^file +(log-[^,]+),`)
	addEntry      = regexp.MustCompile(`(?m)^entry +(\d+) .*"element":(\d+)`)
	salvageAdvice = regexp.MustCompile(`'(inspect)' shows what '(backup [^']+)' can rescue`)
	salvageLine   = regexp.MustCompile(`salvage +up to entry (\d+) of term (\d+)`)
	keptLine      = regexp.MustCompile(`kept +up to entry (\d+)`)
)

// damageAllLogs damages the end of each member's log after a power cut, and rebuilds the cluster
// from the best directory. It must get exactly the writes up to the entry that backup names.
func (s *site) damageAllLogs() {
	s.nodeFlags = []string{"--snapshot-entries", "10000"} // so that the logs end with entries
	s.start(s.members...)
	s.requireWhole()
	resume := s.stopClients()
	intact := s.ledger.acknowledgedCount()
	s.add(len(s.members) * 2) // the seal lags by a batch
	from := s.sealedLengths()
	s.add(lastWrites)
	to := s.sealedLengths()
	s.kill(s.members...)
	indices := s.entryIndices(s.members[0])
	for i, n := range s.members {
		s.damageLog(n, from[i], to[i])
	}

	kept := s.salvage()
	s.backup, s.backedUp, s.nodeFlags = salvagedFile, intact, nil
	s.rebuild()
	state := s.readEventually(s.members[0])
	for element, index := range indices {
		if state[element] != (index <= kept) {
			fail(verdictLost, "backup has kept the entries up to %d, "+
				"but whether the cluster has entry %d is %v", kept, index, state[element])
		}
	}
	resume()
	s.add(len(s.members))
	s.requireHealthy()
}

// find returns the groups of a pattern in a message, and fails the seed if it has none.
func find(pattern *regexp.Regexp, message string) []string {
	match := pattern.FindStringSubmatch(message)
	if match == nil {
		fail(verdictSilent, "nothing matches %s in:\n%s", pattern, message)
	}
	return match[1:]
}

func number(digits string) int {
	n, err := strconv.Atoi(digits)
	must(err)
	return n
}

func (s *site) inspect(n *node, flags ...string) string {
	out, err := s.command(slices.Concat([]string{"inspect"}, flags, []string{n.String()})...)
	must(err)
	return out
}

// sealedLengths returns how much of each member's log is known to be durable, once it has all
// writes. Zeros beyond that look like a torn write.
func (s *site) sealedLengths() (lengths []int) {
	for _, n := range s.members {
		s.readEventually(n)
		lengths = append(lengths, number(find(sealedLine, s.inspect(n))[0]))
	}
	return lengths
}

// entryIndices returns the index of each element that is added in a node's log.
func (s *site) entryIndices(n *node) map[int]int {
	indices := map[int]int{}
	entries := addEntry.FindAllStringSubmatch(s.inspect(n, "--entries"), -1)
	for _, entry := range slices.Backward(entries) { // so that the first of two attempts counts
		indices[number(entry[2])] = number(entry[1])
	}
	if len(indices) < lastWrites {
		fail(verdictSetup, "inspect does not list the last writes of %s", n)
	}
	return indices
}

// damageLog cuts or zeroes a log from an offset in a range, or flips a bit there.
func (s *site) damageLog(n *node, from, to int) {
	path := filepath.Join(n.Dir(), find(fileLine, s.inspect(n))[0])
	log, err := os.ReadFile(path)
	must(err)
	const margin = 0.9 // the last bytes of a record may be zeros already
	offset := from + int(margin*s.random.Float64()*float64(to-from))
	kind := []string{"cut", "zero", "flip"}[s.random.IntN(3)]
	switch kind {
	case "cut":
		log = log[:offset]
	case "zero":
		clear(log[offset:])
	case "flip":
		log[offset] ^= 1
	}
	s.note("%s the log of %s at byte %d of %d", kind, n, offset, to)
	must(os.WriteFile(path, log, 0o600))
}

// salvage starts the members, and follows the advice with which they refuse. It returns the last
// index in the backup.
func (s *site) salvage() int {
	s.start(s.members...)
	var best *node
	var bestEnd []int // the term and the index
	var backup []string
	for _, n := range s.members {
		if !within(repairTime, func() bool { return !n.IsRunning() }) {
			fail(verdictSilent, "%s runs with a damaged log", n)
		}
		advice := find(salvageAdvice, unwrap(n.Output()))
		out, _ := s.command(advice[0], n.String()) // it fails for a damaged log
		end := find(salvageLine, out)
		s.note("%s can be salvaged up to entry %s of term %s", n, end[0], end[1])
		if end := []int{number(end[1]), number(end[0])}; slices.Compare(end, bestEnd) > 0 {
			best, bestEnd, backup = n, end, strings.Fields(advice[1])
		}
	}
	if out, err := s.command("backup", "--offline", best.String(), "plain.backup"); err == nil {
		fail(verdictSilent, "backup --offline accepts a damaged log: %s", out)
	}
	out, err := s.command(append(backup, best.String(), salvagedFile)...)
	if err != nil {
		fail(verdictStuck, "%v", err)
	}
	s.requireAdvice(strings.Join(backup, " "), out, "dropped")
	kept := number(find(keptLine, out)[0])
	if kept != bestEnd[1] {
		fail(verdictLost, "inspect has promised entry %d", bestEnd[1])
	}
	return kept
}
