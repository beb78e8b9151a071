package documents

import (
	"cmp"
	"slices"
	"strings"

	"golang.org/x/net/html"
)

// maxScopes is how many of the innermost names around an element are compared with selectors.
const maxScopes = 8

// A scope is the last two parts of a selector, such as "nav" and "a". within is "" if the rule holds anywhere.
type scope struct{ within, subject string }

// A rule has the styles that depend on where an element stands.
type rule struct {
	paint
	look, guess  look // a guess comes from a selector that is matched only in part
	weight, rank int  // the heavier rule wins, and then the later
}

// A cascade has what the rules of a page's own style sheets say about each of its elements.
type cascade map[*html.Node]rule

func cascadeOf(page *html.Node) cascade {
	rules := scopedRules(page)
	isScope := map[string]bool{}
	for s := range rules {
		isScope[s.within] = true
	}

	c := cascade{}

	var visit func(n *html.Node, around []string)
	visit = func(n *html.Node, around []string) {
		names := selectorsOf(n)
		if r := ruleFor(rules, names, around); r != (rule{}) {
			c[n] = r
		}

		for _, name := range names {
			if isScope[name] && !slices.Contains(around, name) {
				around = append(slices.Clip(around[max(0, len(around)-maxScopes+1):]), name)
			}
		}
		for child := range n.ChildNodes() {
			visit(child, around)
		}
	}
	visit(page, nil)

	return c
}

func scopedRules(page *html.Node) map[scope]rule {
	rules := map[scope]rule{}
	rank := 0

	for selectors, body := range rulesOf(page) {
		declared := rule{paint: parsePaint(body), look: lookOf(body, ownLine|container)}
		if declared == (rule{}) {
			continue
		}

		rank++
		declared.rank = rank
		for selector := range selectorsIn(selectors) {
			r := declared.under(selector)
			s := scopeOf(selector)
			if known := rules[s]; known.weight > r.weight {
				rules[s] = known.over(r)
			} else {
				rules[s] = r.over(known)
			}
		}
	}

	return rules
}

// under returns a rule as one of its selectors gives it.
func (r rule) under(selector string) rule {
	parts := strings.Fields(selector)
	r.weight = 100*strings.Count(selector, "#") + 10*strings.Count(selector, ".") + len(parts)

	shortened := func(part string) bool { return subjectOf(part) != part } // as .price.big is
	if len(parts) > 2 || strings.ContainsAny(selector, ">+~[:") || slices.ContainsFunc(parts, shortened) {
		r.guess = r.look
		r.look = 0
	}

	return r
}

func scopeOf(selector string) scope {
	selector = strings.ReplaceAll(strings.ReplaceAll(selector, ":root", "html"), ">", " ")
	parts := strings.Fields(selector)

	switch {
	case selector == "*": // what it sets is mostly inherited from there
		return scope{subject: "body"}
	case len(parts) == 0 || pseudoElement.MatchString(selector):
		return scope{}
	case len(parts) == 1 || strings.ContainsAny(selector, "+~"):
		return scope{subject: subjectOf(parts[len(parts)-1])}
	case strings.HasPrefix(parts[len(parts)-2], "["): // such as a dark theme
		return scope{}
	default:
		return scope{within: subjectOf(narrowing.ReplaceAllString(parts[len(parts)-2], "")), subject: subjectOf(parts[len(parts)-1])}
	}
}

// ruleFor merges the rules for an element that has some names, within elements that have others.
func ruleFor(rules map[scope]rule, names, around []string) (merged rule) {
	var matching []rule
	for _, within := range append([]string{""}, around...) {
		for _, name := range names {
			if r, ok := rules[scope{within, name}]; ok {
				matching = append(matching, r)
			}
		}
	}

	slices.SortFunc(matching, func(a, b rule) int { return cmp.Or(a.weight-b.weight, a.rank-b.rank) })
	for _, r := range matching {
		merged = r.over(merged)
	}

	return merged
}

func (r rule) over(weaker rule) rule {
	r.paint = r.paint.over(weaker.paint)
	r.look |= weaker.look
	r.guess |= weaker.guess

	return r
}
