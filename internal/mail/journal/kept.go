package journal

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// MaxKept is the size of the largest journal with which work can wait, in bytes.
const MaxKept = 16 << 20

// Kept is the journal of work that waits for a job. The job stores it, so it lasts as long as the work, whatever becomes of the
// record of turns.
type Kept struct {
	Steps   []events.TurnStep `json:"steps,omitempty"`
	Waiting events.TurnStep   `json:"waiting"` // the call that asked for the job
	// Results are the digests of the calls that have waited and that the program still makes, oldest first.
	Results []string `json:"results,omitempty"`
	Missed  bool     `json:"missed,omitempty"` // the last attempt did not ask for the result that it was resumed with
}

// Return gives the call that has waited its value, or else the text of its error.
func (k *Kept) Return(outcome events.CallOutcome, value json.RawMessage, why string) {
	s := k.Waiting
	s.Outcome = string(outcome)
	s.Output, s.Error = value, why
	k.Steps = append(k.Steps, s)
	k.Results = append(k.Results, s.Digest)
}

// Inherit adds the steps from before a wait. They are replayed even after a failed attempt, since the work has acted on them.
func (j *Journal) Inherit(k *Kept) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.inherited = *k
	j.continued = true
	for _, s := range k.Steps {
		j.unused[s.Digest] = s
	}
}

// keep notes a step for a later wait. The caller holds mu.
func (j *Journal) keep(s events.TurnStep) {
	j.size += sizeOf(s)
	if j.size > MaxKept && j.waiting.Digest == "" { // answers that were under way at the wait may go beyond it
		j.used = nil
		return
	}

	j.used = append(j.used, essence(s))
}

// essence returns what a replay needs of a step.
func essence(s events.TurnStep) events.TurnStep {
	return events.TurnStep{
		Kind: s.Kind, Digest: s.Digest, Tool: s.Tool, Input: s.Input, Output: s.Output, Error: s.Error, Outcome: s.Outcome,
		Refusal: s.Refusal, Body: s.Body,
	}
}

func sizeOf(s events.TurnStep) int {
	const names = 200
	return names + len(s.Input) + len(s.Output) + len(s.Error) + len(s.Body)
}

// TooLarge reports whether the work cannot wait, because its journal could not be kept.
func (j *Journal) TooLarge() bool {
	if j == nil {
		return false
	}

	j.mu.Lock()
	defer j.mu.Unlock()
	size := j.size
	for _, s := range j.unused {
		size += sizeOf(s)
	}

	return size > MaxKept
}

// Suspend notes the call that ends the attempt, and whose result a later one will bring.
func (j *Journal) Suspend(question string, s events.TurnStep) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.waiting = events.TurnStep{Kind: events.StepCall, Digest: j.next(question), Tool: s.Tool, Input: s.Input}
}

// Keep returns what the job on which the attempt suspends has to store. Unused steps stay, since a parallel branch may not have
// got to them.
func (j *Journal) Keep() *Kept {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.waiting.Digest == "" { // the program has not run, and its call waits on
		return new(j.inherited)
	}

	k := &Kept{Steps: slices.DeleteFunc(slices.Clone(j.used), j.addsSecret), Waiting: j.waiting, Missed: j.missesNewest()}
	for _, digest := range slices.Sorted(maps.Keys(j.unused)) {
		k.Steps = append(k.Steps, essence(j.unused[digest]))
	}
	k.Results = slices.DeleteFunc(slices.Clone(j.inherited.Results), j.isUnused)

	return k
}

// addsSecret reports whether a step has a secret that no job has stored yet. The caller holds mu.
func (j *Journal) addsSecret(s events.TurnStep) bool {
	return !slices.Contains(j.inherited.Results, s.Digest) && j.recorder.HasSecret(slices.Concat(s.Input, s.Output, []byte(s.Error)))
}

// isUnused is Unused for a caller who holds mu.
func (j *Journal) isUnused(digest string) bool {
	_, is := j.unused[digest]
	return is
}

// missesNewest reports whether the result of the last wait is unused. The caller holds mu.
func (j *Journal) missesNewest() bool {
	results := j.inherited.Results
	return len(results) > 0 && j.isUnused(results[len(results)-1])
}

// Ahead reports whether a call is new, although the program has yet to repeat a call that has waited. Then it may come from a
// parallel branch that has overtaken the others.
func (j *Journal) Ahead(question string) bool {
	if j == nil {
		return false
	}

	j.mu.Lock()
	defer j.mu.Unlock()

	return !j.isUnused(j.next(question)) && slices.ContainsFunc(j.inherited.Results, j.isUnused)
}

// Astray reports whether the program waits again, and has twice in a row not asked for what it had waited for. It would do so for
// ever. Once is allowed, since new code may take another way.
func (j *Journal) Astray() bool {
	if j == nil {
		return false
	}

	j.mu.Lock()
	defer j.mu.Unlock()

	return j.waiting.Digest != "" && j.inherited.Missed && j.missesNewest()
}
