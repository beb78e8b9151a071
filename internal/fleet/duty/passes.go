package duty

import (
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// maxPassError bounds the error of a pass, which may name every seat.
const maxPassError = 1 << 10

// PassResult is the result of one tick. It is kept in memory only, because some duties tick every second.
type PassResult struct {
	Epoch uint64    `json:"epoch"` // of the duty's lease
	Ended time.Time `json:"ended"`
	Error string    `json:"error,omitempty"`
}

// Names lists the duties in alphabetical order, whether this node holds them or not.
func (r *Runner) Names() []string {
	names := make([]string, len(r.duties))
	for i, d := range r.duties {
		names[i] = d.Name
	}
	slices.Sort(names)
	return names
}

// LastPass returns the newest pass of a duty that this node holds, or the zero PassResult.
func (r *Runner) LastPass(name string) PassResult {
	r.mu.Lock()
	defer r.mu.Unlock()
	if t := r.held[name]; t != nil {
		return t.last
	}
	return PassResult{}
}

func (r *Runner) recordPass(t *term, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	t.last = PassResult{Epoch: t.tenure.Epoch, Ended: time.Now().UTC()}
	if err != nil {
		t.last.Error = events.Shorten(err.Error(), maxPassError)
	}
}
