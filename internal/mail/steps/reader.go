package steps

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/follow"
)

// Stream is what readers need of the stream TURNS; broker.Stream has it.
type Stream interface {
	Last(ctx context.Context, filter string) (events.Message, error)
	Next(ctx context.Context, filter string, from uint64) (events.Message, error)
	LastPerSubject(ctx context.Context, filter string) ([]events.Message, error)
	Subjects(ctx context.Context, filter string) (map[string]uint64, error)
	Purge(ctx context.Context, filter string, below uint64) error
	Erase(ctx context.Context, seq uint64) error
}

// Reader reads records from the broker, on any node. It keeps nothing.
type Reader struct {
	Stream   Stream
	Subjects events.Subjects
	// Keep returns for how long records are kept. Older ones are not read, even before they are purged.
	Keep func() time.Duration
}

// Attempt is the record of one attempt.
type Attempt struct {
	Handle string
	events.TurnAttempt
	Steps    []events.TurnStep // by number
	Position uint64            // in TURNS, of the last message that was read of it
}

// End returns the attempt's last step. There is none while it runs, or if its node died.
func (a Attempt) End() (events.TurnStep, bool) { return a.Step(events.StepEnded) }

// Step returns the first step of a kind.
func (a Attempt) Step(kind events.StepKind) (_ events.TurnStep, ok bool) {
	if i := slices.IndexFunc(a.Steps, func(s events.TurnStep) bool { return s.Kind == kind }); i >= 0 {
		return a.Steps[i], true
	}
	return events.TurnStep{}, false
}

// Missing returns how many steps before the last one were lost, or have expired.
func (a Attempt) Missing() int {
	if len(a.Steps) == 0 {
		return 0
	}
	return a.Steps[len(a.Steps)-1].Number - len(a.Steps)
}

// attempts folds messages, in any order and with copies, into attempts by their run.
type attempts map[string]*Attempt

func (all attempts) add(position uint64, e events.TurnRecorded) {
	a := all[e.Run]
	if a == nil {
		a = &Attempt{Handle: e.Handle, TurnAttempt: e.TurnAttempt}
		all[e.Run] = a
	}
	a.Position = max(a.Position, position)
	for _, s := range e.Steps {
		if i, have := slices.BinarySearchFunc(a.Steps, s.Number, func(s events.TurnStep, n int) int { return cmp.Compare(s.Number, n) }); !have {
			a.Steps = slices.Insert(a.Steps, i, s)
		}
	}
}

// sorted lists them oldest first. A former holder may write last, so the epoch comes before the position.
func (all attempts) sorted() []Attempt {
	list := make([]Attempt, 0, len(all))
	for _, a := range all {
		list = append(list, *a)
	}
	slices.SortFunc(list, func(a, b Attempt) int {
		return cmp.Or(cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.Position, b.Position))
	})
	return list
}

func (r Reader) expired(m events.Message) bool { return time.Since(m.At) >= r.Keep() }

// decode reports false for what is no record of steps, has expired, or cannot be read.
func (r Reader) decode(m events.Message) (events.TurnRecorded, bool) {
	recorded, err := events.Decode(r.Subjects, m)
	e, is := recorded.Event.(events.TurnRecorded)
	return e, err == nil && is && !r.expired(m)
}

// maxRead bounds the bytes that are read of one turn.
const maxRead = 64 << 20

// ErrTooLarge says that the attempts at a turn have more steps than are read at once.
var ErrTooLarge = errors.New("the record of this turn is over 64 MiB; read it from an export of TURNS")

// walk calls fn for the records under a filter, oldest first.
func (r Reader) walk(ctx context.Context, filter string, room *int, fn func(uint64, events.TurnRecorded)) error {
	for m, err := range follow.Walk(ctx, r.Stream.Next, filter, 1, follow.End) {
		if err != nil {
			return err
		}
		if *room -= len(m.Data); *room < 0 {
			return ErrTooLarge
		}
		if e, ok := r.decode(m); ok {
			fn(m.Seq, e)
		}
	}
	return nil
}

// Work returns the attempts at a piece of work, oldest first. It names each subject in full, so its cost does not grow
// with the stream.
func (r Reader) Work(ctx context.Context, handle, conversation, workKey string) ([]Attempt, error) {
	all, room := attempts{}, maxRead
	counts, err := r.Stream.Subjects(ctx, r.Subjects.Turns(handle, events.TurnToken(conversation), events.TurnToken(workKey), ""))
	for _, subject := range slices.Sorted(maps.Keys(counts)) {
		if err == nil {
			err = r.walk(ctx, subject, &room, func(position uint64, e events.TurnRecorded) {
				if e.Part != events.PartJoined {
					all.add(position, e)
				}
			})
		}
	}
	return all.sorted(), err
}

// HasOther reports whether a piece of work may have a record of an attempt before run. It costs the broker much less than Work,
// but a replica that lags may answer, so it can miss what was stored a moment ago.
func (r Reader) HasOther(ctx context.Context, handle, conversation, workKey, run string) (bool, error) {
	msgs, err := r.Stream.LastPerSubject(ctx, r.Subjects.Turns(handle, events.TurnToken(conversation), events.TurnToken(workKey), ""))
	if err != nil || len(msgs) != 1 {
		return len(msgs) > 0, err
	}
	first, err := r.Stream.Next(ctx, msgs[0].Subject, 1) // the last may be run's own, since attempts share their subjects
	e, _ := r.decode(first)
	return e.Run != run, err
}

// Mail returns the attempts that worked on a mail, alone or with others, oldest first.
func (r Reader) Mail(ctx context.Context, handle, id string) ([]Attempt, error) {
	counts, err := r.Stream.Subjects(ctx, r.Subjects.Turns(handle, "", events.TurnToken(events.DigestAll(id)), ""))
	all, room := attempts{}, maxRead
	batches := map[[2]string]bool{}
	for _, subject := range slices.Sorted(maps.Keys(counts)) {
		if err == nil {
			err = r.walk(ctx, subject, &room, func(position uint64, e events.TurnRecorded) {
				if e.Part == events.PartJoined {
					batches[[2]string{e.Conversation, e.WorkKey}] = true
				} else {
					all.add(position, e)
				}
			})
		}
	}
	for batch := range batches {
		var joined []Attempt
		if err == nil {
			joined, err = r.Work(ctx, handle, batch[0], batch[1])
		}
		for _, a := range joined {
			all[a.Run] = &a
		}
	}
	return all.sorted(), err
}
