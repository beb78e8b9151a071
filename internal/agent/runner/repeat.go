package runner

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

const (
	maxRepeats        = 5 // times that a model may make one outside call without making a new one
	maxRepeatRefusals = 3 // refusals that it may ignore
)

// ErrStuck ends the run of a model that ignores those refusals.
var ErrStuck = errors.New("it keeps repeating one call")

// repeatGuard stops a language model that makes the same outside calls over and over. An outside call that is new in
// the run counts as progress, so an agent may edit and test as often as it likes.
type repeatGuard struct {
	Calls
	tools []tool.Tool

	mu       sync.Mutex     // guards what follows
	made     map[string]int // every call of the run, and how often it was made since the last new one
	refusals int
}

// GuardRepeats returns calls that stop a model which keeps repeating one outside call. They then return ErrStuck.
func GuardRepeats(calls Calls, tools []tool.Tool) Calls {
	return &repeatGuard{Calls: calls, tools: tools, made: map[string]int{}}
}

// Call implements Calls.
func (g *repeatGuard) Call(ctx context.Context, id, name string, args json.RawMessage) (json.RawMessage, error) {
	if !slices.ContainsFunc(g.tools, func(t tool.Tool) bool { return t.Name == name && t.Recorded() }) {
		return g.Calls.Call(ctx, id, name, args)
	}
	same := tool.SameCall(name, args)
	if err := g.admit(name, same); err != nil {
		s := CallStep(time.Now(), id, name, args, nil, err)
		s.Final = errors.Is(err, ErrStuck)
		steps.From(ctx).Add(s)
		return nil, err
	}
	value, err := g.Calls.Call(ctx, id, name, args)
	if errcode.Of(err) != nil { // nothing happened
		g.mu.Lock()
		defer g.mu.Unlock()
		g.made[same]--
	}
	return value, err
}

func (g *repeatGuard) admit(name, same string) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	n, seen := g.made[same]
	if !seen {
		g.refusals = 0
		for call, times := range g.made {
			g.made[call] = min(times, 1)
		}
	}
	if n < maxRepeats {
		g.made[same]++
		return nil
	}
	if g.refusals++; g.refusals > maxRepeatRefusals {
		return fmt.Errorf("%w: %s was made %d times with the same arguments, and then refused", ErrStuck, name, n)
	}
	return tool.Refuse(name, "you have made this call %d times with the same arguments: do something else, or end the turn", n)
}
