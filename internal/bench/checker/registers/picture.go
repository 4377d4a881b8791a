package registers

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"
)

const (
	// drawSteps limits the search for a picture.
	drawSteps = second
	// maxDrawn is how many operations a picture has at most.
	maxDrawn = 500
)

// draw returns porcupine's interactive visualization of the problem. It returns "" if the problem
// is too large, or on error.
func (p *problem) draw() string {
	if len(p.known)+len(p.unknown) > maxDrawn {
		return ""
	}
	ops := slices.Clone(p.known)
	last := int64(0)
	for _, o := range ops {
		last = max(last, o.Return)
	}
	for _, o := range p.unknown {
		last = max(last, int64(o.Op.Invoked.Index))
	}
	for _, o := range p.unknown {
		ops = append(ops, porcupine.Operation{
			Call: int64(o.Op.Invoked.Index), Return: min(int64(o.end()), last+1),
			Input: step{act: actNothing, invoked: o.Op.Invoked.Index, returned: o.end(), access: o},
		})
	}
	processes := assignRows(ops)
	ops = p.register.index(ops)
	model := p.register.model()
	p.register.search = search{
		budget: budget{left: memoryLimit, steps: &quota{left: drawSteps}}, allowance: math.MaxInt,
	}
	_, info := porcupine.CheckOperationsVerbose(model, ops, 0)
	if p.register.budget.exhausted != nil {
		return "" // the page would blame the operation at which the search stopped
	}
	// Visualize replays the longest orders through the model.
	p.register.budget = budget{left: math.MaxInt64, steps: &quota{left: math.MaxInt64}}
	var page strings.Builder
	if porcupine.Visualize(model, info, &page) != nil {
		return ""
	}
	return labelRows(page.String(), processes)
}

// assignRows sets each ClientId, which is porcupine's row, and returns the process of each row. A
// process continues in a new row after an operation that is drawn without an end.
func assignRows(ops []porcupine.Operation) (processes []int) {
	process := func(o porcupine.Operation) int { return o.Input.(step).access.Op.Process }
	slices.SortStableFunc(ops, func(a, b porcupine.Operation) int {
		return cmp.Or(cmp.Compare(process(a), process(b)), cmp.Compare(a.Call, b.Call))
	})
	for i, o := range ops {
		if i == 0 || process(o) != process(ops[i-1]) || o.Call <= ops[i-1].Return {
			processes = append(processes, process(o))
		}
		ops[i].ClientId = len(processes) - 1
	}
	return processes
}

// labelRows makes porcupine's page label its rows with their processes. The page has no option for
// that: its script measures and prints the position of each row.
func labelRows(page string, processes []int) string {
	label := strings.ReplaceAll(fmt.Sprint(processes), " ", ",") + "[i]"
	return strings.NewReplacer(
		"i < realClients ? i.toString() :", "i < realClients ? "+label+".toString() :",
		"i < realClients ? i :", "i < realClients ? "+label+" :",
	).Replace(page)
}
