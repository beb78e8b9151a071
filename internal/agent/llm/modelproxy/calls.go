package modelproxy

import (
	"bytes"
	"hash/maphash"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// These bound the memory that matching results to calls takes.
const (
	maxItems        = 2048 // the newest calls and results of a request's history
	maxAwaited      = 1024 // calls without a result
	maxAwaitedBytes = 16 << 20
	maxRecorded     = 1 << 17  // keys; more results than a launch has room for
	maxCompared     = 64 << 10 // bytes of an input that the command states
)

var historySeed = maphash.MakeSeed()

// A history has the newest calls and results of a request.
//
// An endpoint may use an id again, so an id does not tell whether a result is new. Its key does: that is a hash of the
// conversation up to it, and so the same in each request that repeats it.
type history struct {
	items []item
	hash  maphash.Hash
}

func newHistory() *history {
	h := &history{}
	h.hash.SetSeed(historySeed)

	return h
}

// add takes the parts of a request in their order. A nil history ignores them.
func (h *history) add(part object) {
	if h == nil {
		return
	}

	// Agents turn a string into a list of one text, and back, when they move their mark for the cache.
	if text := part.first("text", "content", "output"); bytes.HasPrefix(text, []byte(`"`)) {
		_, _ = h.hash.Write(text)
	}

	itemsIn(part, func(it item) {
		_, _ = h.hash.WriteString(it.id)
		if it.isResult {
			it.key = h.hash.Sum64()
		} else {
			_, _ = h.hash.Write(it.value)
		}

		if len(h.items) == 2*maxItems {
			h.items = slices.Delete(h.items, 0, maxItems)
		}
		h.items = append(h.items, it)
	})
}

// claimCall removes and returns the last call with that id before the item at i, or the zero item.
func (h *history) claimCall(id string, i int) item {
	for j, it := range slices.Backward(h.items[:i]) {
		if !it.isResult && it.id == id && it.tool != "" {
			h.items[j] = item{}
			return it
		}
	}

	return item{}
}

// An awaited call was in an answer, and has had no result yet.
type awaited struct {
	Call
	since  time.Time // when its answer ended
	number int       // among all calls of the launch
}

// A recorder turns a launch's answers and results into steps. It calls record under mu, so that a call's result never
// comes before its answer.
type recorder struct {
	record      func(Step) // nil if nothing is recorded
	answersOnly bool

	mu       sync.Mutex
	calls    int       // so far
	awaited  []awaited // oldest first
	recorded map[uint64]bool
}

// answer records an answer, and awaits the results of its calls.
func (r *recorder) answer(step Step) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.record(step)
	if r.answersOnly {
		return
	}

	ended := time.Now()
	for _, call := range step.Called {
		r.calls++
		r.awaited = append(r.awaited, awaited{call, ended, r.calls})
	}

	size := 0
	for i, call := range slices.Backward(r.awaited) {
		size += call.size()
		if size > maxAwaitedBytes || len(r.awaited)-i > maxAwaited {
			r.awaited = slices.Delete(r.awaited, 0, i+1)
			r.record(Gap("too many calls have had no result, so the results of the oldest will not be recorded"))

			break
		}
	}
}

// results records those results of a history that are the first for their calls.
func (r *recorder) results(h *history) {
	if h == nil {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	// From the end, because the newest result with an id is that of the newest call.
	steps := map[int]Step{} // by the number of the call
	for i, result := range slices.Backward(h.items) {
		if !result.isResult {
			continue
		}
		if r.recorded[result.key] { // an earlier request had the history up to here
			break
		}

		if call, found := r.take(h, i); found {
			steps[call.number] = resultStep(call, result)
			r.remember(result.key)
		}
	}

	// In the order of the calls. Claude Code lists the results of parallel ones as they have ended.
	for _, number := range slices.Sorted(maps.Keys(steps)) {
		r.record(steps[number])
	}
}

func (r *recorder) remember(key uint64) {
	if r.recorded == nil || len(r.recorded) == maxRecorded {
		r.recorded = map[uint64]bool{}
	}
	r.recorded[key] = true
}

// take removes and returns the awaited call that the result at i answers. Among several with its id, as an agent and its
// sub-agent may have, that is the newest of those most like the call in the history. Agents edit the calls that they repeat,
// so the two need not be equal.
func (r *recorder) take(h *history, i int) (_ awaited, found bool) {
	id := h.items[i].id
	if !slices.ContainsFunc(r.awaited, func(call awaited) bool { return call.ID == id }) {
		return awaited{}, false
	}

	var input []byte
	stated := h.claimCall(id, i)
	if len(stated.value) <= maxCompared {
		input, _ = stated.input()
	}

	var best, bestLikeness int
	for j, call := range r.awaited {
		likeness := 0
		if call.Tool == stated.tool {
			likeness++
		}
		if bytes.Equal(call.Input, input) {
			likeness += 2
		}

		if call.ID == id && likeness >= bestLikeness {
			best, bestLikeness = j, likeness
		}
	}

	call := r.awaited[best]
	r.awaited = slices.Delete(r.awaited, best, best+1)

	return call, true
}

func resultStep(call awaited, result item) Step {
	step := Step{TurnStep: events.TurnStep{
		Kind: events.StepOwnTool, At: call.since, Took: events.MillisOf(time.Since(call.since)),
		CallID: call.ID, Tool: call.Tool, Input: call.Input, Outcome: string(events.CallMade),
	}}

	if text, failed := result.output(); failed {
		step.Outcome = string(events.CallFailed)
		step.Error = text
	} else {
		step.Result = text
	}

	return step
}
