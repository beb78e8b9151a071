package memory

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/memory/learning"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// askFor is how long people wait for a holder, in all.
const askFor = 2 * time.Second

// Questions between nodes. Their arguments are askSeat and askSeats, their answers toldSeat and
// toldSeats; fields are added, never changed: nodes of two versions speak to each other.
const (
	questionSeat  = "seat-memory"
	questionSeats = "seats-memory"
)

// Asker asks about the memories of all seats of the fleet, for people. Only the node that holds a
// seat answers for it, because only its copy is current (M5, M6).
type Asker struct {
	Here *Memories
	Self events.Incarnation
	Bus  *bus.Bus // not running yet when Serve is called
	// Seen returns the owner and the epoch of the seat's tenure as far as this node has read the
	// log; zero values when there is none.
	Seen func(handle string) (commands.Tenure, error)
	// Holds returns an error unless this node certainly holds that tenure now.
	Holds func(handle string, epoch uint64) error
	// Awake, if not nil, wakes those of the seats that sleep on this node, and waits for them.
	Awake func(ctx context.Context, handles ...string) error
}

func (a *Asker) awake(ctx context.Context, handles ...string) error {
	if a.Awake == nil {
		return nil
	}

	return a.Awake(ctx, handles...)
}

// Serve has the bus answer other nodes.
func (a *Asker) Serve() {
	a.seatMethod().Serve()
	a.seatsMethod().Serve()
}

// Ask has the seat's holder answer. Errors: *knowledge.BeforeHistoryError, and refusals with the
// codes errcode.NoHolder and errcode.HolderUnavailable.
func (a *Asker) Ask(ctx context.Context, handle string, q knowledge.Inquiry) (knowledge.Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, askFor)
	defer cancel()
	seen, why := a.Seen(handle)
	if seen.Owner != "" {
		answer, err := a.of(ctx, seen, handle, q)
		if err == nil || errors.As(err, new(*knowledge.BeforeHistoryError)) {
			return answer, err
		}
		why = err
	}
	now, err := a.newest(ctx, handle) // the view may be behind
	switch {
	case err != nil:
		return knowledge.Answer{}, unavailable(handle, cmp.Or(why, err))
	case now.Owner == "":
		return knowledge.Answer{}, errcode.New(errcode.NoHolder, "no node holds seat %q, and only its holder knows what it remembers; `tenure seat explain %s` says why", handle, handle)
	case now.Epoch == seen.Epoch:
		return knowledge.Answer{}, unavailable(handle, why)
	}
	answer, err := a.of(ctx, now, handle, q)
	if err != nil && !errors.As(err, new(*knowledge.BeforeHistoryError)) {
		err = unavailable(handle, err)
	}
	return answer, err
}

func unavailable(handle string, why error) error {
	return errcode.New(errcode.HolderUnavailable, "the node that holds seat %q did not say what the seat remembers; try again in a few seconds: %v", handle, why)
}

// newest asks the log which tenure the seat has.
func (a *Asker) newest(ctx context.Context, handle string) (commands.Tenure, error) {
	now, err := a.Here.Shell.Lease(ctx, events.SeatLease(handle))
	if err != nil || now.Status == aggregates.LeaseFree {
		return commands.Tenure{}, err
	}
	return commands.Tenure{Owner: now.Owner, Epoch: now.Epoch}, nil
}

// of asks one holder. It drops the answer if the seat is known to have had a later tenure.
func (a *Asker) of(ctx context.Context, h commands.Tenure, handle string, q knowledge.Inquiry) (answer knowledge.Answer, err error) {
	told, err := a.seatMethod().Call(ctx, h.Owner.NodeID(), askSeat{handle, q})
	if err == nil {
		answer, err = told.answer()
	}
	if err != nil {
		return answer, err
	}
	if now, err := a.Seen(handle); err == nil && now.Epoch > h.Epoch {
		h = now
	}
	if answer.Epoch < h.Epoch {
		return knowledge.Answer{}, fmt.Errorf("%s answered under epoch %d, and the seat is at epoch %d", answer.Holder, answer.Epoch, h.Epoch)
	}
	return answer, nil
}

// answer answers for a seat that this node holds. A node that was stopped may have lost the seat
// long ago, so it looks at its tenure after it has read the answer.
func (a *Asker) answer(ctx context.Context, handle string, q knowledge.Inquiry) (knowledge.Answer, error) {
	if err := a.awake(ctx, handle); err != nil {
		return knowledge.Answer{}, err
	}

	s := a.Here.of(handle)
	if s == nil {
		return knowledge.Answer{}, fmt.Errorf("node %s has not read the memory of seat %q yet, or has just released the seat", a.Self.NodeID(), handle)
	}
	if q.Want == knowledge.WantHits {
		q.Vector = a.Here.meanings.of(ctx, q.Words)
	}
	answer, err := s.inquire(ctx, q)
	if lost := a.Holds(handle, s.fence.Tenure.Epoch); lost != nil {
		err = lost
	}
	answer.Holder, answer.Epoch = a.Self, s.fence.Tenure.Epoch
	return answer, err
}

// inquire answers without holding the seat up: what was written earlier is read from the log.
func (s *seat) inquire(ctx context.Context, q knowledge.Inquiry) (answer knowledge.Answer, err error) {
	if q.Want == knowledge.WantHits {
		s.search(func(k *knowledge.Seat) { answer = k.Find(q, time.Now()) })
		return answer, nil
	}
	var now *knowledge.Seat
	s.ask(func(k *knowledge.Seat) { now, q.Running = k.Copy(), maps.Clone(s.runs.calling) })
	if q.Want == knowledge.WantRecurring {
		return knowledge.Answer{UpTo: now.UpTo(), Works: learning.RecurringWorks(now, time.Now(), q.Limit)}, nil
	}
	return now.Answer(q, time.Now(), s.earlier(ctx))
}

// earlier returns what reads an older version of a row from the log.
func (s *seat) earlier(ctx context.Context) func(seq uint64) (events.Recorded, error) {
	return func(seq uint64) (events.Recorded, error) {
		msg, err := s.Rows.At(ctx, seq)
		if err != nil {
			return events.Recorded{}, err
		}
		return events.Decode(s.Subjects, msg)
	}
}

// Seats that one question is about, so that the answer stays below bus.MaxReply. A seat has 50
// skills, whose names have 100 characters, and a character takes 6 bytes at most.
const (
	maxCounted    = 500
	maxWithSkills = 20
)

// Summaries asks each holder about its seats, all holders at once, and for the names of skills if skills
// is set. silent says why a holder did not answer; nothing is known of its seats that are not in known.
func (a *Asker) Summaries(ctx context.Context, held map[events.Incarnation][]string, skills bool) (known map[string]knowledge.Summary, silent map[events.Incarnation]error) {
	ctx, cancel := context.WithTimeout(ctx, askFor)
	defer cancel()
	known, silent = map[string]knowledge.Summary{}, map[events.Incarnation]error{}
	most := maxCounted
	if skills {
		most = maxWithSkills
	}
	var mu sync.Mutex
	var asking sync.WaitGroup
	for owner, handles := range held {
		asking.Go(func() {
			for some := range slices.Chunk(handles, most) {
				told, err := a.seatsMethod().Call(ctx, owner.NodeID(), askSeats{Handles: some, Skills: skills})
				mu.Lock()
				if err != nil {
					silent[owner] = err
				}
				maps.Copy(known, told.Seats)
				mu.Unlock()
				if err != nil {
					return
				}
			}
		})
	}
	asking.Wait()
	return known, silent
}

// summaries leaves out the seats that this node does not hold.
func (a *Asker) summaries(ctx context.Context, ask askSeats) (toldSeats, error) {
	if err := a.awake(ctx, ask.Handles...); err != nil {
		return toldSeats{}, err
	}

	told := toldSeats{Seats: map[string]knowledge.Summary{}}
	for _, handle := range ask.Handles {
		s := a.Here.of(handle)
		if s == nil {
			continue
		}
		var sum knowledge.Summary
		s.ask(func(k *knowledge.Seat) {
			now := time.Now()
			sum = k.Summary(now)
			if ask.Skills {
				sum.Skills = k.SkillNames(now)
			}
		})
		if a.Holds(handle, s.fence.Tenure.Epoch) == nil {
			told.Seats[handle] = sum
		}
	}
	return told, nil
}
