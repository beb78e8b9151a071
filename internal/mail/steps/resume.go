package steps

import (
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// Progress is what earlier attempts at a model's turn have got done: whole rounds, each an answer with the results of
// all its calls or with what the model was told of it, and perhaps a last answer in words.
type Progress struct {
	From  string // the run that had got so far
	Steps []events.TurnStep
}

// Resume returns where a new attempt on a node goes on. earlier are the attempts at the same work, oldest first.
// A former holder may still be adding steps to its own attempt. That changes nothing for an attempt that has resumed it,
// which has recorded how many it took.
func Resume(earlier []Attempt, node string) Progress {
	unusable := func(a Attempt, s events.TurnStep) bool {
		start, _ := a.Step(events.StepStarted)
		return start.Program || !a.Usable(s, node) // the role had another runner then
	}
	for i, a := range slices.Backward(earlier) {
		if end, _ := a.End(); end.Final {
			break
		}
		if taken := wholeRounds(conversed(earlier[:i+1], unusable)); len(taken) > 0 {
			return Progress{From: a.Run, Steps: taken}
		}
	}
	return Progress{}
}

// Usable reports whether an attempt on a node can go on from a step of a.
func (a Attempt) Usable(s events.TurnStep, node string) bool {
	elsewhere := s.Local && a.Owner.NodeID() != node
	return !s.Cut && !s.Redacted && !s.Final && !elsewhere
}

// Rounds returns the whole rounds of the last of some attempts at one piece of work, with those that it has inherited.
func Rounds(attempts []Attempt) []events.TurnStep {
	return wholeRounds(conversed(attempts, func(Attempt, events.TurnStep) bool { return false }))
}

// conversed returns the steps that make up the conversation of the last attempt, inherited ones first, up to the first
// that is missing or unusable.
func conversed(earlier []Attempt, unusable func(Attempt, events.TurnStep) bool) (all []events.TurnStep) {
	a := earlier[len(earlier)-1]
	for i, s := range a.Steps {
		if s.Number != i+1 {
			break
		}
		switch s.Kind {
		case events.StepResumed:
			from := slices.IndexFunc(earlier[:len(earlier)-1], func(b Attempt) bool { return b.Run == s.From })
			if from < 0 {
				return nil
			}
			if all = conversed(earlier[:from+1], unusable); len(all) < s.Taken {
				return all
			}
			all = all[:s.Taken]
		case events.StepAnswer, events.StepCall, events.StepObjection, events.StepCorrection:
			if s.Approved || s.Kind == events.StepAnswer && s.Error != "" { // the model has read neither
				continue
			}
			if unusable(a, s) {
				return all
			}
			all = append(all, s)
		default:
		}
	}
	return all
}

// wholeRounds drops an answer of which a call has no step, with the steps of its other calls. The model is asked again,
// and learns of those calls from their rows.
func wholeRounds(all []events.TurnStep) []events.TurnStep {
	for at := 0; at < len(all); {
		answer, rest := all[at], all[at+1:]
		switch {
		case answer.Kind != events.StepAnswer:
			return all[:at]
		case answer.Calls > 0:
			if len(rest) < answer.Calls || slices.ContainsFunc(rest[:answer.Calls], func(s events.TurnStep) bool { return s.Kind != events.StepCall }) {
				return all[:at]
			}
			at += 1 + answer.Calls
		case len(rest) > 0 && (rest[0].Kind == events.StepObjection || rest[0].Kind == events.StepCorrection):
			at += 2
		default:
			return all[:at+1]
		}
	}
	return all
}
