package tool

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/events"
)

// Wording has, by tool, the arguments in which a program's calls have differed although a person found them to be the same
// call. The program runs again after each decision, so without that it would never get past a timestamp.
type Wording map[string][]string

// whyConfirmed is what Deny notes on a call. Jobs keep this text, so its words must stay.
const whyConfirmed = "A person has confirmed that this call was made."

// beyond returns the arguments that are not wording and in which call differs from p.
func (w Wording) beyond(p, call Past) (names []string) {
	var was, is map[string]json.RawMessage
	_, _ = json.Unmarshal(p.Args, &was), json.Unmarshal(call.Args, &is) // if they are not kept, all differ
	for _, name := range slices.AppendSeq(slices.Collect(maps.Keys(was)), maps.Keys(is)) {
		if canonical(was[name]) != canonical(is[name]) && !slices.Contains(w[p.Tool], name) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}

	return names
}

// covers reports whether call is p in other words.
func (w Wording) covers(p, call Past) bool {
	return p.Tool == call.Tool && len(w[p.Tool]) > 0 && p.Args != nil && len(w.beyond(p, call)) == 0
}

// Nearest returns the open call from which call differs in the fewest arguments, or the zero Past.
//
// Among equals it is one with a result. To take a call for made that was not would leave a result over, which another call
// could get without being made. So shared words only choose among results, and never show that a call was made.
func (w Wording) Nearest(open []Past, call Past) Past {
	open = slices.DeleteFunc(slices.Clone(open), func(p Past) bool { return p.Resembles != nil || (p.lent && !w.covers(p, call)) })
	if len(open) == 0 {
		return Past{}
	}

	words := func(p Past) map[string]bool {
		set := map[string]bool{}
		for word := range strings.FieldsFuncSeq(canonical(p.Args), func(r rune) bool { return !unicode.In(r, unicode.Letter, unicode.Digit) }) {
			set[word] = true
		}

		return set
	}
	said := words(call)
	likeness := func(p Past) int {
		if !p.hasResult() {
			return -1
		}
		shared := words(p)
		maps.DeleteFunc(shared, func(word string, _ bool) bool { return !said[word] })

		return len(shared)
	}

	return slices.MinFunc(open, func(p, q Past) int {
		return cmp.Or(len(w.beyond(p, call))-len(w.beyond(q, call)), likeness(q)-likeness(p))
	})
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
		mayBeSame := func(r Past) bool { return r.hasResult() && !r.Is(q) && next.covers(r, q) }
		if len(more) > 0 && q.Tool == call.Tool && q.Why == whyConfirmed && slices.ContainsFunc(calls, mayBeSame) { // only wording told them apart
			calls[k].Outcome = events.CallUnknown
			calls[k].Why = ""
		}
	}

	return next, calls
}
