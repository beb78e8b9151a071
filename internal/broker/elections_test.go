package broker_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

func TestAWaitingWriteGoesToANewLeaderAtOnce(t *testing.T) {
	const election, lost = 100 * time.Millisecond, 10 * time.Second
	plain := write(grammar.Mail("ada", events.Inbox), "plain", nil)
	record := write(grammar.Turns("ada", "thread", "work", events.PartEnded), "record", nil)

	for name, c := range map[string]struct {
		stream, elected events.Stream
		write           events.Write
		each            bool
		lose            int
		took            time.Duration // without the pauses between repeats
	}{
		"at the announcement":  {events.StreamFleet, events.StreamFleet, claim("a", 0), false, 1, election},
		"at the first echo":    {events.StreamFleet, events.StreamFleet, claim("a", 0), false, 2, election + 50*time.Millisecond},
		"at the second echo":   {events.StreamFleet, events.StreamFleet, claim("a", 0), false, 3, election + 200*time.Millisecond},
		"of AppendEach":        {events.StreamFleet, events.StreamFleet, claim("a", 0), true, 1, election},
		"of another stream":    {events.StreamFleet, events.StreamMail, claim("a", 0), false, 1, broker.DefaultTimeout},
		"a turn's record":      {events.StreamTurns, events.StreamTurns, record, false, 1, election + 50*time.Millisecond},
		"that could be stored": {events.StreamMail, events.StreamMail, plain, false, 1, lost},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, a, _ node) {
				store := &broker.WithElections{Store: a.Memory}
				log := broker.NewLog(store)
				a.Faults.Slow(c.stream, anything, c.lose, lost)
				var electing sync.WaitGroup
				defer electing.Wait()
				electing.Go(func() {
					pass(election)
					store.Elect(t.Context(), c.elected)
				})

				began := time.Now()
				var err error
				if c.each {
					err = log.AppendEach(t.Context(), c.stream, []events.Write{c.write})[0].Err
				} else {
					_, err = log.Append(t.Context(), c.stream, c.write)
				}
				if took := time.Since(began); err != nil || took < c.took || took > c.took+20*time.Millisecond {
					t.Errorf("got %v after %v, want success after %v", err, took, c.took)
				}
			})
		})
	}
}

// A stream without a leader refuses a write, and stores nothing. So even one that nothing could recognise may be sent again.
func TestARefusedUnconditionalWriteIsRepeated(t *testing.T) {
	bubble(t, func(t *testing.T, a, _ node) {
		a.Faults.Refuse(events.StreamMail, anything, 3, events.ErrUnavailable)
		if _, err := a.log.Append(t.Context(), events.StreamMail, write(grammar.Mail("ada", events.Inbox), "plain", nil)); err != nil {
			t.Error(err)
		}
		wantHistory(t, a.history(t, events.StreamMail, under("agent")), "plain")
	})
}

func TestAReadIsRepeatedWhileThereIsNoLeader(t *testing.T) {
	for name, c := range map[string]struct {
		code, refusals, asked int
		first                 time.Duration // until the first answer
		patient               bool
	}{
		"answered":        {code: 10008, asked: 1},
		"an election":     {code: 10008, refusals: 5, asked: 6},
		"a late refusal":  {code: 10008, refusals: 5, asked: 6, first: time.Second},
		"no majority":     {code: 10008, refusals: 100, asked: 21},
		"patient work":    {code: 10008, refusals: 100, asked: 30, patient: true},
		"no such message": {code: 10037, refusals: 100, asked: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx := t.Context()
			if c.patient {
				ctx = retry.Patient(ctx)
			}

			asked := 0
			err := broker.AwaitingLeader(ctx, 3*time.Second, func() error {
				if asked++; asked == 1 {
					pass(c.first)
				}
				if asked > c.refusals {
					return nil
				}
				return broker.ReadError(c.code)
			})
			if (err == nil) != (asked > c.refusals) || asked != c.asked {
				t.Errorf("%s: asked %d times with %v, want %d", name, asked, err, c.asked)
			}
		})
	}
}

// The first request goes to a leader that is lost. A short list is asked for again even if no leader announces itself.
func TestAListOfSubjectsIsAskedForAgain(t *testing.T) {
	t.Parallel()
	for filter, announced := range map[string]bool{"crewlet.agent._log": false, "crewlet.agent.*.inbox": true} {
		nc := plainServer(t)
		list, elect := broker.ListOver(nc)

		asked := 0
		_, err := nc.Subscribe("$JS.API.STREAM.INFO.*", func(m *nats.Msg) {
			switch asked++; {
			case asked > 1:
				_ = m.Respond([]byte("{}")) // the list fails without it
			case announced:
				elect()
			}
		})
		if err != nil {
			t.Fatal(err)
		}

		if _, err := list(t.Context(), filter); err != nil {
			t.Errorf("%s: %v", filter, err)
		}
	}
}

// plainServer connects to a new server without JetStream.
func plainServer(t *testing.T) *nats.Conn {
	t.Helper()
	s, err := natsserver.NewServer(&natsserver.Options{DontListen: true, NoSigs: true})
	if err != nil {
		t.Fatal(err)
	}
	s.Start()
	t.Cleanup(s.Shutdown)

	nc, err := nats.Connect("", nats.InProcessServer(s))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nc.Close)

	return nc
}

// The old leader may have stored mail that it did not get to announce.
func TestANewLeaderOfMailWakesItsReaders(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	store := b.Store(0)
	ctx, cancel := context.WithTimeoutCause(t.Context(), enough, errors.New("no wake-up"))
	defer cancel()

	woken := make(chan events.Wake, 1)
	stop, err := store.Subscribe(ctx, grammar.Wake("ada", events.Inbox), func(w events.Wake) {
		select {
		case woken <- w:
		default:
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	defer stop()

	for {
		successor := b.Server((b.Leader(t, events.StreamMail) + 1) % b.Len()).Name()
		_ = store.StepDown(ctx, grammar.StreamName(events.StreamMail), successor) // it is tried again
		select {
		case w := <-woken:
			if w.Seq != 0 {
				t.Errorf("got %+v, want a wake-up of no message", w)
			}
			return
		case <-time.After(time.Second):
		case <-ctx.Done():
			t.Fatal(context.Cause(ctx))
		}
	}
}

// A user of the operator's own servers may have the permissions that 0.6.0 needed.
func TestANodeMayBeForbiddenToHearOfElections(t *testing.T) {
	t.Parallel()
	nc := dial(t, natstest.R1(t).Server(0).ClientURL())
	for subject, want := range map[string]bool{broker.ElectedSubject + "*": false, "$JS.API.>": true} {
		hear(t, nc, subject)
		if got := broker.Forbidden(nc); got != want || !errors.Is(nc.LastError(), nats.ErrPermissionViolation) {
			t.Errorf("%s: forbidden is %v after %v", subject, got, nc.LastError())
		}
	}
}
