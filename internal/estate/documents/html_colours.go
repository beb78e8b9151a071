package documents

import (
	"cmp"
	"strings"

	"golang.org/x/net/html"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

var (
	firstValue  = lazy.Regexp(`^[^\s(]+(\(([^()]|\([^()]*\))*\))?`)
	notAColour  = lazy.Regexp(`^((none|[\w-]*repeat[\w-]*|scroll|fixed|center|top|left|right|bottom|0|[\d.]+(%|\w*[g-z]\w*))(\s+|$))+`) // in a background; a bare 1a1a1a is a colour
	variableUse = lazy.Regexp(`^var\(\s*(--[^\s,)]+)\s*(?:,\s*(.*))?\)$`)
	noAlpha     = lazy.Regexp(`^rgba?\((\s*\d+[\s,/]+){3}0\s*\)$`)
)

const longestValue = 256 // bytes

// colourIn remembers its answers, since one rule may give its value to every element.
func (c cascade) colourIn(value string) string {
	value = value[:min(len(value), longestValue)]

	if _, known := c.colours[value]; !known {
		c.colours[value] = c.firstColour(value)
	}

	return c.colours[value]
}

// firstColour returns the first colour in a value. A variable that the page gives several values stays a name.
func (c cascade) firstColour(value string) string {
	const mostVariables = 8 // that stand for each other

	colour := firstValue.FindString(notAColour.ReplaceAllString(value, ""))
	for range mostVariables {
		if use := variableUse.FindStringSubmatch(colour[:min(len(colour), longestValue)]); use != nil && c.variables[use[1]] != unknownColour {
			colour = cmp.Or(c.variables[use[1]], use[2], colour)
		}
	}

	switch colour = colourName(colour); {
	case colour == "inherit", colour == "unset":
		return ""
	case noAlpha.MatchString(colour):
		return transparent
	default:
		return colour
	}
}

// paintOf returns the colours that an element sets, by its attributes and by the effect of its styles.
func (c cascade) paintOf(n *html.Node, e effect) paint {
	byAttributes := paint{ground: colourName(attribute(n, "bgcolor"))}
	switch n.Data {
	case "a":
		byAttributes.ink = "blue"
	case "font":
		byAttributes.ink = colourName(attribute(n, "color"))
	case "body":
		byAttributes.ink = colourName(attribute(n, "text"))
	}

	p := paint{ink: c.colourIn(e.ink), ground: c.colourIn(e.ground)}.over(byAttributes)

	switch {
	case e.look&pictured != 0, attribute(n, "background") != "":
		p.ground = unknownColour
	case p.ground == transparent, p.ground == "initial", p.ground == "none":
		p.ground = ""
	}

	switch {
	case e.look&paintedLetters != 0:
		p.ink = unknownColour
	case p.ink == "initial", p.ink == "windowtext":
		p.ink = "black"
	}

	return p
}

// hiddenTexts returns the texts that have the colour of their background, with or without the rules that could not be judged.
func (c cascade) hiddenTexts(page *html.Node) map[*html.Node]bool {
	hidden := map[*html.Node]bool{}

	var visit func(n *html.Node, sure, possible paint)
	visit = func(n *html.Node, sure, possible paint) {
		if n.Type == html.TextNode && strings.TrimSpace(n.Data) != "" && (sure.hides() || possible.hides()) {
			hidden[n] = true
		}
		if n.Type == html.ElementNode {
			sure = c.paintOf(n, c.of(n).effect).over(sure)
			possible = c.paintOf(n, c.of(n).possible).over(possible)
		}

		for child := range n.ChildNodes() {
			visit(child, sure, possible)
		}
	}
	visit(page, paint{}, paint{})

	return hidden
}

// reportHidden reports the hidden texts that are still in the page's content.
func reportHidden(content *html.Node, hidden map[*html.Node]bool, r *reading) {
	for n := range content.Descendants() {
		if hidden[n] {
			r.miss(sameColour, n.Data)
		}
	}
}
