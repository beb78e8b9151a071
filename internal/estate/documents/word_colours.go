package documents

import (
	"encoding/xml"
	"slices"
	"strings"
)

// A wordPaint is what colours a text. Styles are looked up at the end, since they may come after the text.
type wordPaint struct {
	direct                paint
	run, paragraph, table string // their styles
	highlighted           bool
}

// inspectColour notes an element that sets a colour.
func (w *wordInspector) inspectColour(open []wordElement, e xml.StartElement) {
	set := paintOfProperty(e)
	if set == (paint{}) || len(open) == 0 {
		return
	}

	owner := &open[max(len(open)-2, 0)] // properties lie within an element of their own
	isPartOfTable := slices.ContainsFunc(open, func(e wordElement) bool { return e.name == "tblStylePr" })

	switch {
	case isPartOfTable && len(open) > 1 && set.ground != "": // such as its first row
		w.paints[open[1].styleID] = paint{ground: unknownColour}
	case owner.name == "style":
		w.paints[owner.styleID] = set.over(w.paints[owner.styleID])
	case e.Name.Local == "highlight": // it lies over any shading, and an automatic colour stays black on it
		owner.paint = paint{ink: owner.paint.ink, ground: set.ground}
		owner.highlighted = true
	default:
		owner.paint = owner.paint.over(set)
	}
}

func paintOfProperty(e xml.StartElement) paint {
	colourIn := func(attribute string) string {
		name := strings.ToLower(xmlAttribute(e, attribute))
		if name == "auto" || name == "none" {
			return ""
		}

		return name
	}

	switch name := e.Name.Local; {
	case name == "color":
		return paint{ink: colourIn("val")}
	case name == "highlight":
		return paint{ground: colourIn("val")}
	case name == "background", name == "shd" && xmlAttribute(e, "val") == "solid":
		return paint{ground: colourIn("color")}
	case name == "shd":
		return paint{ground: colourIn("fill")}
	default:
		return paint{}
	}
}

func (w *wordInspector) notePaint(open []wordElement) {
	var p wordPaint
	for _, e := range open {
		p.direct = e.paint.over(p.direct)
		p.highlighted = p.highlighted || e.highlighted

		switch e.name {
		case "r":
			p.run = e.style
		case "p":
			p.paragraph = e.style
		case "tbl":
			p.table = e.style
		}
	}

	w.usedPaints[p] = true
}

func (w *wordInspector) inspectPaints() {
	for used := range w.usedPaints {
		p := used.direct
		for _, style := range []string{used.run, used.paragraph, used.table} {
			for i := 0; i < maxWordNesting && style != ""; i++ { // styles can be based on each other
				p = p.over(w.paints[style])
				style = w.bases[style]
			}
		}

		turnsWhite := p.ink == "" && !used.highlighted // on dark shading
		if p.hides() && !turnsWhite {
			w.miss(sameColour, "")
		}
	}
}
