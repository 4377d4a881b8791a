package page

import (
	"fmt"
	"slices"

	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
)

// maxEras is how many membership periods (members.Eras) are drawn.
const maxEras = 2000

func changeEvents(s result.Story) (all []event) {
	for _, c := range s.Calls {
		if !c.AsksForChange() {
			continue
		}
		request := summary.Clip(c.Text(), maxWho)
		reply := fmt.Sprintf("sent to %s: %s", c.Asked, c.Outcome())
		if c.Answer != nil {
			reply += "; members afterwards: " + summary.Clip(c.Answer.Text(), maxWho)
		}
		row := &faultRow{
			Label: fmt.Sprint("c", len(all)+1), Kind: c.Move, Who: request + ", " + reply,
			End: c.End(),
		}
		all = append(all, event{
			At: millis(c.From), To: millis(c.To), Kind: eventChange,
			Title: "Change of members: " + request, Text: reply, row: row,
		})
	}
	return all
}

// memberData is the membership over time, and the requested changes.
type memberData struct {
	Eras  []eraData  `json:"eras"`
	Asked []faultRow `json:"asked"`
}

// eraData has the possible roles of each node in one period, and the possible numbers of voters.
type eraData struct {
	From   float64    `json:"from"`
	To     float64    `json:"to"`
	Roles  [][]string `json:"roles"`
	Voters []int      `json:"voters"`
}

func memberChart(s result.Story, rows []faultRow) *memberData {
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
		if r.End != "" {
			d.Asked = append(d.Asked, r)
		}
	}
	return d
}
