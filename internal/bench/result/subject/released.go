package subject

import (
	"cmp"
	"regexp"
	"strconv"
)

// This file is frozen. Its patterns describe the sentences of releases 1 to 6, which stored runs
// still have. Do not adapt them when you reword a sentence.

var (
	releasedCount     = regexp.MustCompile(`^([^\n(:]+) \((\d{1,9})\)($|: )`)
	releasedViolation = regexp.MustCompile(`(?s) broke the protocol: (.*)`)
	releasedLeniency  = regexp.MustCompile(
		`(?s)^([^,]*).*; 'maelraft maelstrom test' has no such leniency$`)
	releasedTitle = regexp.MustCompile(`^node .* broke the protocol$`)
	releasedRule  = regexp.MustCompile(`(?s)The protocol requires: (.*?)(\. The reply was: |$)`)
)

// OrReleased returns the subject of a cause. If the cause has none, it derives one from the cause's
// anomaly and text. The count of a rule of Raft looks like that of an anomaly, and gets its kind.
func (s Subject) OrReleased(anomaly, text string) Subject {
	if s.Kind != "" {
		return s
	}
	if m := releasedCount.FindStringSubmatch(text); m != nil {
		s = Of(History, cmp.Or(anomaly, m[1]))
		if isUndecided := m[3] != ""; !isUndecided {
			s.Count, _ = strconv.Atoi(m[2]) // nine digits fit an int
		}
		return s
	}
	if anomaly != "" {
		return Of(History, anomaly)
	}
	if m := releasedLeniency.FindStringSubmatch(text); m != nil {
		return Subject{Kind: Leniency, Gist: m[1]}
	}
	if m := releasedViolation.FindStringSubmatch(text); m != nil {
		return Subject{Kind: Protocol, Gist: FirstClause(m[1])}
	}
	return Subject{}
}

// ReleasedRule returns the rule in the text of a malformed reply, or "".
func ReleasedRule(text string) string {
	if m := releasedRule.FindStringSubmatch(text); m != nil {
		return m[1]
	}
	return ""
}

// OrReleasedFinding is OrReleased for the name and the text of a finding.
func (s Subject) OrReleasedFinding(name, text string) Subject {
	if releasedTitle.MatchString(name) {
		return s.OrReleased("", name+": "+text)
	}
	return s.OrReleased(name, text)
}
