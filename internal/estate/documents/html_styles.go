package documents

import (
	"fmt"
	"slices"
	"strings"

	"github.com/JohannesKaufmann/dom"
	"golang.org/x/net/html"

	"github.com/seat-tenure/tenure/internal/support/lazy"
)

// A look is a set of the styles that change what text means.
type look uint16

const (
	struckOut look = 1 << iota
	superscript
	concealed
	notStruck
	generated // text that a style adds
	faded     // it may be hidden or cut off, or only at the start of an animation
	ownLine   // it may stand on a line of its own
	container // each of its children is a box of its own
	crossing  // a line is laid across it, halfway up
	decimal
	lowerAlpha
	upperAlpha
	lowerRoman
	upperRoman
)

// listTypes has the attribute that says the same as each style of a list.
var listTypes = []struct {
	look
	kind string
}{{decimal, "1"}, {lowerAlpha, "a"}, {upperAlpha, "A"}, {lowerRoman, "i"}, {upperRoman, "I"}}

// Patterns of declarations.
const (
	vanishing   = `(^|[\s;])(opacity|font-size)\s*:\s*0(\.0*)?(%|px|pt|r?em)?\s*(;|!|$)`
	offScreen   = `(^|[\s;])(left|top|text-indent)\s*:\s*-(999|\d{4})`
	fixedHeight = `(^|[\s;])(max-)?height\s*:\s*([\d.]+(pt|r?em)|([02-9]|\d\d+)(\.\d+)?px|0\s*(;|!|$))` // 1px is for screen readers
	clipping    = `overflow(-y)?\s*:\s*(hidden|clip)`
	halfwayDown = `(^|[\s;])(top|bottom)\s*:\s*(calc\(\s*)?([3-6]\d%|0?\.[4-7]\d*em)`
	thinLine    = `border-(top|bottom)\s*:|(^|[\s;])height\s*:\s*([1-4]px|0?\.\d+r?em)`
)

func inAnyOrder(a, b string) string {
	return fmt.Sprintf(`(?s:(%s).*(%s)|(%[2]s).*(%[1]s))`, a, b)
}

var (
	declarations = map[look]*lazy.Pattern{
		struckOut:   lazy.Regexp(`text-decoration[^;]*line-through`),
		notStruck:   lazy.Regexp(`text-decoration[^;]*(none|underline)`),
		generated:   lazy.Regexp(`(^|[\s;])content\s*:[^;]*(counter|attr\(|["'][^"'\\;]*[\pL\pN\pS][^"';]*["']|\\27|\\20ac)`),
		decimal:     lazy.Regexp(`list-style[^;]*decimal`),
		lowerAlpha:  lazy.Regexp(`list-style[^;]*lower-(alpha|latin)`),
		upperAlpha:  lazy.Regexp(`list-style[^;]*upper-(alpha|latin)`),
		lowerRoman:  lazy.Regexp(`list-style[^;]*lower-roman`),
		upperRoman:  lazy.Regexp(`list-style[^;]*upper-roman`),
		faded:       lazy.Regexp(strings.Join([]string{vanishing, offScreen, inAnyOrder(fixedHeight, clipping), `line-clamp`}, "|")),
		crossing:    lazy.Regexp(inAnyOrder(halfwayDown, thinLine)),
		ownLine:     lazy.Regexp(`display\s*:\s*(block|flex|grid|list-item|table)`),
		container:   lazy.Regexp(`display\s*:\s*(inline-)?(flex|grid)`),
		superscript: lazy.Regexp(`vertical-align\s*:\s*super`),
		concealed:   lazy.Regexp(`display\s*:\s*none|(^|[\s;])visibility\s*:\s*hidden`),
	}
)

const hiddenText = "it may hide text, which the agent reads all the same"

// lookOf returns those of the wanted looks that some declarations give.
func lookOf(style string, wanted look) (l look) {
	style = strings.ToLower(style)
	for one, declaration := range declarations {
		if one&wanted != 0 && declaration.MatchString(style) {
			l |= one
		}
	}

	return l
}

// A sheet has the looks of classes and ids, by selectors such as ".old".
type sheet map[string]look

// sheetOf reads the simple rules of a page's own style sheets. It reports the others that may matter.
func sheetOf(page *html.Node, r *reading) sheet {
	s := sheet{ // Tailwind's and Bootstrap's
		".line-through": struckOut, ".hidden": concealed, ".block": ownLine, ".flex": ownLine | container, ".grid": ownLine | container,
		".text-decoration-line-through": struckOut, ".d-none": concealed, ".d-block": ownLine, ".d-flex": ownLine | container,
	}

	used := map[string]bool{}
	for n := range page.Descendants() {
		for _, name := range selectorsOf(n) {
			used[name] = true
		}
		for _, a := range n.Attr {
			if n.FirstChild != nil && a.Key != "hidden" { // apply knows that one
				used["["+a.Key] = true
			}
		}
	}

	for selectors, body := range rulesOf(page) {
		if l := lookOf(body, ^(ownLine | container)); l != 0 {
			for selector := range selectorsIn(selectors) {
				s.add(selector, l, used, r)
			}
		}
	}

	return s
}

// add takes a rule if the page uses its selector.
func (s sheet) add(selector string, l look, used map[string]bool, r *reading) {
	bare := pseudoElement.ReplaceAllString(selector, "")
	if l&(struckOut|superscript) != 0 {
		bare = narrowing.ReplaceAllString(bare, "")
	}

	if m := byAttribute.FindStringSubmatch(selector); m != nil && l&(concealed|faded) != 0 && used[strings.ToLower(m[1])] {
		r.miss(hiddenText, selector)
	}

	last := subjectOf(bare)
	isUsual := slices.Contains([]string{"del", "s", "strike", "sup"}, last)
	switch {
	case !used[last] || isUsual:
	case l&generated != 0:
		r.miss("text that a style adds was not read", selector)
	case l&crossing != 0 && pseudoElement.MatchString(selector):
		r.miss("a style may draw a line through text; use <del>", selector)
	case pseudoElement.MatchString(selector): // its other styles do not touch the element's own text
	case last == selector:
		s[last] |= l
	case l >= lowerAlpha:
		r.miss("a style may give a list other labels than 1, 2, 3; use <ol type=a>", selector)
	case l&(struckOut|superscript) != 0:
		r.miss("a style that strikes out or raises text was not applied; use <del> or <sup>", selector)
	case l&(concealed|faded) != 0 && strings.ContainsAny(last, ".#"):
		r.miss(hiddenText, selector)
	}
}

func (s sheet) has(n *html.Node, wanted look) bool {
	_, hidden := dom.GetAttribute(n, "hidden")
	if wanted == concealed && (hidden || named("dialog")(n)) {
		return true
	}
	for _, name := range selectorsOf(n) {
		if s[name]&wanted != 0 {
			return true
		}
	}

	return declarations[wanted].MatchString(strings.ToLower(attribute(n, "style")))
}

// apply replaces styles with the elements that say the same. Hidden text stays, since the answers of a FAQ often are hidden
// until somebody clicks. It is reported unless the page says that something opens it.
func (s sheet) apply(page *html.Node, r *reading) {
	opened := map[string]bool{}
	for n := range page.Descendants() {
		for id := range strings.FieldsSeq(attribute(n, "aria-controls") + " " + attribute(n, "popovertarget")) {
			opened[id] = true
		}
	}

	takesNoColumn := func(n *html.Node) bool {
		return named("td", "th")(n) && sheet{}.has(n, concealed) // a class often hides it only on small screens
	}
	for _, n := range outermost(page, takesNoColumn) {
		r.miss("a hidden cell was left out", dom.CollectText(n))
		dom.RemoveNode(n)
	}

	opens := func(n *html.Node) bool {
		return opened[attribute(n, "id")] || attribute(n, "role") == "tabpanel" || attribute(n, "hidden") == "until-found"
	}
	staysHidden := func(n *html.Node) bool {
		_, isPopover := dom.GetAttribute(n, "popover")

		return !opens(n) && (isPopover || s.has(n, concealed))
	}
	for _, n := range outermost(page, staysHidden) {
		if hasText(n) {
			r.miss(hiddenText, dom.CollectText(n))
			pad(n)
		}
	}

	// These get no blanks, since an animation may fade a word in letter by letter.
	for _, n := range outermost(page, func(n *html.Node) bool { return !opens(n) && s.has(n, faded) }) {
		if hasText(n) {
			r.miss(hiddenText, dom.CollectText(n))
		}
	}

	for _, n := range outermost(page, func(n *html.Node) bool { return s.has(n, struckOut) || named("del", "s", "strike")(n) }) {
		strikeOut(n)
		if s.has(n, notStruck) {
			r.miss("its styles disagree on whether text is struck out; use <del>", dom.CollectText(n))
		}
	}
	for _, n := range outermost(page, func(n *html.Node) bool { return s.has(n, superscript) || named("sup")(n) }) {
		slash := n.NextSibling
		isFraction := slash != nil && slices.Contains([]string{"/", "⁄"}, slash.Data) && dom.NodeName(slash.NextSibling) == "sub"
		if isFraction {
			n.InsertBefore(textNode(" "), n.FirstChild)
		} else if hasText(n) {
			n.InsertBefore(textNode("^"), n.FirstChild)
		}
	}

	for _, list := range dom.FindAllNodes(page, named("ol", "ul")) {
		s.applyToList(list, r)
	}
}

func (s sheet) applyToList(list *html.Node, r *reading) {
	styled := append(dom.AllChildElements(list), list)

	var kinds []string
	for _, t := range listTypes {
		if slices.ContainsFunc(styled, func(n *html.Node) bool { return s.has(n, t.look) }) {
			kinds = append(kinds, t.kind)
		}
	}

	if len(kinds) > 1 {
		r.miss("its styles disagree on the labels of a list; use <ol type=a>", dom.CollectText(list))
	} else if len(kinds) == 1 {
		list.Data = "ol"
		list.Attr = slices.Insert(list.Attr, 0, html.Attribute{Key: "type", Val: kinds[0]})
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
