package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	askWithin  = 5 * time.Second  // for a system to say how it is
	giveUp     = time.Minute      // on a reply
	recovery   = 3 * time.Minute  // for a system to start, or to be whole again
	calm       = 10 * time.Second // for which no seat has moved before a fault
	probeEvery = 250 * time.Millisecond
	afterReply = 3 * time.Second // for which a fault lasts beyond the first reply, so that late stalls count too
)

// A system is Tenure or Restate on the machines of a network. A seat of Restate is the key of an object.
type system interface {
	// holders returns the seats that run on each machine, or an error unless the system is whole.
	holders(ctx context.Context) (map[*machine][]string, error)
	// ask sends one message to a seat, and waits for the reply. It may be called from any goroutine.
	ask(ctx context.Context, via *machine, seat string) error
}

// awaitSpread waits until the system is whole and calm, and each machine has a seat.
func awaitSpread(ctx context.Context, s system, machines []*machine) (seats map[*machine][]string, err error) {
	var moved time.Time
	err = poll.For(ctx, recovery, time.Second, func() error {
		now, err := s.holders(ctx)
		if err != nil {
			return err
		}
		if !maps.EqualFunc(seats, now, slices.Equal) {
			seats, moved = now, time.Now()
		}
		if time.Since(moved) < calm {
			return errors.New("seats still move")
		}
		for _, m := range machines {
			if len(seats[m]) == 0 {
				return fmt.Errorf("%s has no seat", m.id)
			}
		}
		return nil
	})
	return seats, err
}

// An outage is what callers saw of one fault.
type outage struct {
	lost    time.Duration // from the fault to the first reply of the lost machine's seat
	healthy time.Duration // the longest wait for a reply of a survivor's seat
	// unanswered counts the messages without a reply within giveUp. Their wait counts as giveUp.
	unanswered int
}

// strike loses the victim, asks through the survivors until its seat has replied, and brings the victim back.
func strike(ctx context.Context, s system, machines []*machine, victim *machine, f fault) (outage, error) {
	seats, err := awaitSpread(ctx, s, machines)
	if err != nil {
		return outage{}, err
	}
	return strikeNow(ctx, s, seats, victim, f)
}

// strikeNow is strike for a system that is calm, and has these seats on all its machines.
func strikeNow(ctx context.Context, s system, seats map[*machine][]string, victim *machine, f fault) (outage, error) {
	retry.Sleep(ctx, rand.N(2*time.Second)) // any moment between two renewals
	for m, held := range seats {
		if err := s.ask(ctx, m, held[0]); err != nil {
			return outage{}, fmt.Errorf("before the fault: %w", err)
		}
	}
	survivors := slices.DeleteFunc(slices.Collect(maps.Keys(seats)), func(m *machine) bool { return m == victim })
	began := time.Now()
	heal, err := victim.suffer(ctx, f)
	if err != nil {
		return outage{}, err
	}
	var (
		lost, healthy sync.WaitGroup
		mu            sync.Mutex
		o             outage
		failed        error
	)
	probe := func(via, holder *machine) {
		asking, cancel := context.WithTimeout(ctx, giveUp)
		defer cancel()
		sent := time.Now()
		held := seats[holder] // several in Restate, where the messages to one key wait for each other
		err := s.ask(asking, via, held[rand.N(len(held))])
		mu.Lock()
		defer mu.Unlock()
		waited := time.Since(sent)
		if err != nil {
			o.unanswered, waited = o.unanswered+1, giveUp
		}
		switch {
		case err != nil && asking.Err() == nil:
			failed = cmp.Or(failed, fmt.Errorf("a message sent %v after the fault: %w", sent.Sub(began), err))
		case holder != victim:
			o.healthy = max(o.healthy, waited)
		case o.lost == 0:
			o.lost = time.Since(began)
		}
	}
	over := func() bool {
		mu.Lock()
		defer mu.Unlock()
		return failed != nil || ctx.Err() != nil || o.lost > 0 && time.Since(began) > o.lost+afterReply
	}
	for i := 0; !over(); i++ { // each survivor is asked for the seat of each
		via := survivors[i%len(survivors)]
		lost.Go(func() { probe(via, victim) })
		healthy.Go(func() { probe(via, survivors[i/len(survivors)%len(survivors)]) })
		retry.Sleep(ctx, probeEvery)
	}
	healthy.Wait()
	err = heal()
	lost.Wait()
	return o, errors.Join(failed, err, ctx.Err())
}
