package tool

import (
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// Wording has the calls of a program that people have denied because they were made already, in other words. The program
// runs again after each decision, so without that it would never get past a timestamp.
//
// Nothing is guessed. Two calls count as one only if a denial says so, or if they differ in numbers that must be wording.
type Wording []Denial

// A Denial says that a call repeats one of its tool's open calls.
type Denial struct {
	Tool  string  `json:"tool"`
	Call  Shape   `json:"call"`
	Loose []Place `json:"loose,omitempty"` // the numbers that it shows to be wording

	// Of is the Same of the call that it repeats, or "" if it could be several.
	Of       string `json:"of,omitempty"`
	Confirms bool   `json:"confirms,omitempty"` // that call had no result
}

// whyConfirmed is what Deny notes on a call. Jobs keep this text, so its words must stay.
const whyConfirmed = "A person has confirmed that this call was made."

// alike reports whether two calls differ in nothing but loose numbers.
func (w Wording) alike(a, b Shape) bool {
	if a.Text == "" || a.Text != b.Text {
		return false
	}

	for place, value := range a.Numbers {
		isLoose := func(d Denial) bool { return slices.Contains(d.Loose, place) }
		if b.Numbers[place] != value && !slices.ContainsFunc(w, isLoose) {
			return false
		}
	}

	return true
}

// repeats reports whether call is p in other words.
func (w Wording) repeats(call Shape, p Past) bool {
	return w.alike(call, shapeOf(p)) || (p.Same != "" && w.denies(call, p.Same))
}

// denies reports whether a person has denied call as a repeat of the one with this Same.
func (w Wording) denies(call Shape, of string) bool {
	return slices.ContainsFunc(w, func(d Denial) bool { return d.Of == of && w.alike(call, d.Call) })
}

// IfDenied returns what a denial of call would show. open is that of its Match, and closed has the work's other calls. It
// returns nil if the run has repeated all open calls already, so that call can be none of them.
func (w Wording) IfDenied(call Past, open, closed []Past) *Denial {
	isLent := func(p Past) bool { return p.lent }
	candidates := slices.DeleteFunc(slices.Clone(open), isLent)
	if len(candidates) == 0 {
		return nil
	}

	d := Denial{Tool: call.Tool, Call: shapeOf(call)}
	closed = slices.DeleteFunc(callsOf(call.Tool, closed), isLent)
	d.Loose = w.loosened(d.Call, shapesOf(open), shapesOf(closed)) // the person was shown the lent ones too
	if p, certain := append(slices.Clip(w), d).original(d.Call, candidates); certain {
		d.Of = p.Same
		d.Confirms = !p.hasResult()
	}

	return &d
}

// loosened returns the places that must be wording if call is one of the candidates.
//
// Suppose that a place tells calls apart, as an order's number does. Then each value that was denied there is a call of its
// own. If no call with that text has the value, it must be one of those that have another text. So once there are more such
// values than such calls, the place cannot tell calls apart. Earlier denials may have meant a call that is closed by now.
func (w Wording) loosened(call Shape, candidates, closed []Shape) (loose []Place) {
	for place := range call.Numbers {
		values := map[string]bool{call.Numbers[place]: true}
		for _, d := range w {
			if value, has := d.Call.Numbers[place]; has {
				values[value] = true
			}
		}

		otherTexts := 0
		for _, s := range slices.Concat(candidates, closed) {
			if _, has := s.Numbers[place]; !has {
				otherTexts++
				continue
			}

			for _, value := range s.Numbers { // a list of orders may have been shuffled
				delete(values, value)
			}
		}

		hasOtherText := func(s Shape) bool { return s.Numbers[place] == "" }
		aloneProves := values[call.Numbers[place]] && !slices.ContainsFunc(candidates, hasOtherText)
		if aloneProves || len(values) > otherTexts {
			loose = append(loose, place)
		}
	}
	slices.Sort(loose)

	return loose
}

// original returns the candidate that a denied call repeats.
func (w Wording) original(call Shape, candidates []Past) (_ Past, certain bool) {
	likely := slices.DeleteFunc(slices.Clone(candidates), func(p Past) bool { return !w.repeats(call, p) })
	if i := slices.IndexFunc(likely, Past.hasResult); i >= 0 {
		return likely[i], true
	}
	if len(likely) == 0 {
		likely = candidates
	}

	p := likely[0]
	differs := func(q Past) bool { return q.Same != p.Same }
	mayReplace := func(q Past) bool { return differs(q) && q.At.After(p.At) } // it may have been approved because p was not made

	return p, p.Same != "" && !slices.ContainsFunc(likely, differs) && !slices.ContainsFunc(candidates, mayReplace)
}

// Deny returns the wording and the calls after a denial. The call that it repeats is then known to have been made.
func (w Wording) Deny(d Denial, calls []Past) (Wording, []Past) {
	calls = slices.Clone(calls)
	unsettled := func(p Past) bool { return p.Same == d.Of && p.open() && !p.hasResult() }
	if i := slices.IndexFunc(calls, unsettled); d.Confirms && i >= 0 {
		p := &calls[i]
		p.Unlisted = p.Outcome != events.CallMade
		p.Outcome = events.CallMade
		p.Why = whyConfirmed
	}

	return append(slices.Clip(w), d), calls
}

// denials counts those of one tool.
func (w Wording) denials(name string) int {
	return len(slices.DeleteFunc(slices.Clone(w), func(d Denial) bool { return d.Tool != name }))
}

// callsOf returns those of calls that are of one tool.
func callsOf(name string, calls []Past) []Past {
	return slices.DeleteFunc(slices.Clone(calls), func(p Past) bool { return p.Tool != name })
}
