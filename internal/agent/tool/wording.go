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

// What Deny notes on a call that was made. Jobs keep these texts, so their words must stay.
const (
	whyConfirmed = "A person has confirmed that this call was made."
	whyDoubted   = "It may be an earlier call in other words, so a person decides about its repeat."
)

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

// Nearest returns the open call that call most likely repeats, or the zero Past.
//
// In doubt that is one with a result. To take a call for made that was not would leave a result over, which another call
// could get without being made.
func (w Wording) Nearest(open []Past, call Past) Past {
	open = slices.DeleteFunc(slices.Clone(open), func(p Past) bool { return p.Resembles != nil || (p.lent && !w.covers(p, call)) })
	if len(open) == 0 {
		return Past{}
	}

	compare := func(p, q Past) int {
		return cmp.Or(len(w.beyond(p, call))-len(w.beyond(q, call)), countWords(q, call, p)-countWords(p, call, q))
	}
	near := slices.MinFunc(open, compare)
	rivals := slices.DeleteFunc(open, func(p Past) bool {
		saysOtherwise := countWords(p, call, near) == 0 && countWords(p, p, near, call) > 0 && compare(p, near) > 0
		return !p.hasResult() || saysOtherwise || len(w.beyond(p, call)) > len(w.beyond(near, call))
	})
	if len(rivals) == 0 {
		return near
	}

	return slices.MinFunc(rivals, compare)
}

// countWords counts the words that are in the arguments of both p and q, and in those of none of the others.
func countWords(p, q Past, others ...Past) int {
	words := func(p Past) []string {
		all := strings.FieldsFunc(canonical(p.Args), func(r rune) bool { return !unicode.In(r, unicode.Letter, unicode.Digit) })
		return slices.Compact(slices.Sorted(slices.Values(all)))
	}
	keep := func(all, these []string, want bool) []string {
		return slices.DeleteFunc(all, func(word string) bool {
			_, found := slices.BinarySearch(these, word)
			return found != want
		})
	}

	left := keep(words(p), words(q), true)
	for _, other := range others {
		left = keep(left, words(other), false)
	}

	return len(left)
}

// Deny returns the wording and the calls once a person has found that call repeats calls[i], or none of them if i is -1.
func (w Wording) Deny(calls []Past, i int, call Past) (Wording, []Past) {
	if i < 0 {
		calls, i = append(calls, call), len(calls)
	}
	p := &calls[i]
	next := Wording{}
	maps.Copy(next, w)

	if p.hasResult() && w.covers(*p, call) { // another call took that result, and must come before a person
		delete(next, call.Tool)
		return next, append(calls, Past{Tool: call.Tool, At: call.At, Outcome: events.CallRefused, Why: call.Why})
	}
	if p.Args == nil {
		p.Same, p.Args = call.Same, call.Args
	}
	next[call.Tool] = slices.Concat(w[call.Tool], w.beyond(*p, call))
	if p.hasResult() {
		return next, calls
	}

	p.Outcome, p.Why = events.CallMade, whyConfirmed
	for k, q := range calls {
		mayBeSame := next.covers(q, call) || (q.Tool == p.Tool && p.Same == call.Same)
		if mayBeSame && q.hasResult() && q.At.After(p.At) { // it may have been approved because p was not made
			calls[k].Why = whyDoubted
		}
	}

	return next, calls
}
