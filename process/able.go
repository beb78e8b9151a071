package process

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/part"
	"github.com/seat-tenure/tenure/refusal"
)

// able is the part of a seat that refuses it if its agent cannot work on this node: a program, a user or a secret is
// missing. Else the turns would fail one after the other until their mail had no attempts left.
type able struct {
	agents
	revised chan struct{} // has a value when the agents of a new revision are to be looked at
	warm    sync.Map      // has, by handle, the revision at which a handoff has looked at the agent
}

// Pauses before run checks a seat again that was coming up or moving. They double, because a check may ask a vault,
// and a seat that moves may wait for a long turn.
const (
	firstLook = 2 * time.Second
	mostLook  = time.Minute
)

func newAble(n *Node) *able { return &able{agents: agents{n}, revised: make(chan struct{}, 1)} }

// Name implements part.Part.
func (*able) Name() string { return "agent" }

// Warm implements part.Part.
func (a *able) Warm(ctx context.Context, handle string) error {
	_, revision := a.n.roster.InForce()
	if err := a.check(ctx, handle); err != nil {
		return err
	}
	a.warm.Store(handle, revision)
	context.AfterFunc(ctx, func() { a.warm.Delete(handle) })
	return nil
}

// Up implements part.Part.
func (a *able) Up(ctx context.Context, held part.Held) error {
	handle := held.Tenure.Lease.ID
	_, revision := a.n.roster.InForce()
	if at, warm := a.warm.LoadAndDelete(handle); warm && at == revision {
		return nil // to ask a vault for secrets takes time, and the seat is dark meanwhile
	}
	return a.check(ctx, handle)
}

// Down implements part.Part.
func (*able) Down(context.Context, string, part.Mode) error { return nil }

func (a *able) check(ctx context.Context, handle string) error {
	agent, err := a.Agent(handle)
	if err != nil {
		return nil // the seat is leaving the company
	}
	if err := a.n.checkSandbox(ctx, handle); err != nil {
		return err
	}
	if err := a.n.checkSlackToken(ctx, handle); err != nil {
		return err
	}
	if runner, needs := agent.Runner.(interface{ Check(context.Context) error }); needs {
		return runner.Check(ctx)
	}
	return nil
}

// Applied implements part.Updater. It has run look at the agents of a new revision.
func (a *able) Applied() {
	select {
	case a.revised <- struct{}{}:
	default: // it will
	}
}

// run gives back the seats whose agents a new revision changed, if they cannot work here. It leaves the others
// alone: while a vault does not answer, each seat would fail the check, on every node.
func (a *able) run(ctx context.Context) error {
	last, revision := a.n.roster.InForce()
	var changed []string
	pause := firstLook
	for {
		var again <-chan time.Time
		if len(changed) > 0 {
			again = time.After(pause)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-a.revised:
			pause = firstLook
		case <-again:
			pause = min(2*pause, mostLook)
		}
		if now, at := a.n.roster.InForce(); at != revision {
			changed = append(changed, company.Diff(last, now).Changed...)
			last, revision = now, at
		}
		changed = a.look(ctx, changed)
	}
}

// look gives back the changed seats that this node holds and cannot run. It returns those that it cannot give back
// yet, because they are coming up or moving.
func (a *able) look(ctx context.Context, changed []string) (busy []string) {
	slices.Sort(changed)
	for _, handle := range a.n.host.Held() {
		if _, is := slices.BinarySearch(changed, handle); !is {
			continue
		}
		missing := a.check(ctx, handle)
		if missing == nil || ctx.Err() != nil {
			continue
		}
		err := a.n.host.GiveBackUnprepared(ctx, handle)
		if told := refusal.Of(err); told != nil && told.Code == refusal.Moving {
			busy = append(busy, handle)
		}
		if err == nil {
			a.n.Log.Error("seat_agent_missing", "seat", handle, "err", missing, "do", "correct the company document or this node; the seat goes to a node that can run its agent")
		}
	}
	return busy
}
