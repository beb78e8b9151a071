package tool

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// Wording has, by tool, the parts in which a program's calls have differed although a person found them to be the same
// call. The program runs again after each decision, so without that it would never get past a timestamp.
type Wording map[string][]Part

// whyConfirmed is what Deny notes on a call. Jobs keep this text, so its words must stay.
const whyConfirmed = "A person has confirmed that this call was made."

// A distance says how far a call is from an earlier one.
type distance struct {
	Past
	beyond    []Part   // the differences that are not wording
	arguments int      // that have such a difference, unless their text is written anew each time
	kept      []string // its numbers that the call has too
	lacking   int      // its other numbers
	reworded  bool     // the text around the numbers differs
}

func (w Wording) distance(p, call Past) distance {
	parts, kept := differences(p, call)
	d := distance{Past: p, kept: kept}
	arguments := map[string]bool{}
	for _, part := range parts {
		if part.Number == 0 {
			d.reworded = true
		} else {
			d.lacking++
		}
		if slices.Contains(w[p.Tool], part) {
			continue
		}

		d.beyond = append(d.beyond, part)
		if !slices.Contains(w[p.Tool], Part{Argument: part.Argument}) {
			arguments[part.Argument] = true
		}
	}
	d.arguments = len(arguments)

	return d
}

// overtakes reports whether d is of a later call than e, has a result, and shares with the new call all the numbers that e does.
func (d distance) overtakes(e distance) bool {
	lacks := func(number string) bool { return !slices.Contains(d.kept, number) }
	otherText := slices.ContainsFunc(d.beyond, func(part Part) bool { return part.Number == 0 })
	asNear := !otherText && d.arguments <= e.arguments && len(e.kept) > 0 && !slices.ContainsFunc(e.kept, lacks)

	return d.hasResult() && d.At.After(e.At) && asNear
}

// covers reports whether call is p in other words.
func (w Wording) covers(p, call Past) bool {
	return p.Tool == call.Tool && len(w[p.Tool]) > 0 && p.Args != nil && len(w.distance(p, call).beyond) == 0
}

// replaces reports whether r may have been made in place of p, whose outcome was unknown. If both had a result, one would be
// left over, and another call could get it without being made.
func (w Wording) replaces(r, p Past) bool {
	return r.hasResult() && r.At.After(p.At) && (w.covers(r, p) || w.covers(p, r))
}

// nearest returns the open calls that call may repeat, the likeliest first.
func (w Wording) nearest(open []Past, call Past) (all []distance) {
	// A call whose arguments are gone is far from every call, so it would never be chosen before a result that is taken.
	someUnseen := slices.ContainsFunc(open, func(p Past) bool { return p.Args == nil })
	for _, p := range open {
		taken := p.lent && someUnseen && !w.covers(p, call)
		if p.Resembles == nil && !taken {
			all = append(all, w.distance(p, call))
		}
	}

	// A later call may have taken the place of one without a result. A person would then find that one made.
	all = slices.DeleteFunc(slices.Clone(all), func(d distance) bool {
		return !d.hasResult() && slices.ContainsFunc(all, func(e distance) bool { return e.overtakes(d) || w.replaces(e.Past, d.Past) })
	})

	unseen := func(d distance) int { return 1 - min(len(d.Args), 1) }
	slices.SortStableFunc(all, func(d, e distance) int {
		if order := cmp.Or(d.arguments-e.arguments, unseen(d)-unseen(e), len(e.kept)-len(d.kept), d.lacking-e.lacking); order != 0 {
			return order
		}

		return sharedWords(e.Past, call) - sharedWords(d.Past, call)
	})

	return all
}

// inDoubt reports whether nothing but free words says that call repeats p, and not another of these calls.
func (w Wording) inDoubt(p Past, calls []Past, call Past) bool {
	d := w.distance(p, call)
	return d.reworded && slices.ContainsFunc(calls, func(q Past) bool { return q.Same != p.Same && len(w.distance(q, call).kept) >= len(d.kept) })
}

// A Question is what a person is asked about a program's call.
type Question struct {
	Args    json.RawMessage // of the call to approve or deny
	Repeats Past            // the open call that a denial means, or zero
	Guessed bool            // it may mean another too, so a denial does not show that this one was made
}

// Question returns what to ask about a call that may repeat one of open. That is the call itself, until a denial has shown that
// the program rewords. From then on, an unknown outcome that the call could not settle comes first, in its own arguments.
func (w Wording) Question(open []Past, call Past) Question {
	near := w.nearest(open, call)
	if len(near) == 0 {
		return Question{Args: call.Args}
	}

	first := near[0].Past
	guessed := len(near) > 1 && first.Args != nil && first.Same != SameCall(call.Tool, call.Args)
	for i, d := range near {
		newest := !slices.ContainsFunc(near, func(e distance) bool { return e.hasResult() && e.At.After(d.At) })
		likely := i == 0 || (newest && d.arguments == near[0].arguments)
		unsettled := !d.hasResult() && d.Args != nil && likely
		if guessed && unsettled && len(w[call.Tool]) > 0 {
			return Question{Args: d.Args, Repeats: d.Past}
		}
	}

	return Question{Args: call.Args, Repeats: first, Guessed: guessed}
}

// Deny returns the wording and the calls once a person has found that call repeats calls[i], or none of them if i is -1.
// guessed is that of the Question.
func (w Wording) Deny(calls []Past, i int, guessed bool, call Past) (Wording, []Past) {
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
	if !p.hasResult() && !guessed {
		p.Unlisted = p.Outcome != events.CallMade
		p.Outcome = events.CallMade
		p.Why = whyConfirmed
	}

	next[call.Tool] = slices.Concat(w[call.Tool], w.distance(*p, call).beyond)
	for k, q := range calls {
		if q.Why == whyConfirmed && slices.ContainsFunc(calls, func(r Past) bool { return next.replaces(r, q) }) {
			calls[k].Outcome = events.CallUnknown
			calls[k].Why = ""
		}
	}

	return next, calls
}
