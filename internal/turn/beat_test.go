package turn_test

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/lib/watchdog"
	"github.com/seat-tenure/tenure/internal/turn"
)

// heard is a watchdog's ear.
type heard struct {
	mu    sync.Mutex
	beats int
	ended bool
}

func (h *heard) Waits(time.Duration) { h.mu.Lock(); h.beats++; h.mu.Unlock() }

func (*heard) Cadence() time.Duration { return time.Second }

func (h *heard) Done() { h.mu.Lock(); h.ended = true; h.mu.Unlock() }

// TestInboxesBeat proves that the loop which looks for lost wake-ups is a duty of
// the watchdog's: it beats while it has nothing to do, and ends with its loop (X1).
func TestInboxesBeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ear := &heard{}
		inboxes := turn.NewInboxes(&turn.Worker{}, broker.NewMailboxes(fleetOf(t).Conn), nil, slog.New(slog.DiscardHandler))
		inboxes.Watch = func(string) watchdog.Beat { return ear }
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := inboxes.Run(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatal(err)
		}
		if ear.beats < 50 || !ear.ended {
			t.Errorf("%d beats in a minute, ended %t; want one a second, and an end", ear.beats, ear.ended)
		}
	})
}

// watched records what is watched now, and for how long it may take.
type watched struct {
	mu  sync.Mutex
	now map[string]time.Duration
}

type watchedLoop struct {
	of   *watched
	name string
}

func (l watchedLoop) Waits(limit time.Duration) {
	l.of.mu.Lock()
	defer l.of.mu.Unlock()
	l.of.now[l.name] = limit
}

func (watchedLoop) Cadence() time.Duration { return time.Hour }

func (l watchedLoop) Done() {
	l.of.mu.Lock()
	defer l.of.mu.Unlock()
	delete(l.of.now, l.name)
}

func (w *watched) limit(name string) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.now[name]
}

// TestInboxIsWatchedWhileItWorks proves that the loop which runs a seat's turns is
// watched, for longer than its turn may take, and not while it waits for mail (X1).
func TestInboxIsWatchedWhileItWorks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, w := twinMail(t), &agent{}, &watched{now: map[string]time.Duration{}}
		a.set(func(ctx context.Context, _ runner.Request, _ runner.Calls) (runner.Reply, error) {
			return runner.Echo{Delay: time.Hour}.Run(ctx, runner.Request{}, nil)
		})
		s := f.boot("dev", a)
		s.inboxes = turn.NewInboxes(s.worker, s.mail, nil, s.log.Logger())
		s.inboxes.Watch = func(name string) watchdog.Beat { return watchedLoop{w, name} }
		s.hold()
		s.attach()
		defer s.detach(false)
		s.admit(nil)
		synctest.Wait()
		if got := w.limit("inbox of dev"); got != 0 {
			t.Errorf("it waits for mail and is to turn within %v", got)
		}
		f.send("dev", "", "e1")
		synctest.Wait()
		if got := w.limit("inbox of dev"); got < time.Hour {
			t.Errorf("a turn of an hour is to end within %v", got)
		}
		time.Sleep(2 * time.Hour)
		synctest.Wait()
		if got := w.limit("inbox of dev"); got != 0 || len(a.turns()) != 1 {
			t.Errorf("%d turns are over, and it is to turn within %v", len(a.turns()), got)
		}
	})
}

// quick are agents whose turns take a minute at most.
type quick struct{ *agent }

func (quick) Traits() runner.Traits { return runner.Traits{Longest: time.Minute} }

func (q quick) Agent(handle string) (turn.Agent, error) {
	found, err := q.agent.Agent(handle)
	found.Runner = q
	return found, err
}

// TestInboxBeatsWhileTheLogTakesNothing: a turn is over, and for long the log takes neither how it ended nor its answer.
// The node is healthy and goes on (X1).
func TestInboxBeatsWhileTheLogTakesNothing(t *testing.T) {
	t.Parallel()
	for _, stream := range []events.Stream{events.StreamMail, events.StreamCursor} {
		synctest.Test(t, func(t *testing.T) {
			f, a := fleetOf(t), &agent{}
			d := &desk{f: f, conn: f.Conn.Peer()}
			d.station = stationOf(t, d.conn, f.Boot("n"), "dev", a, func(w *turn.Worker) { w.Agents = quick{a} })
			wedged := make(chan int, 1)
			dog := watchdog.New(deskTTL, clock.FromTime, io.Discard, func(code int) { wedged <- code })
			go func() { _ = dog.Run(t.Context()) }()
			d.inboxes = turn.NewInboxes(d.worker, d.mail, nil, d.log.Logger())
			d.inboxes.Watch = dog.Watch
			d.hold()
			d.attach()
			defer func() { d.kill(); d.conn.Faults.Settle(); _ = d.conn.Close() }()
			d.admit(nil)
			once := false
			a.set(func(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
				if once {
					return runner.Reply{JSON: []byte(`{}`)}, nil
				}
				once = true
				d.conn.Faults.Refuse(stream, ">", 4000, events.ErrUnavailable)
				if stream == events.StreamMail {
					return runner.Reply{JSON: []byte(`{}`)}, nil
				}
				return runner.Reply{}, errors.New("the provider is away")
			})
			if _, err := f.Op.Send(t.Context(), question("q")); err != nil {
				t.Fatal(err)
			}
			f.Advance(10 * time.Minute)
			if _, done := completed(t, f, "q"); done || len(a.ids()) != 1 || len(wedged) > 0 {
				t.Errorf("%s takes nothing: %d turns ran, done: %t; the watchdog ended %d processes", stream, len(a.ids()), done, len(wedged))
			}
			f.Until(func() bool { _, done := completed(t, f, "q"); return done })
		})
	}
}
