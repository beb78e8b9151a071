package tool

import (
	"cmp"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// Wording has, by tool, the parts in which a program's calls have differed although a person found them to be the same
// call. The program runs again after each decision, so without that it would never get past a timestamp.
type Wording map[string][]Part

// whyConfirmed is what Deny notes on a call. Jobs keep this text, so its words must stay.
const whyConfirmed = "A person has confirmed that this call was made."

// beyond returns the differences that are not wording.
func (w Wording) beyond(p, call Past) []Part {
	return slices.DeleteFunc(differences(p, call), func(part Part) bool {
		if w.isFree(p.Tool, part.Argument) {
			return slices.ContainsFunc(w[p.Tool], part.samePlace)
		}

		return slices.Contains(w[p.Tool], part)
	})
}

// isFree reports whether the program writes the text of an argument anew for each call.
func (w Wording) isFree(name, argument string) bool {
	return slices.Contains(w[name], Part{Argument: argument})
}

// covers reports whether call is p in other words.
func (w Wording) covers(p, call Past) bool {
	return p.Tool == call.Tool && len(w[p.Tool]) > 0 && p.Args != nil && len(w.beyond(p, call)) == 0
}

// Nearest returns the open call from which call differs in the fewest arguments, or the zero Past.
//
// Among equals it is one with a result. To take a call for made that was not would leave a result over, which another call
// could get without being made. So a call without a result must be plainly nearer than each call that has one.
func (w Wording) Nearest(open []Past, call Past) Past {
	// A call whose arguments are gone is far from every call, so it would never be chosen before a result that is taken.
	someUnseen := slices.ContainsFunc(open, func(p Past) bool { return p.Args == nil })

	var all []distance
	for _, p := range open {
		taken := p.lent && someUnseen && !w.covers(p, call)
		if p.Resembles == nil && !taken {
			all = append(all, w.distance(p, call))
		}
	}
	if len(all) == 0 {
		return Past{}
	}

	slices.SortStableFunc(all, func(d, e distance) int {
		return cmp.Or(d.arguments-e.arguments, len(d.beyond)-len(e.beyond), e.shared-d.shared)
	})
	all = slices.DeleteFunc(slices.Clone(all), func(d distance) bool { return d.arguments > all[0].arguments })
	i := slices.IndexFunc(all, func(d distance) bool {
		return d.hasResult() || !slices.ContainsFunc(all, func(e distance) bool { return e.hasResult() && !d.plainlyNearer(e) })
	})

	return all[i].Past
}

// A distance says how far a call is from an earlier one.
type distance struct {
	Past
	beyond    []Part
	arguments int  // that differ beyond wording
	shared    int  // words
	sameText  bool // they differ in nothing but numbers
	sameForm  bool // they have their words in the same places
}

func (w Wording) distance(p, call Past) distance {
	d := distance{Past: p, beyond: w.beyond(p, call)}
	d.sameText = !slices.ContainsFunc(differences(p, call), func(part Part) bool { return part.Number == 0 })
	d.sameForm = word.ReplaceAllString(canonical(p.Args), "") == word.ReplaceAllString(canonical(call.Args), "")

	arguments := map[string]bool{}
	for _, part := range d.beyond {
		if !w.isFree(p.Tool, part.Argument) { // there a number may have moved
			arguments[part.Argument] = true
		}
	}
	d.arguments = len(arguments)

	said := wordsOf(call)
	for text := range wordsOf(p) {
		if said[text] {
			d.shared++
		}
	}

	return d
}

// plainlyNearer reports whether d differs in numbers alone, and e in the same ones and in more. That shows nothing if the program
// has several texts for one call. So e must have the same form, or have answered a call in its own text.
func (d distance) plainlyNearer(e distance) bool {
	onlyHere := func(part Part) bool { return !slices.ContainsFunc(e.beyond, part.samePlace) }
	fixedTexts := d.sameText && (e.sameForm || e.lent) && e.arguments > 0

	return fixedTexts && len(d.beyond) < len(e.beyond) && !slices.ContainsFunc(d.beyond, onlyHere)
}

// Deny returns the wording and the calls once a person has found that call repeats calls[i], or none of them if i is -1.
func (w Wording) Deny(calls []Past, i int, call Past) (Wording, []Past) {
	if i < 0 {
		i = len(calls)
		calls = append(calls, call)
	}
	p := &calls[i]
	next := Wording{}
	maps.Copy(next, w)

	if p.hasResult() && w.covers(*p, call) { // another call took that result, and must come before a person
		delete(next, call.Tool)
		return next, append(calls, Past{Tool: call.Tool, At: call.At, Outcome: events.CallRefused, Why: call.Why})
	}
	if p.Args == nil {
		p.Same = call.Same
		p.Args = call.Args
	}
	if !p.hasResult() {
		p.Unlisted = p.Outcome != events.CallMade
		p.Outcome = events.CallMade
		p.Why = whyConfirmed
	}

	more := w.beyond(*p, call)
	next[call.Tool] = slices.Concat(w[call.Tool], more)
	for k, q := range calls {
		mayBeSame := func(r Past) bool {
			return r.hasResult() && r.Tool == q.Tool && !r.Is(q) && next.distance(r, q).arguments == 0
		}
		if len(more) > 0 && q.Tool == call.Tool && q.Why == whyConfirmed && slices.ContainsFunc(calls, mayBeSame) { // only wording told them apart
			calls[k].Outcome = events.CallUnknown
			calls[k].Why = ""
		}
	}

	return next, calls
}
