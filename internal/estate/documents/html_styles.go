package documents

import (
	"cmp"
	"slices"
	"strings"

	"github.com/JohannesKaufmann/dom"
	"golang.org/x/net/html"
)

// This file writes into a page what its styles say about its text, and reports what it cannot write.

const (
	hiddenText    = "it may hide text, which the agent reads all the same"
	mayHideText   = "a style that could not be judged may hide text, which the agent reads all the same"
	mayStrikeText = "a style that could not be judged may strike out text; use <del>"
	tooManyStyles = "it has too many styles to check them for hidden or struck-out text; divide it, or remove the rules that it does not use"
)

// listTypes has the attribute that says the same as each style of a list.
var listTypes = map[look]string{decimal: "1", lowerAlpha: "a", upperAlpha: "A", lowerRoman: "i", upperRoman: "I"}

// apply replaces styles with the elements that say the same.
func (c cascade) apply(page *html.Node, r *reading) {
	takesNoColumn := func(n *html.Node) bool {
		return named("td", "th")(n) && c.of(n).own&concealed != 0 // a class often hides it only on small screens
	}
	for _, n := range outermost(page, takesNoColumn) {
		r.miss("a hidden cell was left out", dom.CollectText(n))
		dom.RemoveNode(n)
	}

	c.reportHiding(page, r)
	c.reportUnapplied(page, r)

	for _, n := range outermost(page, func(n *html.Node) bool { return c.has(n, struckOut) || named("del", "s", "strike")(n) }) {
		strikeOut(n)
		if c.has(n, notStruck) {
			r.miss("its styles disagree on whether text is struck out; use <del>", dom.CollectText(n))
		}
	}
	for _, n := range outermost(page, func(n *html.Node) bool { return c.has(n, superscript) || named("sup")(n) }) {
		slash := n.NextSibling
		isFraction := slash != nil && slices.Contains([]string{"/", "⁄"}, slash.Data) && dom.NodeName(slash.NextSibling) == "sub"
		if isFraction {
			n.InsertBefore(textNode(" "), n.FirstChild)
		} else if hasText(n) {
			n.InsertBefore(textNode("^"), n.FirstChild)
		}
	}

	for _, list := range dom.FindAllNodes(page, named("ol", "ul")) {
		c.applyToList(list, r)
	}
}

// reportHiding keeps hidden text, since the answers of a FAQ often are hidden until somebody clicks. It reports the text
// unless the page says that something opens it.
func (c cascade) reportHiding(page *html.Node, r *reading) {
	opened := map[string]bool{}
	for n := range page.Descendants() {
		for id := range strings.FieldsSeq(attribute(n, "aria-controls") + " " + attribute(n, "popovertarget")) {
			opened[id] = true
		}
	}

	// closed returns the outermost elements with text that match, and that nothing opens.
	closed := func(matches func(*html.Node) bool) []*html.Node {
		found := outermost(page, func(n *html.Node) bool {
			opens := opened[attribute(n, "id")] || attribute(n, "role") == "tabpanel" || attribute(n, "hidden") == "until-found"

			return !opens && matches(n)
		})

		return slices.DeleteFunc(found, func(n *html.Node) bool { return !hasText(n) })
	}

	for _, n := range closed(func(n *html.Node) bool { return hasAttribute(n, "popover") || c.has(n, concealed) }) {
		r.miss(hiddenText, dom.CollectText(n))
		pad(n)
	}

	// The others get no blanks, since an animation may fade a word in letter by letter.
	for _, n := range closed(func(n *html.Node) bool { return c.of(n).mayHave().hides() }) {
		if s := c.of(n); s.look.hides() || hasAttribute(n, "popover") {
			r.miss(hiddenText, dom.CollectText(n))
		} else {
			r.miss(mayHideText, cmp.Or(s.doubt, dom.CollectText(n)))
		}
	}
}

// reportUnapplied reports the styles that may change what text says, and that cannot be written as text.
func (c cascade) reportUnapplied(page *html.Node, r *reading) {
	for n := range page.Descendants() {
		s := c.of(n)
		unsure := s.doubtful &^ s.look

		if s.decorations&generated != 0 {
			r.miss("text that a style adds was not read", startTag(n))
		}
		if s.decorations.crosses() {
			r.miss("a style may draw a line through text; use <del>", startTag(n))
		}
		if unsure&(struckOut|superscript) != 0 && !named("del", "s", "strike", "sup")(n) {
			r.miss("a style that strikes out or raises text was not applied; use <del> or <sup>", startTag(n))
		}
		if unsure&labels&^decimal != 0 && named("ol", "ul", "li")(n) {
			r.miss("a style may give a list other labels than 1, 2, 3; use <ol type=a>", startTag(n))
		}
	}
}

// reportRules reports each rule that hides or strikes out, for style sheets whose elements are not known: those in files of
// their own, and those in Markdown, which only the site's generator turns into elements.
func (r *reading) reportRules(sources ...string) {
	s := sheet{variables: map[string]string{}, effort: &r.effort}
	for _, source := range sources {
		s.add(source, "", place{})
	}

	for _, rule := range s.rules {
		e := rule.important.over(rule.normal)
		switch possible := e.look | e.maybe; {
		case rule.decorates:
		case possible.hides():
			r.miss(mayHideText, rule.source)
		case possible&struckOut != 0:
			r.miss(mayStrikeText, rule.source)
		}
	}
	if s.effort.exhausted() {
		r.miss(tooManyStyles, "")
	}
}

// startTag names an element so that its author can search for it.
func startTag(n *html.Node) string {
	if class := attribute(n, "class"); class != "" {
		return "<" + n.Data + " class='" + class + "'>"
	}

	return "<" + n.Data + ">"
}

func (c cascade) applyToList(list *html.Node, r *reading) {
	var used look
	for _, item := range dom.AllChildElements(list) {
		used |= cmp.Or(c.of(item).look&labels, c.of(list).look&labels)
	}

	if kind, agree := listTypes[used]; agree {
		list.Data = "ol"
		list.Attr = slices.Insert(list.Attr, 0, html.Attribute{Key: "type", Val: kind})
	} else if used != 0 {
		r.miss("its styles disagree on the labels of a list; use <ol type=a>", dom.CollectText(list))
	}
}

// strikeOut marks each text by itself, since a mark in Markdown cannot span cells or paragraphs.
func strikeOut(n *html.Node) {
	for inner := range n.Descendants() {
		if words := strings.TrimSpace(inner.Data); inner.Type == html.TextNode && words != "" {
			inner.Data = strings.Replace(inner.Data, words, "~~"+words+"~~", 1)
		}
		if alt := attribute(inner, "alt"); alt != "" && named("img")(inner) {
			inner.Attr = slices.Insert(inner.Attr, 0, html.Attribute{Key: "alt", Val: "~~" + alt + "~~"})
		}
	}
}
