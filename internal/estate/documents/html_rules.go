package documents

import (
	"iter"
	"strings"

	"github.com/JohannesKaufmann/dom"
	"golang.org/x/net/html"

	"github.com/seat-tenure/tenure/internal/support/lazy"
)

var (
	// onScreens matches the start of a block whose rules hold on any screen.
	onScreens     = lazy.Regexp(`@(media\s+(only\s+)?(screen|all)\s*|(layer|supports)[^{};]*)\{`)
	pseudoElement = lazy.Regexp(`::?(before|after|marker)$`)
	// notAlways matches comments, and rules for some media only.
	notAlways = lazy.Regexp(`(?s)/\*.*?(?:\*/|$)|@[^{};]*\{(?:[^{}]*\{[^{}]*\})+[^{}]*\}`)
	// subject matches the end of a selector, as selectorsOf spells it.
	subject = lazy.Regexp(`[\pL\w-]*[.#]?[\pL\w-]+$`)
	// narrowing matches what picks some of a subject's elements, whatever the reader does.
	narrowing  = lazy.Regexp(`(:(nth-|first-|last-|only-|not)[\w-]*(\([^()]*\))?|\[[^\[\]]*\])+$`)
	leadingTag = lazy.Regexp(`(^|[\s>+~])\w+`)
	// byAttribute matches the end of a selector that picks by an attribute, with the bracket and the name.
	byAttribute = lazy.Regexp(`(\[[\w-]+)[^\[\]]*\]$`)
)

// rulesOf returns the selectors and the body of each rule of a page's own style sheets that holds on any screen.
func rulesOf(page *html.Node) iter.Seq2[string, string] {
	return func(yield func(selectors, body string) bool) {
		for _, style := range dom.FindAllNodes(page, named("style")) {
			if attribute(style, "media") == "print" {
				continue
			}

			for rule := range strings.SplitSeq(notAlways.ReplaceAllString(onScreens.ReplaceAllString(dom.CollectText(style), ""), ""), "}") {
				selectors, body, _ := strings.Cut(rule, "{")
				if !yield(selectors[strings.LastIndex(selectors, ";")+1:], body) {
					return
				}
			}
		}
	}
}

// selectorsIn divides a list of selectors, and spells their tags as the parser does.
func selectorsIn(list string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for selector := range strings.SplitSeq(list, ",") {
			if !yield(leadingTag.ReplaceAllStringFunc(strings.TrimSpace(selector), strings.ToLower)) {
				return
			}
		}
	}
}

// subjectOf returns the end of a selector, as selectorsOf spells it.
func subjectOf(selector string) string {
	last := subject.FindString(selector)
	if i := strings.IndexAny(last, ".#"); i > 0 && last != selector { // it may follow another class
		return last[i:]
	}

	return last
}

func selectorsOf(n *html.Node) (names []string) {
	const longestTag = 40
	if n.Type != html.ElementNode || len(n.Data) > longestTag {
		return nil
	}

	names = append(names, n.Data)
	for class := range strings.FieldsSeq(attribute(n, "class")) {
		names = append(names, "."+class, n.Data+"."+class)
	}
	if id := attribute(n, "id"); id != "" {
		names = append(names, "#"+id, n.Data+"#"+id)
	}

	return names
}
