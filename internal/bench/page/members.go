package page

import (
	"fmt"
	"slices"
	"time"

	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
)

const (
	// maxChanges is how many changes of the membership are listed and drawn.
	maxChanges = 300
	// maxEras is how many membership periods (members.Eras) are drawn.
	maxEras = 2000
)

// changeRow is a line of the list of changes; numbers start at 1.
type changeRow struct {
	Number     int
	Move, What string
	Asked      string
	From, Took time.Duration
	Answer     string
	End        string // done, refused or unknown
	Then       string
}

func changeRows(s result.Story) ([]changeRow, string) {
	var rows []changeRow
	number := 0
	for _, c := range s.Calls {
		if !c.AsksForChange() {
			continue
		}
		if number++; number > maxChanges {
			continue
		}
		row := changeRow{
			Number: number, Move: c.Move, What: summary.Clip(c.Text(), maxWho), Asked: c.Asked,
			From: c.From, Took: c.To - c.From, Answer: c.Outcome(), End: c.End(),
		}
		if c.Answer != nil {
			row.Then = summary.Clip(c.Answer.Text(), maxWho)
		}
		rows = append(rows, row)
	}
	if number > maxChanges {
		return rows, fmt.Sprintf("The first %d of %d changes are listed and drawn.", maxChanges, number)
	}
	return rows, ""
}

// memberData is the membership over time, and the requested changes.
type memberData struct {
	Eras  []eraData  `json:"eras"`
	Asked []callData `json:"asked"`
}

// eraData has the possible roles of each node in one period, and the possible numbers of voters.
type eraData struct {
	From   float64    `json:"from"`
	To     float64    `json:"to"`
	Roles  [][]string `json:"roles"`
	Voters []int      `json:"voters"`
}

// callData is a requested membership change.
type callData struct {
	From  float64  `json:"from"`
	To    float64  `json:"to"`
	End   string   `json:"end"` // done, refused or unknown
	Words []string `json:"words"`
}

func memberChart(s result.Story, rows []changeRow) *memberData {
	d := &memberData{}
	for i, e := range s.Eras[:min(len(s.Eras), maxEras)] {
		to := s.End
		if i+1 < len(s.Eras) {
			to = min(to, s.Eras[i+1].From)
		}
		data := eraData{From: millis(e.From), To: millis(to), Roles: make([][]string, len(s.Nodes))}
		for _, c := range e.Possible {
			if n := len(c.Voters); !slices.Contains(data.Voters, n) {
				data.Voters = append(data.Voters, n)
			}
			for k, id := range s.Nodes {
				if role := c.Role(id); !slices.Contains(data.Roles[k], role) {
					data.Roles[k] = append(data.Roles[k], role)
				}
			}
		}
		if to > e.From {
			d.Eras = append(d.Eras, data)
		}
	}
	for _, r := range rows {
		d.Asked = append(d.Asked, callData{
			millis(r.From), millis(r.From + r.Took), r.End,
			[]string{fmt.Sprintf("%d %s: %s", r.Number, r.Move, r.What), fmt.Sprintf("sent to %s: %s", r.Asked, r.Answer), r.Then},
		})
	}
	return d
}
