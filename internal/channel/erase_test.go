package channel_test

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// hanging is a service that takes each post only once it is up again.
type hanging struct {
	*fake
	up chan struct{}
}

func (h hanging) Send(ctx context.Context, p channel.Post) (string, error) {
	select {
	case <-h.up:
		p.Text = p.To
		return h.fake.Send(ctx, p)
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// TestErasureStopsEveryKindOfPost erases Kim while attempts at posts about her and about Lee are under way.
func TestErasureStopsEveryKindOfPost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var erased atomic.Bool
		h := hanging{newFake(channel.SameID), make(chan struct{})}
		r := newRouter(t, h)
		r.Erased = func(chain string) bool { return erased.Load() && chain == "kim" }
		r.MailErased = func(_, id string) (bool, error) { return erased.Load() && id == "large-kim", nil }
		seat := stalled{until: time.Now().Add(time.Hour)}
		for _, who := range []string{"kim", "lee"} {
			seat.mail = append(seat.mail, &events.Mail{ID: "fake:" + who, Baggage: events.Baggage{Chain: who, ReplyTo: "fake:delay-" + who}})
			r.Notify(t.Context(), channel.Post{Seat: "desk", Kind: channel.KindTooLarge, ID: "large-" + who, To: "fake:refusal-" + who})
			r.Notify(t.Context(), channel.Post{Seat: "desk", ID: "mail-" + who, To: "fake:reply-" + who, Text: "hi"})
			r.Notify(t.Context(), channel.Post{
				Seat: "desk", Kind: channel.KindDirect, ID: who, To: "fake:notice-" + who, Text: "approve?",
				Current: func(context.Context) error { return map[bool]error{true: channel.ErrOutdated}[r.Erased(who)] },
			})
		}
		go r.TellOfDelays(t.Context(), seat)
		retry.Sleep(t.Context(), 5*time.Second)

		erased.Store(true)
		err := errors.Join(r.Outbox.StopErased(t.Context()), r.Outbox.Forget(t.Context(), func(_, id string) bool { return id == "mail-kim" }))
		close(h.up)
		if err := post(t, r, channel.Post{Seat: "desk", Kind: channel.KindTooLarge, ID: "large-kim", To: "fake:offered-again"}); err != nil {
			t.Error(err)
		}
		retry.Sleep(t.Context(), time.Hour)
		want := []string{"fake:delay-lee", "fake:notice-lee", "fake:refusal-lee", "fake:reply-lee"}
		if got := slices.Sorted(slices.Values(h.received())); err != nil || !slices.Equal(got, want) {
			t.Errorf("sent %q: %v", got, err)
		}
	})
}

func TestOutdatedContentIsNotRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, began := newFake(channel.SameID), time.Now()
		f.fail = func(channel.Post) error {
			return map[bool]error{true: errors.New("down")}[time.Since(began) < time.Minute]
		}
		r, p := newRouter(t, f), channel.Post{Seat: "desk", Kind: channel.KindDirect, ID: "n", To: "fake:ada", Text: "approve?"}
		p.Current = func(context.Context) error {
			return map[bool]error{true: channel.ErrOutdated}[time.Since(began) > 30*time.Second]
		}
		r.Notify(t.Context(), p)
		retry.Sleep(t.Context(), time.Hour)
		p.Text, p.Current = "denied", nil
		if err := post(t, r, p); err != nil || !slices.Equal(f.received(), []string{"denied"}) {
			t.Errorf("sent %q: %v", f.received(), err)
		}
	})
}

func TestFailedPostLogsNoAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		f := newFake(channel.SameID)
		f.fail = func(channel.Post) error { return channel.Permanent(errors.New("refused")) }
		outbox := channel.NewOutbox(new(channeltest.Journal), slog.New(slog.NewTextHandler(&log, nil)))
		_, err := outbox.Deliver(t.Context(), f, channel.Post{Seat: "desk", ID: "m", To: "fake:kim@mail.example My rash", Text: "hi"})
		if got := log.String(); err == nil || !strings.Contains(got, "event=m to=fake:") || strings.Contains(got, "kim") || strings.Contains(got, "rash") {
			t.Errorf("logged %s: %v", got, err)
		}
	})
}

func TestFailedPostLogsAnAddressOfTheCompanyFile(t *testing.T) {
	for kind, machine := range map[string]bool{channel.KindDirect: false, channel.KindReply: true} {
		synctest.Test(t, func(t *testing.T) {
			var log strings.Builder
			f := newFake(channel.SameID)
			f.traits.Machine, f.fail = machine, func(channel.Post) error { return channel.Permanent(errors.New("refused")) }
			outbox := channel.NewOutbox(new(channeltest.Journal), slog.New(slog.NewTextHandler(&log, nil)))
			_, err := outbox.Deliver(t.Context(), f, channel.Post{Seat: "desk", Kind: kind, ID: "m", To: "fake:crm", Text: "hi"})
			if !strings.Contains(log.String(), "to=fake:crm") {
				t.Errorf("logged %s: %v", &log, err)
			}
		})
	}
}

func TestAPostWhoseSeatHasMovedIsNotCalledDelayed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var moved error
		f := newFake(channel.SameID)
		f.fail = func(channel.Post) error { moved = errors.New("moved"); return errors.New("down") }
		r := newRouter(t, f)
		r.Outbox.Deliver(t.Context(), f, channel.Post{Seat: "desk", ID: "m", To: "fake:kim", Text: "hi", Fence: func() error { return moved }})
		if got := r.Outbox.Delayed(); len(got) > 0 {
			t.Errorf("got %v", got)
		}
	})
}

func TestNoRefusalIsSentWhileItsErasureIsUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, known := newFake(channel.SameID), time.Now().Add(time.Minute)
		r := newRouter(t, f)
		r.MailErased = func(string, string) (bool, error) {
			return false, map[bool]error{true: events.ErrUnavailable}[time.Now().Before(known)]
		}
		err := post(t, r, channel.Post{Seat: "desk", Kind: channel.KindTooMany, ID: "m", To: "fake:kim"})
		if err != nil || time.Now().Before(known) || len(f.received()) != 1 {
			t.Errorf("sent %q, %s too early: %v", f.received(), time.Until(known), err)
		}
	})
}

func TestAnErasureWaitsForAnAttemptUnderWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, answer := newFake(channel.SameID), make(chan error)
		defer close(answer)
		f.fail = func(channel.Post) error { return <-answer }
		r := newRouter(t, f)
		r.Notify(t.Context(), channel.Post{Seat: "desk", ID: "m", To: "fake:kim", Text: "hi"})
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := r.Outbox.Forget(ctx, func(string, string) bool { return true }); !errors.Is(err, events.ErrBusy) {
			t.Errorf("got %v", err)
		}
	})
}

func TestStopErasedWaitsOnlyForPostsToErasedCustomers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var erased atomic.Bool
		f, answer := newFake(channel.SameID), make(chan error)
		defer close(answer)
		f.fail = func(channel.Post) error { return <-answer }
		r := newRouter(t, f)
		r.Erased = func(string) bool { return erased.Load() }
		mail := &events.Mail{ID: "fake:kim", Baggage: events.Baggage{Chain: "kim", ReplyTo: "fake:kim"}}
		go r.TellOfDelays(t.Context(), stalled{until: time.Now().Add(time.Hour), mail: []*events.Mail{mail}})
		retry.Sleep(t.Context(), 5*time.Second)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		for _, want := range []error{nil, events.ErrBusy} {
			if err := r.Outbox.StopErased(ctx); !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
			erased.Store(true)
		}
	})
}
