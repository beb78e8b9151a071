package turn

import (
	"context"
	"errors"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

func (w *Worker) taken(handle, conversation string) bool {
	return w.Jobs != nil && w.Jobs.Taken(handle, conversation)
}

// unlessTaken returns what guards the beginning of a turn's calls.
func (w *Worker) unlessTaken(t *Turn) func(ctx context.Context, begin func() error) error {
	return func(ctx context.Context, begin func() error) error {
		if w.Jobs != nil {
			return w.Jobs.UnlessTaken(ctx, t.Seat, t.Events[0].Conversation, begin)
		}
		return begin()
	}
}

// StopTaken ends the turn in a conversation that a person has just taken, and waits until its mail is kept or ctx ends. It
// returns the ids of that turn's mail, and whether something of it still runs. A call that a person approved is not cut short.
func (x *Inboxes) StopTaken(ctx context.Context, handle, conversation string) (mail []string, runs bool) {
	b := x.of(handle)
	if b == nil {
		return nil, false
	}
	b.gate.mu.Lock()
	found := slices.DeleteFunc(slices.Clone(b.gate.flights), func(f *flight) bool { return f.conversation != conversation })
	b.gate.mu.Unlock()
	for _, f := range found {
		mail = append(mail, f.mail...)
		if !f.opening.Load() {
			f.taken.Store(true)
			f.halted.Store(true)
			f.end(runner.ErrStoppedByPerson)
		}
	}
	return mail, len(found) > 0 && awaitFlights(ctx, found).State == FoundEnding
}

// checkTaken returns job.ErrTaken if the agent of a prepared turn must not start. From now on StopTaken ends the turn.
func (w *Worker) checkTaken(t *Turn) error {
	t.flight.opening.Store(false)
	if !w.taken(t.Seat, t.Events[0].Conversation) {
		return nil
	}
	t.flight.taken.Store(true)
	return job.ErrTaken
}

// wasTaken reports whether a person took the conversation during the attempt. Then nothing of its result is used.
func (w *Worker) wasTaken(a *attempt) bool {
	t := a.turn
	if errors.Is(a.err, ErrJobEnded) || a.due != nil && a.unrepeatable() { // such a job ends as after a person's stop
		return false
	}
	return t.flight.taken.Load() || w.taken(t.Seat, t.Events[0].Conversation)
}

// unrepeatable reports whether the agent may have acted in a way that another attempt would not know of.
func (a *attempt) unrepeatable() bool { return a.agent.Acts && a.ran && !a.agent.Again }

// finishTaken ends an attempt without a completion or a post. Its mail is kept for the person, and its job waits. The
// records of its calls stay, so a turn after the conversation's return does not repeat them.
func (w *Worker) finishTaken(ctx context.Context, a *attempt) disposition {
	a.err, a.final, a.next = job.ErrTaken, nil, ""
	if r := a.turn.recording; r != nil {
		r.Restart = true // the agent must read what the person has written since
	}
	w.endRecord(ctx, a, outcome{Ending: EndMadeWay})
	w.ended(EndMadeWay, a.turn)
	a.log.Info(logTurnTaken)
	if a.due != nil {
		return w.settleControl(ctx, a.box, a.todo[0].seq, insist(ctx, a.due.Defer))
	}
	var e commands.Settlement
	for _, t := range a.todo {
		m, kept := a.batch.arrival(t), false
		m.Stopped, m.Acted = true, a.unrepeatable()
		err := insist(ctx, func(ctx context.Context) (err error) {
			kept, err = w.Jobs.Keep(ctx, m)
			return err
		})
		if kept && err == nil {
			e.Ack = append(e.Ack, t.seq)
		} else { // it is read again
			e.Nak, e.Free = append(e.Nak, t.seq), true
		}
	}
	if len(e.Nak) > 0 {
		return w.record(ctx, a.box.m, e, nakked)
	}
	return w.record(ctx, a.box.m, e, acked)
}

func (b batch) message(seq uint64) events.Message { return b.msgs[slices.Index(b.seqs(), seq)] }

func (b batch) arrival(t trigger) job.Arrival {
	return job.Arrival{Mail: t.mail, Seq: t.seq, At: b.message(t.seq).At}
}

// skipKept settles the triggers that are kept for a person, and returns the rest with proceed. Mail for which she has no
// room is parked.
func (w *Worker) skipKept(ctx context.Context, in *mailbox, b batch, all []trigger) (rest []trigger, v disposition) {
	if w.Jobs == nil {
		return all, proceed
	}
	var ack []uint64
	var full []trigger
	for _, t := range all {
		writing, cancel := outlast(ctx)
		kept, err := w.Jobs.Keep(writing, b.arrival(t))
		cancel()
		switch {
		case errors.Is(err, job.ErrFull):
			full = append(full, t)
		case err != nil:
			return nil, w.jobFailed(in, err)
		case kept:
			ack = append(ack, t.seq)
		default:
			rest = append(rest, t)
		}
	}
	if len(rest) == len(all) {
		return all, proceed
	}
	if v = w.record(ctx, in.m, commands.Settlement{Ack: ack, Seen: slices.Concat(b.seen, seqsOf(all))}, acked); v != acked {
		return nil, v
	}
	for _, t := range full {
		if v = w.park(ctx, in, b.message(t.seq), t.mail, job.ErrFull.Error()); v != acked && v != held {
			return nil, v
		}
	}
	if len(rest) == 0 {
		return nil, v
	}
	return rest, proceed
}
