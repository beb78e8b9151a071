package documents

import (
	"cmp"
	"encoding/xml"
	"slices"
)

// highlights has the colours that Word gives by name, other than black and white.
var highlights = map[string]string{
	"yellow": "ffff00", "green": "00ff00", "cyan": "00ffff", "magenta": "ff00ff", "blue": "0000ff", "red": "ff0000",
	"darkblue": "000080", "darkcyan": "008080", "darkgreen": "008000", "darkmagenta": "800080", "darkred": "800000",
	"darkyellow": "808000", "darkgray": "808080", "lightgray": "c0c0c0",
}

const (
	automatic    = "auto"  // black, or white on dark shading
	defaultStyle = "\x00d" // stands for the document's defaults. No style has this name
)

// A wordPaint has the colours that an element or a style sets. A highlight lies over any shading.
type wordPaint struct {
	paint
	highlight string
}

func (p wordPaint) over(outer wordPaint) wordPaint {
	return wordPaint{p.paint.over(outer.paint), cmp.Or(p.highlight, outer.highlight)}
}

func (p wordPaint) hides() bool {
	if p.ink == automatic {
		p.ink = ""
	}
	if p.highlight != "" {
		return paint{ink: p.ink, ground: p.highlight}.hides()
	}

	return p.ink != "" && p.paint.hides()
}

// paintedElements has the elements that colour a text, from the innermost outwards.
var paintedElements = [...]string{"r", "p", "tc", "tbl", "document"}

// A paintStack has what each of them sets. Styles are looked up at the end, since they may come after the text.
type paintStack [len(paintedElements)]struct {
	wordPaint
	style string
}

// inspectColour notes an element that sets a colour.
func (w *wordInspector) inspectColour(open []wordElement, e xml.StartElement) {
	set := paintOfProperty(e)
	if set == (wordPaint{}) || len(open) == 0 {
		return
	}

	owner := &open[max(len(open)-2, 0)] // properties lie within an element of their own
	isPartOfTable := slices.ContainsFunc(open, func(e wordElement) bool { return e.name == "tblStylePr" })

	switch {
	case isPartOfTable && len(open) > 1 && set.ground != "": // such as its first row
		w.paints[open[1].styleID] = wordPaint{paint: paint{ground: unknownColour}}
	case owner.name == "rPrDefault":
		w.paints[defaultStyle] = set.over(w.paints[defaultStyle])
	case owner.name == "style":
		w.paints[owner.styleID] = set.over(w.paints[owner.styleID])
	default:
		owner.paint = set.over(owner.paint)
	}
}

func paintOfProperty(e xml.StartElement) (p wordPaint) {
	value := colourName(xmlAttribute(e, "val"))

	switch name := e.Name.Local; {
	case name == "color":
		p.ink = value
	case name == "highlight" && value != "none":
		p.highlight = cmp.Or(highlights[value], value)
	case name == "background", name == "shd" && value == "solid":
		p.ground = colourName(xmlAttribute(e, "color"))
	case name == "shd":
		p.ground = colourName(xmlAttribute(e, "fill"))
	}

	if p.ground == automatic {
		p.ground = ""
	}

	return p
}

func (w *wordInspector) notePaint(open []wordElement, text string) {
	var stack paintStack
	for _, e := range open {
		if i := slices.Index(paintedElements[:], e.name); i >= 0 {
			stack[i].wordPaint = e.paint.over(stack[i].wordPaint)
			stack[i].style = e.style
		}
	}

	stack[1].style = cmp.Or(stack[1].style, "Normal")
	stack[len(stack)-1].style = defaultStyle
	w.usedPaints[stack] = text
}

func (w *wordInspector) inspectPaints() {
	var hidden []string
	for stack, text := range w.usedPaints {
		var p wordPaint
		for _, layer := range stack {
			p = p.over(layer.wordPaint)
			for style := range w.lineage(layer.style) {
				p = p.over(w.paints[style])
			}
		}

		if p.hides() {
			hidden = append(hidden, text)
		}
	}

	if len(hidden) > 0 {
		w.miss(sameColour, slices.Min(hidden))
	}
}
