package jepsenstore

import (
	"image"
	"image/color"
	"image/png"
	"io"
	"math"
	"strconv"

	"golang.org/x/image/font/basicfont"
	"golang.org/x/image/math/fixed"
)

// ink is an index into the palette. One byte per pixel keeps a plot small and quick to encode.
type ink = uint8

const (
	white ink = iota
	black
	gridInk
	partitionInk
	killInk
	pauseInk
	okInk
	infoInk
	failInk
	quantileInk // the first of four
)

// palette has Jepsen's colors for outcomes and quantiles, and tints of those for faults.
var palette = color.Palette{
	rgb(0xffffff), rgb(0x000000), rgb(0xe4e4e4),
	rgb(0xf5edcb), rgb(0xf5d6d4), rgb(0xd4dcf5),
	rgb(0x5aa7f0), rgb(0xffa400), rgb(0xff1e90),
	rgb(0x2e8b57), rgb(0x1e50e0), rgb(0xa020f0), rgb(0xe02020),
}

func rgb(hex uint32) color.Color {
	return color.RGBA{R: uint8(hex >> 16), G: uint8(hex >> 8), B: uint8(hex), A: 0xff}
}

// The size of a plot, which is Jepsen's, and the edges of its frame, in pixels.
const (
	plotWidth, plotHeight    = 900, 400
	frameLeft, frameRight    = 80, 730
	frameTop, frameBottom    = 40, 350
	markerRadius, textHeight = 3, 14
)

var face = basicfont.Face7x13

// canvas draws lines, markers and text.
type canvas struct{ *image.Paletted }

func newCanvas() canvas {
	return canvas{image.NewPaletted(image.Rect(0, 0, plotWidth, plotHeight), palette)}
}

func (c canvas) encode(w io.Writer) error { return png.Encode(w, c.Paletted) }

func (c canvas) line(from, to image.Point, with ink) {
	d := to.Sub(from)
	steps := max(d.X, -d.X, d.Y, -d.Y, 1)
	for i := range steps + 1 {
		p := from.Add(d.Mul(i).Div(steps))
		c.SetColorIndex(p.X, p.Y, with)
	}
}

func (c canvas) polygon(origin image.Point, corners []image.Point, with ink) {
	for i, corner := range corners {
		c.line(origin.Add(corner), origin.Add(corners[(i+1)%len(corners)]), with)
	}
}

func (c canvas) fill(r image.Rectangle, with ink) {
	for y := r.Min.Y; y <= r.Max.Y; y++ {
		c.line(image.Pt(r.Min.X, y), image.Pt(r.Max.X, y), with)
	}
}

// markers has the corners of the shapes that tell functions apart.
var markers = func() [][]image.Point {
	const r = markerRadius
	return [][]image.Point{
		{{-r, -r}, {r, -r}, {r, r}, {-r, r}},
		{{0, -r}, {r, 0}, {0, r}, {-r, 0}},
		{{0, -r}, {r, r}, {-r, r}},
		{{-r, -r}, {r, r}, {0, 0}, {r, -r}, {-r, r}, {0, 0}},
		{{0, r}, {r, -r}, {-r, -r}},
		{{-r, 0}, {r, 0}, {0, 0}, {0, -r}, {0, r}, {0, 0}},
	}
}()

func (c canvas) marker(at image.Point, shape int, with ink) {
	c.polygon(at, markers[shape%len(markers)], with)
}

// Alignments of text: the share of its width that lies left of its position.
const (
	alignLeft   = 0
	alignCenter = 0.5
	alignRight  = 1
)

// text writes a line that is vertically centered on a point.
func (c canvas) text(at image.Point, align float64, text string) {
	dot := fixed.P(at.X-int(align*float64(len(text)*face.Advance)), at.Y+face.Ascent/2-1)
	for _, r := range text {
		box, mask, origin, advance, _ := face.Glyph(dot, r)
		for y := range box.Dy() {
			for x := range box.Dx() {
				if _, _, _, alpha := mask.At(origin.X+x, origin.Y+y).RGBA(); alpha > 0 {
					c.SetColorIndex(box.Min.X+x, box.Min.Y+y, black)
				}
			}
		}
		dot.X += advance
	}
}

// axis maps values to pixels.
type axis struct {
	ticks       []float64 // the first and the last are the ends of the axis
	logarithmic bool
}

// linearAxis covers 0 to most, with round ticks.
func linearAxis(most float64) axis {
	most = max(most, 1)
	step := math.Pow(10, math.Floor(math.Log10(most)))
	switch {
	case most <= 2*step:
		step /= 5
	case most <= 5*step:
		step /= 2
	}
	a := axis{}
	for i := range int(math.Ceil(most/step)) + 1 {
		a.ticks = append(a.ticks, float64(i)*step)
	}
	return a
}

// logAxis covers two positive values, with a tick at each power of ten.
func logAxis(least, most float64) axis {
	a := axis{logarithmic: true}
	for power := math.Floor(math.Log10(least)); power <= math.Floor(math.Log10(most))+1; power++ {
		a.ticks = append(a.ticks, math.Pow(10, power))
	}
	return a
}

// place returns the pixel of a value on an axis that runs between two pixels.
func (a axis) place(value float64, from, to int) int {
	low, high := a.ticks[0], a.ticks[len(a.ticks)-1]
	if a.logarithmic {
		value, low, high = math.Log(value), math.Log(low), math.Log(high)
	}
	return from + int(math.Round((value-low)/(high-low)*float64(to-from)))
}

// tickLabel rounds away the error of the multiplication that made a tick.
func tickLabel(tick float64) string { return strconv.FormatFloat(tick, 'f', -1, 32) }
