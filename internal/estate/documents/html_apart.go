package documents

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/JohannesKaufmann/dom"
	"golang.org/x/net/html"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// A parting is what styles put between two texts.
type parting int

const (
	together   parting = iota
	maybeApart         // by a rule that may not hold there
	beside             // in boxes of their own, which may touch
	onTwoLines
)

// separateByStyles keeps apart what only the styles of its elements tell apart, such as a price and its cents, or words on
// two lines.
func separateByStyles(page *html.Node, styles cascade, r *reading) {
	var last *html.Node // the text before this one on the line
	var since parting

	var visit func(n *html.Node, asItem parting)
	visit = func(n *html.Node, asItem parting) {
		if n.Type == html.TextNode && n.Data != "" {
			if last != nil {
				separateTexts(last, n, since, r)
			}

			last = n
			since = together
		}
		if n.Type != html.ElementNode && n != page {
			return
		}

		breaks := dom.NameIsBlockNode(dom.NodeName(n)) || named("br", "td", "th", "caption", "code")(n)
		own := max(asItem, styles.parting(n, ownLine, onTwoLines))
		passEdge := func() {
			since = max(since, own)
			if breaks {
				last = nil
			}
		}

		passEdge()
		items := styles.parting(n, container, beside)
		for child := n.FirstChild; child != nil && !named("pre", "code")(n); child = child.NextSibling {
			visit(child, items)
		}
		passEdge()
	}
	visit(page, together)
}

// parting returns p if an element has a look.
func (c cascade) parting(n *html.Node, l look, p parting) parting {
	switch s := c.of(n); {
	case s.look&l != 0:
		return p
	case s.doubtful&l != 0:
		return maybeApart
	default:
		return together
	}
}

var (
	loneSign   = lazy.Regexp(`^(\s*[-+−\p{Sc}]|[.,@])$`)
	attachment = lazy.Regexp(`^[.,%@]`)
)

// separateTexts puts a space before the second of two texts if a person would see them apart. It reports a guess.
func separateTexts(first, second *html.Node, between parting, r *reading) {
	end, _ := utf8.DecodeLastRuneInString(first.Data)
	start := firstRune(second.Data)
	bothDigits := unicode.IsDigit(end) && unicode.IsDigit(start)
	belongTogether := loneSign.MatchString(first.Data) || attachment.MatchString(second.Data) // as in $12.50
	lastWord := first.Data[strings.LastIndex(first.Data, " ")+1:]

	switch {
	case unicode.IsSpace(end), unicode.IsSpace(start):
		return
	case bothDigits && (between != together || differInStyle(first.Parent, second.Parent)):
		r.miss("digits in different styles were read as two numbers", lastWord+" "+second.Data)
	case between == maybeApart && !belongTogether:
		r.miss("text that a style may keep apart was read as two words", lastWord+" "+second.Data)
	case between == beside && !belongTogether, between == onTwoLines:
	default:
		return
	}

	second.Data = " " + second.Data
}

func differInStyle(a, b *html.Node) bool {
	shrinks := named("small", "sub", "sup")
	otherTag := a.Data != b.Data && (shrinks(a) || shrinks(b) || a.Parent == b.Parent)

	return a != b && (otherTag || attribute(a, "class") != attribute(b, "class") || attribute(a, "style") != attribute(b, "style"))
}

// reportEmptyBoxes reports a table that only styles make, if it has an empty cell. Its text has no columns.
func reportEmptyBoxes(page *html.Node, styles cascade, r *reading) {
	kindOf := func(n *html.Node) string { return n.Data + "." + attribute(n, "class") + ";" + attribute(n, "style") }
	isBlank := func(n *html.Node) bool { return dom.FirstChildElement(n) == nil && !hasText(n) && wordsOf(n) == "" }

	for _, n := range dom.FindAllNodes(page, func(n *html.Node) bool { return styles.parting(n, container, beside) != together }) {
		items := dom.AllChildElements(n)
		if len(items) < 3 { // one of two is mostly a spacer
			continue
		}

		blank := map[string]bool{}
		filled := map[string]bool{}
		for _, item := range items {
			if isBlank(item) {
				blank[kindOf(item)] = true
			} else {
				filled[kindOf(item)] = true
			}

			if blank[kindOf(item)] && filled[kindOf(item)] {
				r.miss("boxes that may be a table have an empty cell, so its values lose their columns; use <table>", dom.CollectText(n))

				return
			}
		}
	}
}
