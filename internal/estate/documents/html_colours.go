package documents

import (
	"regexp"
	"strings"

	"golang.org/x/net/html"
)

var (
	inkDeclaration    = regexp.MustCompile(`(?:^|[\s;])color\s*:\s*([^;!]+)`)
	groundDeclaration = regexp.MustCompile(`(?:^|[\s;])background(?:-color|-image)?\s*:\s*([^;!]+)`)
)

func paintOf(style string) paint {
	style = strings.ToLower(style)
	valueOf := func(declaration *regexp.Regexp) (value string) {
		for _, m := range declaration.FindAllStringSubmatch(style, -1) {
			value = strings.TrimSpace(m[1])
		}
		if value == "inherit" || value == "none" {
			return ""
		}

		return value
	}

	p := paint{ink: valueOf(inkDeclaration), ground: valueOf(groundDeclaration)}
	if p.ground == "transparent" {
		p.ground = ""
	}

	return p
}

// A palette has the paints of selectors such as ".note".
type palette map[string]paint

// add takes a rule for a class or an id to hold wherever that is. What a rule such as "nav a" does to an a is unknown.
func (p palette) add(selector string, declared paint) {
	last := subject.FindString(selector)
	if i := strings.IndexAny(last, ".#"); i >= 0 && last != selector {
		last = last[i:]
	} else if last != selector {
		last = sometimes + last
		if declared.ink != "" {
			declared.ink = unknownColour
		}
		if declared.ground != "" {
			declared.ground = unknownColour
		}
	}

	p[last] = declared.over(p[last])
}

func (p palette) paintOf(n *html.Node) paint {
	own := p[sometimes+n.Data]
	if named("a")(n) {
		own = own.over(paint{ink: "blue"})
	}

	own = paint{ink: strings.ToLower(attribute(n, "color")), ground: strings.ToLower(attribute(n, "bgcolor"))}.over(own)
	for _, name := range selectorsOf(n) {
		own = p[name].over(own)
	}

	return paintOf(attribute(n, "style")).over(own)
}

// hiddenTexts returns the texts that have the colour of their background.
func (p palette) hiddenTexts(page *html.Node) map[*html.Node]bool {
	hidden := map[*html.Node]bool{}

	var visit func(*html.Node, paint)
	visit = func(n *html.Node, outer paint) {
		if n.Type == html.TextNode && strings.TrimSpace(n.Data) != "" && outer.hides() {
			hidden[n] = true
		}
		if n.Type == html.ElementNode {
			outer = p.paintOf(n).over(outer)
		}

		for child := range n.ChildNodes() {
			visit(child, outer)
		}
	}
	visit(page, paint{})

	return hidden
}

// paletteOf reads the colours of a page's own style sheets.
func paletteOf(page *html.Node) palette {
	p := palette{}
	for selectors, body := range rulesOf(page) {
		if declared := paintOf(body); declared != (paint{}) {
			for selector := range selectorsIn(selectors) {
				p.add(selector, declared)
			}
		}
	}

	return p
}

// reportHidden reports the first of the hidden texts that is still in the page's content.
func reportHidden(content *html.Node, hidden map[*html.Node]bool, r *reading) {
	for n := range content.Descendants() {
		if hidden[n] {
			r.miss(sameColour, "") // a quotation would put it into logs

			return
		}
	}
}
