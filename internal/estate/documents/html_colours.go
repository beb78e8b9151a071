package documents

import (
	"strings"

	"golang.org/x/net/html"

	"github.com/seat-tenure/tenure/internal/support/lazy"
)

var (
	inkDeclaration    = lazy.Regexp(`(?:^|[\s;])color\s*:\s*([^;!]+)`)
	groundDeclaration = lazy.Regexp(`(?:^|[\s;])background(?:-color)?\s*:\s*([^;!]+)`)
	groundPicture     = lazy.Regexp(`background(-image)?\s*:[^;]*(url|gradient)\(`)
	clipsToText       = lazy.Regexp(`background-clip\s*:\s*text`)
	firstValue        = lazy.Regexp(`^[^\s(]+(\([^)]*\))?`)
	noAlpha           = lazy.Regexp(`^rgba?\((\s*\d+[\s,/]+){3}0\s*\)$`)
)

// parsePaint reads the colours of some declarations.
func parsePaint(style string) paint {
	style = strings.ToLower(style)
	p := paint{ink: lastColour(inkDeclaration, style), ground: lastColour(groundDeclaration, style)}

	switch {
	case groundPicture.MatchString(style):
		p.ground = unknownColour
	case p.ground == transparent, p.ground == "initial", p.ground == "none":
		p.ground = ""
	}

	switch {
	case clipsToText.MatchString(style): // the letters show the background
		p.ink = unknownColour
	case p.ink == "initial", p.ink == "windowtext":
		p.ink = "black"
	}

	return p
}

func lastColour(declaration *lazy.Pattern, style string) (value string) {
	for _, m := range declaration.FindAllStringSubmatch(style, -1) {
		value = firstValue.FindString(m[1])
	}

	switch {
	case value == "inherit", value == "unset":
		return ""
	case noAlpha.MatchString(value):
		return transparent
	default:
		return colourName(value)
	}
}

// paintOf returns the colours that an element sets.
func (c cascade) paintOf(n *html.Node) paint {
	byAttributes := paint{ground: colourName(attribute(n, "bgcolor"))}
	switch n.Data {
	case "a":
		byAttributes.ink = "blue"
	case "font":
		byAttributes.ink = colourName(attribute(n, "color"))
	case "body":
		byAttributes.ink = colourName(attribute(n, "text"))
	}
	if attribute(n, "background") != "" {
		byAttributes.ground = unknownColour
	}

	return parsePaint(attribute(n, "style")).over(c[n].paint).over(byAttributes)
}

// hiddenTexts returns the texts that have the colour of their background.
func (c cascade) hiddenTexts(page *html.Node) map[*html.Node]bool {
	hidden := map[*html.Node]bool{}

	var visit func(*html.Node, paint)
	visit = func(n *html.Node, outer paint) {
		if n.Type == html.TextNode && strings.TrimSpace(n.Data) != "" && outer.hides() {
			hidden[n] = true
		}
		if n.Type == html.ElementNode {
			outer = c.paintOf(n).over(outer)
		}

		for child := range n.ChildNodes() {
			visit(child, outer)
		}
	}
	visit(page, paint{})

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
