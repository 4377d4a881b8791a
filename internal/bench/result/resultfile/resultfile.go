// Package resultfile reads the results.json of a stored test, as any release has written it. No
// other package needs to know how the releases differ.
package resultfile

import (
	"cmp"
	"encoding/json"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/result"
)

// Name is the name of the file in the directory of a test.
const Name = "results.json"

// Run is the part of the file that later commands need. A member that the file lacks is zero.
type Run struct {
	// Verdict is the one of Official and Strict that counted; Quirks reports that it was Official.
	Verdict, Official, Strict checker.Verdict
	Quirks, Excused           bool

	Reasons   []string
	Causes    result.Causes // releases 1 to 3 have only Reasons
	Checked   struct{ Official, Strict Reading }
	Figures   figures.Figures
	Finals    Finals
	Challenge string
	Lesson    string // the title; releases 1 to 4 do not store it
	Seed      uint64
	Options   Options

	NotChecked []result.Unchecked `json:"not_checked"` // releases 1 to 11 do not store it
}

// Reading is a checker.Reading without its examples.
type Reading struct {
	Verdict checker.Verdict
	Counts  map[string]int
}

// Finals counts the final operations.
type Finals struct{ Served int }

// Options are the options that tell tests apart.
type Options struct {
	Workload, Nemesis, Scenario string
	NemesisPlan                 string
	NodeCount                   int
	Nodes                       []string
	// Bin and NodeArgs are the tested program, unless Cluster has the addresses of running nodes.
	Bin               string
	NodeArgs, Cluster []string
	RaftNames         string
	DataFlag          string
}

// Parse decodes the text of a file. It does not check the verdicts; see IsVerdict.
func Parse(text []byte) (Run, error) {
	// Release 1 has the seed and the quirks only among the options, and another name for
	// Finals.
	var file struct {
		Run
		Options struct {
			Options
			Seed            uint64
			MaelstromQuirks bool
		}
		FinalReads Finals `json:"final_reads"`
	}
	if err := json.Unmarshal(text, &file); err != nil {
		return Run{}, err
	}
	r := file.Run
	r.Options = file.Options.Options
	r.Seed = cmp.Or(r.Seed, file.Options.Seed)
	r.Quirks = r.Quirks || file.Options.MaelstromQuirks
	r.Finals = cmp.Or(r.Finals, file.FinalReads)
	return r, nil
}

// IsVerdict reports whether a stored value is one of the three verdicts.
func IsVerdict(v checker.Verdict) bool {
	return v == checker.Valid || v == checker.Invalid || v == checker.Unknown
}
