package documents

import (
	"slices"

	"github.com/JohannesKaufmann/dom"
	"golang.org/x/net/html"
)

// frameworks has the classes of Tailwind and Bootstrap that matter, since pages mostly link to those style sheets.
// Hiding is important, as in Bootstrap, so that a page's own rule such as ".card {display: flex}" does not undo it.
const frameworks = `.line-through, .text-decoration-line-through {text-decoration: line-through}
.block, .d-block {display: block} .flex, .d-flex {display: flex} .grid {display: grid} .hidden, .d-none {display: none !important}`

// A computed style is what a page's rules and its own attributes say about an element.
type computed struct {
	effect          // of the rules that surely hold
	possible effect // if all the others hold too
	own      look   // from its attributes alone

	doubtful    look   // what any rule that could not be judged may give it
	doubt       string // the selector of such a rule that hides, if there is one
	decorations look   // of its ::before, ::after and ::marker
}

// A cascade has the styles of a page's elements.
type cascade struct {
	styles    map[*html.Node]*computed
	variables map[string]string
	colours   map[string]string // by the values that begin with them
}

// of returns the zero style for an element that the reader has made.
func (c cascade) of(n *html.Node) computed {
	if s := c.styles[n]; s != nil {
		return *s
	}

	return computed{}
}

// has reports whether an element surely has any of some looks.
func (c cascade) has(n *html.Node, wanted look) bool { return c.of(n).look&wanted != 0 }

func (c cascade) mayConceal(n *html.Node) bool { return c.of(n).mayHave()&concealed != 0 }

// cascadeOf must see a page before anything is taken out of it, since selectors depend on what stands where.
func cascadeOf(page *html.Node, r *reading) cascade {
	s := sheet{variables: map[string]string{}, effort: &r.effort}
	elements := elementsOf(page)

	inline := map[string]*block{}
	for _, e := range elements {
		if source := attribute(e.Node, "style"); inline[source] == nil {
			inline[source] = s.inline(source)
		}
	}

	s.add(frameworks, "", place{})
	for _, n := range dom.FindAllNodes(page, named("style")) {
		s.add(dom.CollectText(n), attribute(n, "media"), place{conditional: isInTemplate(n)})
	}
	slices.SortStableFunc(s.rules, byWeight)

	styles := make([]computed, len(elements))
	for _, important := range []bool{false, true} {
		for _, rule := range s.rules {
			rule.applyTo(styles, elements, important, s.effort)
		}

		for i, e := range elements {
			declared := inline[attribute(e.Node, "style")].effect(important)
			styles[i].set(declared)
			styles[i].own |= declared.look
		}
	}

	if s.effort.exhausted() {
		r.miss(tooManyStyles, "")
	}

	c := cascade{styles: make(map[*html.Node]*computed, len(elements)), variables: s.variables, colours: map[string]string{}}
	for i, e := range elements {
		if isHiddenByItself(e.Node) {
			styles[i].look |= undisplayed
			styles[i].own |= undisplayed
		}
		c.styles[e.Node] = &styles[i]
	}

	return c
}

// isInTemplate reports whether a style sheet may hold for only a part of the page, or for none.
func isInTemplate(n *html.Node) bool {
	return slices.ContainsFunc(slices.Collect(n.Ancestors()), named("template"))
}

// isHiddenByItself lets no rule show the element, since most linked style sheets make the attribute important.
func isHiddenByItself(n *html.Node) bool { return hasAttribute(n, "hidden") || named("dialog")(n) }

// byWeight puts the weaker rule first. One within a layer is weaker than any outside.
func byWeight(a, b rule) int {
	switch {
	case a.layered == b.layered:
		return slices.Compare(a.specificity[:], b.specificity[:])
	case a.layered:
		return -1
	default:
		return 1
	}
}

// applyTo applies a rule's normal or important declarations to the styles of the elements that it picks.
func (r rule) applyTo(styles []computed, elements []element, important bool, total *effort) {
	declared := r.effect(important)
	if declared == (effect{}) {
		return
	}

	for i, picked := range r.match(elements, total) {
		if !picked {
			continue
		}

		s := &styles[i]
		switch {
		case r.decorates:
			s.decorations |= declared.look
		case r.conditional || r.wider:
			s.possible = declared.over(s.possible)
			s.suspect(declared.look|declared.maybe, r.source)
		case r.layered: // the order of layers is not followed, so no other rule undoes its hiding
			s.set(declared)
			s.suspect((declared.look|declared.maybe)&concealed, r.source)
		default:
			s.set(declared)
		}
	}
}

func (s *computed) set(declared effect) {
	s.effect = declared.over(s.effect)
	s.possible = declared.over(s.possible)
}

func (s *computed) suspect(l look, selector string) {
	s.doubtful |= l
	if l.hides() {
		s.doubt = selector
	}
}

// mayHave returns all looks that an element has, or may have.
func (s computed) mayHave() look { return s.look | s.maybe | s.doubtful }
