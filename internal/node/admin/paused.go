package admin

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/turn"
)

const (
	// pausedFor is how long people wait for a seat's holder to say what a pause found.
	pausedFor = 8 * time.Second
	// endsFor is how much of that the holder waits for a turn to end.
	endsFor = 6 * time.Second
	// holderAgain is the pause before the log is asked again who holds the seat.
	holderAgain = 100 * time.Millisecond
)

// questionPaused asks a seat's holder what a pause found. Its arguments are askPaused, its answer
// is a turn.PauseFound.
const questionPaused = "seat-paused"

type askPaused struct {
	Handle   string `json:"handle"`
	Epoch    uint64 `json:"epoch"`    // of the tenure that is meant
	Position uint64 `json:"position"` // of the pause in FLEET
}

func (o *Operator) pausedMethod() peer.Method[askPaused, turn.PauseFound] {
	return peer.Method[askPaused, turn.PauseFound]{Name: questionPaused, Bus: o.Bus, Self: o.Self, Handle: o.found}
}

// found answers for a seat of this node.
func (o *Operator) found(ctx context.Context, a askPaused) (turn.PauseFound, error) {
	ctx, cancel := context.WithTimeout(ctx, endsFor)
	defer cancel()
	if err := o.Host.Awake(ctx, a.Handle); err != nil {
		return turn.PauseFound{}, err
	}

	return o.Pauses.Found(ctx, a.Handle, a.Epoch, a.Position)
}

// Paused implements graph.Operator. If the seat changes hands meanwhile, it asks the next holder.
func (o *Operator) Paused(ctx context.Context, handle string, position uint64) *model.PausedTurn {
	ctx, cancel := context.WithTimeout(ctx, pausedFor)
	defer cancel()
	for again := time.Tick(holderAgain); ; {
		now, err := o.Shell.Lease(ctx, events.SeatLease(handle))
		if err != nil {
			return notKnown("the log does not say which node holds the seat, so it is not known whether a turn runs")
		}
		if now.Status == aggregates.LeaseFree { // its last holder has proven that nothing of it is left (H6)
			return &model.PausedTurn{State: model.PausedTurnStateNone, Turns: new(0), Mail: []string{}}
		}
		found, err := o.pausedMethod().Call(ctx, now.Owner.NodeID(), askPaused{handle, now.Epoch, position})
		switch {
		case err == nil:
			return pausedTurn(found)
		case !errcode.Is(err, errcode.NotHeld) || ctx.Err() != nil:
			return notKnown("node %q holds the seat and does not answer, so it is not known whether a turn still runs there", now.Owner.NodeID())
		}
		select { // the seat is changing hands
		case <-again:
		case <-ctx.Done():
		}
	}
}

func notKnown(format string, args ...any) *model.PausedTurn {
	detail := fmt.Sprintf(format, args...)
	return &model.PausedTurn{State: model.PausedTurnStateUnknown, Mail: []string{}, Detail: &detail}
}

func pausedTurn(f turn.PauseFound) *model.PausedTurn {
	state := model.PausedTurnState(strings.ToUpper(string(f.State)))
	if !state.IsValid() { // a newer build's
		return notKnown("the seat's holder says %q, which this node does not understand", f.State)
	}
	out := &model.PausedTurn{State: state, Mail: append([]string{}, f.Mail...), Turns: &f.Turns, Processes: f.Processes}
	if f.State == turn.FoundNone {
		return out
	}
	ran := f.Ran.Duration()
	out.Ran = &ran
	if f.Program != "" {
		out.Program = &f.Program
	}
	if f.Why != "" {
		out.Detail = &f.Why
	}
	return out
}
