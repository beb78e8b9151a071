package tool

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"sync"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// Kit does the calls of one run. It checks no fence: the turn does, before it hands a call on. Its
// methods may be called from several goroutines.
type Kit struct {
	run   Run
	tools []Tool

	mu      sync.Mutex
	same    map[string]map[string]int // calls made, by tool and arguments; guarded by mu
	reached bool                      // guarded by mu
}

// NewKit returns the tools of one run.
func NewKit(run Run, tools []Tool) (*Kit, error) {
	if run.WorkKey == "" && run.ID == "" {
		return nil, errors.New("a run of seat " + run.Seat + " has neither a work key nor an id: its mail would share ids with other turns")
	}
	return &Kit{run: run, tools: tools, same: map[string]map[string]int{}}, nil
}

// Call does one call. A refusal means that nothing happened. After any other error, a tool that reaches
// outside may have had its effect.
func (k *Kit) Call(ctx context.Context, name string, args json.RawMessage) (json.RawMessage, error) {
	return k.Repeat(ctx, name, args, nil)
}

// Repeat is Call, but under the ids of an earlier call if of is not nil.
func (k *Kit) Repeat(ctx context.Context, name string, args json.RawMessage, of *events.CallRepeat) (json.RawMessage, error) {
	t, found := k.Find(name)
	if !found {
		return nil, Refuse(name, "there is no such tool; there are %q", k.Names())
	}
	ctx, suspends := t.Decide(ctx, args)
	settled := false
	defer func() {
		// Also on a panic: what it left behind is not known (B1).
		if !settled && !suspends && t.Outside {
			k.mu.Lock()
			defer k.mu.Unlock()
			k.reached = true
		}
	}()
	value, err := t.call(ctx, k.note(name, args, of), args)
	if settled = errcode.Of(err) != nil; err != nil {
		return nil, err
	}
	return json.Marshal(value)
}

// Count counts a call of an earlier attempt that this run goes on from, so that an equal call gets new ids.
func (k *Kit) Count(name string, args json.RawMessage) { k.note(name, args, nil) }

// note counts a call, and returns what it derives its ids from.
func (k *Kit) note(name string, args json.RawMessage, of *events.CallRepeat) Call {
	same := events.DigestAll(canonical(args))
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.same[name] == nil {
		k.same[name] = map[string]int{}
	}
	run, nth := k.run, k.same[name][same]+1
	if of != nil {
		run.WorkKey, nth = of.WorkKey, of.Nth
	} else {
		k.same[name][same] = nth
	}
	return Call{run, events.DigestAll(same, strconv.Itoa(nth))}
}

// Find returns the tool of that name.
func (k *Kit) Find(name string) (t Tool, found bool) {
	i := slices.IndexFunc(k.tools, func(t Tool) bool { return t.Name == name })
	if i < 0 {
		return t, false
	}
	return k.tools[i], true
}

// Names lists the tools.
func (k *Kit) Names() []string {
	names := make([]string, len(k.tools))
	for i, t := range k.tools {
		names[i] = t.Name
	}
	slices.Sort(names)
	return names
}

// Called lists the tools that were called, sorted.
func (k *Kit) Called() []string {
	k.mu.Lock()
	defer k.mu.Unlock()
	var names []string
	for name := range k.same {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// Reached says whether a call of this run reached outside, or may have: the turn's record for rule
// B1. A refused call does not count.
func (k *Kit) Reached() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.reached
}
