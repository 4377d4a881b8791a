package jepsenstore

import (
	"bufio"
	"fmt"
	"image"
	"maps"
	"math"
	"slices"
	"time"

	"maelraft/internal/bench/history"
)

// plot is a chart of values over the time of a test.
type plot struct {
	title, unit string
	logarithmic bool
	connected   bool // lines join the points of a series
	series      []series
}

type series struct {
	name   string
	shape  int
	ink    ink
	points []point
}

type point struct{ seconds, value float64 }

var outcomes = []struct {
	history.Outcome
	ink ink
}{{history.OK, okInk}, {history.Info, infoInk}, {history.Fail, failInk}}

// byFunction returns the sorted names of the functions, and the operations of each.
func byFunction(h *history.History) ([]string, map[string][]*history.Op) {
	ops := map[string][]*history.Op{}
	for _, o := range clientOps(h) {
		f := o.Entry().F
		ops[f] = append(ops[f], o)
	}
	return slices.Sorted(maps.Keys(ops)), ops
}

// byOutcome returns a series for each function and outcome that occurs.
func byOutcome(h *history.History, points func([]*history.Op) []point) (all []series) {
	names, ops := byFunction(h)
	for shape, f := range names {
		for _, outcome := range outcomes {
			some := slices.DeleteFunc(slices.Clone(ops[f]),
				func(o *history.Op) bool { return o.Outcome != outcome.Outcome })
			if len(some) > 0 {
				name := f + " " + string(outcome.Outcome)
				all = append(all, series{name, shape, outcome.ink, points(some)})
			}
		}
	}
	return all
}

// latency is in milliseconds, and positive, as a logarithmic axis requires.
func latency(o *history.Op) float64 {
	return max(o.Returned.Time-o.Invoked.Time, time.Microsecond).Seconds() * 1000
}

// duration returns the time of the last event, in seconds.
func duration(h *history.History) float64 {
	var end time.Duration
	for _, o := range h.Ops {
		end = max(end, o.Returned.Time)
	}
	return end.Seconds()
}

// interval returns the width of the buckets of rates and quantiles, in seconds.
func interval(h *history.History) float64 { return max(math.Ceil(duration(h)/30), 1) }

func writeRawLatencies(w *bufio.Writer, r Run) error {
	all := byOutcome(r.History, func(ops []*history.Op) []point {
		points := make([]point, len(ops))
		for i, o := range ops {
			points[i] = point{o.Invoked.Time.Seconds(), latency(o)}
		}
		return points
	})
	p := plot{title: "latency", unit: "Latency (ms)", logarithmic: true, series: all}
	return p.draw(r.History).encode(w)
}

func writeLatencyQuantiles(w *bufio.Writer, r Run) error {
	p := plot{title: "latency", unit: "Latency (ms)", logarithmic: true, connected: true}
	names, ops := byFunction(r.History)
	width := interval(r.History)
	for shape, f := range names {
		buckets := map[int][]float64{}
		for _, o := range ops[f] {
			bucket := int(o.Invoked.Time.Seconds() / width)
			buckets[bucket] = append(buckets[bucket], latency(o))
		}
		for _, latencies := range buckets {
			slices.Sort(latencies)
		}
		for i, q := range []float64{0.5, 0.95, 0.99, 1} {
			s := series{name: fmt.Sprint(f, " ", q), shape: shape, ink: quantileInk + ink(i)}
			for _, bucket := range slices.Sorted(maps.Keys(buckets)) {
				n := len(buckets[bucket])
				value := buckets[bucket][min(int(float64(n)*q), n-1)]
				s.points = append(s.points, point{(float64(bucket) + 0.5) * width, value})
			}
			p.series = append(p.series, s)
		}
	}
	return p.draw(r.History).encode(w)
}

func writeRates(w *bufio.Writer, r Run) error {
	width := interval(r.History)
	buckets := max(int(math.Round(duration(r.History)/width)), 1) // a short rest joins the last one
	all := byOutcome(r.History, func(ops []*history.Op) []point {
		points := make([]point, buckets)
		for i := range points {
			points[i].seconds = (float64(i) + 0.5) * width
		}
		for _, o := range ops {
			points[min(int(o.Returned.Time.Seconds()/width), buckets-1)].value += 1 / width
		}
		return points
	})
	p := plot{title: "rate", unit: "Throughput (hz)", connected: true, series: all}
	return p.draw(r.History).encode(w)
}

// axes returns axes that cover all points.
func (p plot) axes(end float64) (x, y axis) {
	least, most := math.Inf(1), 0.0
	for _, s := range p.series {
		for _, at := range s.points {
			end, least, most = max(end, at.seconds), min(least, at.value), max(most, at.value)
		}
	}
	if p.logarithmic && most > 0 {
		return linearAxis(end), logAxis(least, most)
	}
	return linearAxis(end), linearAxis(most)
}

func (p plot) draw(h *history.History) canvas {
	c, end := newCanvas(), duration(h)
	x, y := p.axes(end)
	column := func(seconds float64) int { return x.place(seconds, frameLeft, frameRight) }
	faults := shades(h, end)
	for i, s := range faults { // each kind has its own row, because faults overlap
		height := (frameBottom - frameTop) / len(faults)
		top := frameTop + i*height
		for _, period := range s.periods {
			c.fill(image.Rect(column(period[0]), top, column(period[1]), top+height), s.ink)
		}
	}
	c.frame(x, y)
	c.text(image.Pt((frameLeft+frameRight)/2, frameTop/2), alignCenter, h.Workload+" "+p.title)
	c.text(image.Pt(textHeight, frameTop/2), alignLeft, p.unit)
	for _, s := range p.series {
		var last image.Point
		for i, at := range s.points {
			here := image.Pt(column(at.seconds), y.place(at.value, frameBottom, frameTop))
			c.marker(here, s.shape, s.ink)
			if p.connected && i > 0 {
				c.line(last, here, s.ink)
			}
			last = here
		}
	}
	c.legend(p.series, faults)
	return c
}

// frame draws the grid, the labels of the ticks, and the border.
func (c canvas) frame(x, y axis) {
	for _, tick := range x.ticks {
		at := image.Pt(x.place(tick, frameLeft, frameRight), frameBottom)
		c.line(at, image.Pt(at.X, frameTop), gridInk)
		c.text(at.Add(image.Pt(0, textHeight)), alignCenter, tickLabel(tick))
	}
	for _, tick := range y.ticks {
		at := image.Pt(frameLeft, y.place(tick, frameBottom, frameTop))
		c.line(at, image.Pt(frameRight, at.Y), gridInk)
		c.text(at.Sub(image.Pt(textHeight/2, 0)), alignRight, tickLabel(tick))
	}
	c.polygon(image.Point{}, []image.Point{
		{frameLeft, frameTop}, {frameRight, frameTop}, {frameRight, frameBottom}, {frameLeft, frameBottom},
	}, black)
	c.text(image.Pt((frameLeft+frameRight)/2, plotHeight-textHeight), alignCenter, "Time (s)")
}

func (c canvas) legend(all []series, faults []shade) {
	at, indent := image.Pt(frameRight+textHeight, frameTop), image.Pt(textHeight, 0)
	for _, s := range all {
		c.marker(at, s.shape, s.ink)
		c.text(at.Add(indent), alignLeft, s.name)
		at.Y += textHeight
	}
	for _, s := range faults {
		c.fill(image.Rectangle{Min: at, Max: at}.Inset(-2*markerRadius), s.ink)
		c.text(at.Add(indent), alignLeft, s.fault)
		at.Y += textHeight
	}
}

// shade is how the plots show one kind of fault.
type shade struct {
	fault   string
	ink     ink
	periods [][2]float64 // the start and the end of each fault, in seconds
}

// shades returns the kinds of fault that a history has, with their periods up to end.
func shades(h *history.History, end float64) (all []shade) {
	for _, s := range []shade{
		{fault: "partition", ink: partitionInk},
		{fault: "kill", ink: killInk},
		{fault: "pause", ink: pauseInk},
	} {
		if s.periods = faultPeriods(h, s.fault, end); len(s.periods) > 0 {
			all = append(all, s)
		}
	}
	return all
}

// faultPeriods returns the start and the end of each fault of a kind, in seconds and up to end.
func faultPeriods(h *history.History, fault string, end float64) (periods [][2]float64) {
	active := false
	for _, n := range h.Notes {
		at := min(n.Time.Seconds(), end)
		switch {
		case n.F == "start-"+fault && !active:
			periods = append(periods, [2]float64{at, end})
			active = true
		case n.F == "stop-"+fault && active:
			periods[len(periods)-1][1] = at
			active = false
		}
	}
	return periods
}
