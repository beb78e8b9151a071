package handoff

import "github.com/seat-tenure/tenure/sagas"

// FireLate does what the timer of a handoff does that fired when the handoff was
// over and forgotten already, and says how many handoffs are to be run.
func (r *Runner) FireLate(handle string) int {
	r.elapsed(handle, &fold{})
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.due)
}

// SeedWhileReading seeds a handoff at the moment at which Edge has its request, and has not folded it yet.
func (r *Runner) SeedWhileReading(s sagas.Handoff) {
	r.reads(s.Last)
	r.seed(s)
}
