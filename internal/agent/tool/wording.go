package tool

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// Wording has, by tool, the arguments in which a program's calls have differed although a person found them to be the same
// call. The program runs again after each decision, so without that it would never get past a timestamp.
type Wording map[string][]string

// whyConfirmed marks a call without a result that a person has found made.
const whyConfirmed = "A person has confirmed that this call was made. Its result is not known."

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
		return cmp.Or(len(w.beyond(p, call))-len(w.beyond(q, call)), newWords(p, call)-newWords(q, call))
	}
	near := slices.MinFunc(open, compare)
	rivals := slices.DeleteFunc(open, func(p Past) bool {
		later := p.At.After(near.At) && len(w.beyond(p, call)) == len(w.beyond(near, call)) // perhaps approved because near was not made
		return !p.hasResult() || (compare(p, near) > 0 && !later)
	})
	if len(rivals) == 0 {
		return near
	}

	return slices.MinFunc(rivals, compare)
}

// newWords counts the words in the arguments of call that those of p lack.
func newWords(p, call Past) int {
	words := func(p Past) []string { return strings.Fields(strings.ReplaceAll(canonical(p.Args), `"`, " ")) }
	old := map[string]bool{}
	for _, word := range words(p) {
		old[word] = true
	}

	return len(slices.DeleteFunc(words(call), func(word string) bool { return old[word] }))
}

// Deny returns the wording and the calls once a person has found that call repeats calls[i], or none of them if i is -1.
func (w Wording) Deny(calls []Past, i int, call Past) (Wording, []Past) {
	if i < 0 {
		calls, i = append(calls, call), len(calls)
	}
	p, next := &calls[i], Wording{}
	maps.Copy(next, w)

	if p.hasResult() && w.covers(*p, call) { // another call took that result, and must come before a person
		delete(next, call.Tool)
		return next, append(calls, Past{Tool: call.Tool, At: call.At, Outcome: events.CallRefused, Why: call.Why})
	}
	if p.Args == nil {
		p.Same, p.Args = call.Same, call.Args
	}
	if !p.hasResult() {
		p.Outcome, p.Why = events.CallMade, whyConfirmed
	}
	next[call.Tool] = slices.Concat(w[call.Tool], w.beyond(*p, call))

	return next, calls
}
