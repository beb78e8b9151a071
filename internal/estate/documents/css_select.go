package documents

import (
	"slices"
	"strings"

	"github.com/andybalholm/cascadia"
	"github.com/tdewolff/parse/v2/css"
	"golang.org/x/net/html"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// Cascadia matches each simple selector. The combinators between them are followed here, for all elements at once:
// cascadia backtracks, so one rule such as ".a div div div div" could take hours on a deep page.

// A selector picks elements, such as ".prices > li:first-child".
type selector struct {
	source      string
	steps       []step
	specificity cascadia.Specificity
	wider       bool // a part could not be judged and was left out, so it may pick more than in a browser
	decorates   bool // it is about ::before, ::after or ::marker
}

// A step is a compound selector, and the combinator before it.
type step struct {
	combinator byte // that of the first step means nothing
	tests      []test
}

// A test is a simple selector.
type test struct {
	cascadia.Sel
	cost   int  // comparisons for each element
	counts bool // it counts an element's siblings
}

// How many bytes, and how many attributes or siblings, cascadia passes in about the time of one comparison.
const (
	bytesAtOnce = 32
	itemsAtOnce = 8
)

var (
	pseudoElement = lazy.Regexp(`^::|^:(before|after|first-l(ine|etter)|-[\w-]+-placeholder)$`)
	decoration    = lazy.Regexp(`^::?(before|after|marker)$`)
	// unbounded matches what cascadia may take long for: its other functions, and a combinator within :not.
	unbounded = lazy.Regexp(`:(has|contains|matches|lang)|[^\s,(]\s+[^\s,)]|[>+~]`)
	// literal matches the parts of a simple selector in which a blank or a sign is no combinator.
	literal  = lazy.Regexp(`\\.|\[("[^"]*"|'[^']*'|[^\]"'])*\]|\([-+\s\dn]*\)`)
	counting = lazy.Regexp(`:(nth|only)-|-of-type`)
	// A page is judged as it is before anybody touches it, and cascadia lets :focus match nothing.
	focus = strings.NewReplacer(":focus-within", ":focus", ":focus-visible", ":focus")
)

// compile reports false for a selector that is about none of the page's text, such as "::selection".
func compile(source tokens) (s selector, ok bool) {
	s.source = source.String()
	combinator := byte(' ')

	for _, part := range simpleSelectors(source) {
		text := part.String()
		if text == "" || isSign(part[0], ">+~") {
			combinator = max(combinator, (text + " ")[0]) // a sign outweighs the blanks around it

			continue
		}
		if combinator != 0 {
			s.steps = append(s.steps, step{combinator: combinator})
			combinator = 0
		}

		switch lower := strings.ToLower(text); {
		case decoration.MatchString(lower):
			s.decorates = true
		case pseudoElement.MatchString(lower):
			return s, false
		default:
			s.add(text)
		}
	}

	return s, len(s.steps) > 0
}

// simpleSelectors divides a selector into parts such as "li", ".old" and ":not(.new)", and the signs and blanks between them.
func simpleSelectors(source tokens) []tokens {
	var last css.Token

	return divide(source, func(t css.Token) bool {
		continues := isSign(last, ".:")
		last = t

		return !continues
	})
}

// add adds a simple selector to the last step, or leaves it out if it cannot be judged.
func (s *selector) add(simple string) {
	weighs := !strings.HasPrefix(simple, ":where(")
	if name, list, _ := strings.Cut(simple, "("); name == ":is" || name == ":where" { // cascadia knows neither
		simple = ":not(:not(" + list + ")"
	}

	bare := literal.ReplaceAllString(strings.ToLower(simple), "_")
	parsed, err := cascadia.Parse(focus.Replace(simple))
	if err != nil || unbounded.MatchString(bare) {
		s.wider = true

		return
	}

	last := &s.steps[len(s.steps)-1]
	cost := 1 + strings.Count(bare, ",") + len(simple)/bytesAtOnce
	last.tests = append(last.tests, test{Sel: parsed, cost: cost, counts: counting.MatchString(bare)})
	if weighs {
		s.specificity = s.specificity.Add(parsed.Specificity())
	}
}

// An element is a node of a page with its neighbours, which are indexes into the page's elements, or -1.
type element struct {
	*html.Node
	parent, previous int
	siblings         int
	size             int // what one comparison with it costs
}

// elementsOf lists a page's elements, each after its parent and its earlier siblings.
func elementsOf(page *html.Node) (all []element) {
	var visit func(n *html.Node, parent int)
	visit = func(n *html.Node, parent int) {
		children := outermost(n, func(*html.Node) bool { return true })
		previous := -1

		for _, child := range children {
			e := element{Node: child, parent: parent, previous: previous, siblings: len(children), size: 1}
			for _, a := range child.Attr {
				e.size += len(a.Val) / bytesAtOnce
			}
			e.size += len(child.Attr) / itemsAtOnce

			previous = len(all)
			all = append(all, e)
			visit(child, previous)
		}
	}
	visit(page, -1)

	return all
}

// match returns which elements a selector picks. It returns nil if that is none, or if that takes too much effort.
func (s selector) match(elements []element, total *effort) (picked []bool) {
	for _, step := range s.steps {
		if !total.spend(len(elements)) {
			return nil
		}

		before := picked
		reached := make([]bool, len(elements)) // by the combinator, from an element that the steps before have picked
		picked = make([]bool, len(elements))

		for i, e := range elements {
			from := e.parent
			if step.combinator == '+' || step.combinator == '~' {
				from = e.previous
			}

			switch {
			case before == nil:
				reached[i] = true
			case from < 0:
			case step.combinator == ' ', step.combinator == '~':
				reached[i] = before[from] || reached[from]
			default:
				reached[i] = before[from]
			}

			picked[i] = reached[i] && step.matches(e, total)
		}

		if total.exhausted() || !slices.Contains(picked, true) {
			return nil
		}
	}

	return picked
}

func (s step) matches(e element, total *effort) bool {
	for _, test := range s.tests {
		work := test.cost * e.size
		if test.counts {
			work += test.cost * e.siblings / itemsAtOnce
		}
		if !total.spend(work) || !test.Match(e.Node) {
			return false
		}
	}

	return true
}
