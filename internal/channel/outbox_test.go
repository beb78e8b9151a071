package channel_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

func newRouter(t *testing.T, c channel.Channel) *channel.Router {
	r := &channel.Router{
		Outbox: channel.NewOutbox(new(channeltest.Journal), slog.New(slog.DiscardHandler)),
		Role:   func(context.Context, string) (company.Role, bool) { return desk, true },
	}
	r.Add(c)
	go r.Outbox.Run(t.Context())
	return r
}

func post(t *testing.T, r *channel.Router, p channel.Post) error {
	for {
		again, err := r.Post(t.Context(), p)
		if again.IsZero() {
			return err
		}
		retry.Sleep(t.Context(), time.Until(again))
	}
}

func TestFailedSends(t *testing.T) {
	down := errors.New("down")
	for name, c := range map[string]struct {
		resend   channel.Resend
		err      error
		attempts int
		why      string
	}{
		"a permanent error":      {channel.SameID, fmt.Errorf("send: %w", channel.Permanent(down)), 1, "posted to Fake: send: down"},
		"duplicates are bounded": {channel.MayDuplicate, down, 3, "3 attempts that may have arrived: down"},
		"a day of refusals":      {channel.MayDuplicate, channel.RetryAfter(channel.NotSent(down), 5*time.Hour), 5, "24 hours: down"},
		"an endless Retry-After": {channel.SameID, channel.RetryAfter(down, 1000*time.Hour), 1, "24 hours: down"},
	} {
		synctest.Test(t, func(t *testing.T) {
			f, attempts, began := newFake(c.resend), 0, time.Now()
			f.fail = func(channel.Post) error { attempts++; return c.err }
			err := post(t, newRouter(t, f), channel.Post{Seat: "desk", ID: "m", To: "fake:ada", Text: "hi"})
			if attempts != c.attempts || !strings.Contains(fmt.Sprint(err), c.why) || time.Since(began) > 26*time.Hour {
				t.Errorf("%s: %d attempts in %v, and %v; want %d and %q", name, attempts, time.Since(began), err, c.attempts, c.why)
			}
		})
	}
}

// unreadable is a channel whose searches fail.
type unreadable struct {
	*fake
	search func() error
}

func (u unreadable) Find(context.Context, channel.Post) (string, error) { return "", u.search() }

func TestFailedSearches(t *testing.T) {
	down := errors.New("down")
	flooded := channel.Unsearchable(down)
	for name, c := range map[string]struct {
		search             error
		lasts              time.Duration
		lost, sends, blind int
	}{
		"a flooded thread gets the post":    {flooded, 48 * time.Hour, 1, 2, 1},
		"too long for the rate limit":       {channel.RetryAfter(flooded, time.Minute), 48 * time.Hour, 1, 2, 1},
		"copies are bounded":                {flooded, 48 * time.Hour, 1000, 3, 2},
		"a short failure risks no copy":     {flooded, 29 * time.Minute, 1, 2, 0},
		"an outage risks no copy":           {down, 5 * time.Hour, 1, 2, 0},
		"the search goes on past the bound": {flooded, 5 * time.Hour, 3, 4, 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			search := func() error { return map[bool]error{true: c.search}[time.Since(began) < c.lasts] }

			var sends, blind int
			f := newFake(channel.LookUp)
			f.fail = func(channel.Post) error {
				if sends++; sends > 1 && search() != nil {
					blind++
				}
				return map[bool]error{true: down}[sends <= c.lost]
			}

			err := post(t, newRouter(t, unreadable{f, search}), channel.Post{Seat: "desk", ID: "m", To: "fake:ada", Text: "hi"})
			if sends != c.sends || blind != c.blind || (err == nil) != (sends > c.lost) {
				t.Errorf("%s: %d sends, %d of them blind, and %v; want %d and %d", name, sends, blind, err, c.sends, c.blind)
			}
		})
	}
}

type splitting struct{ *fake }

func (splitting) Split(text string) []string { return strings.Fields(text) }

func TestNoPartFollowsOneThatWasGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(channel.SameID)
		f.fail = func(p channel.Post) error {
			return map[string]error{"three": channel.Permanent(errors.New("refused"))}[p.Text]
		}
		err := post(t, newRouter(t, splitting{f}), channel.Post{Seat: "desk", ID: "m", To: "fake:ada", Text: "one two three four"})
		if synctest.Wait(); err == nil || !slices.Equal(f.received(), []string{"one", "two"}) {
			t.Errorf("got %q, %v", f.received(), err)
		}
	})
}

func TestTheEndOfAPartSaysWhetherMoreFollow(t *testing.T) {
	for text, want := range map[string][]bool{"one": {false}, "one two three": {true, true, false}, "one refused three": {true, false}} {
		synctest.Test(t, func(t *testing.T) {
			f := newFake(channel.SameID)
			f.fail = func(p channel.Post) error {
				return map[string]error{"refused": channel.Permanent(errors.New("refused"))}[p.Text]
			}
			journal := new(channeltest.Journal)
			outbox := channel.NewOutbox(journal, slog.New(slog.DiscardHandler))
			_, _ = outbox.Deliver(t.Context(), splitting{f}, channel.Post{Seat: "desk", ID: "m", To: "fake:ada", Text: text})
			synctest.Wait()

			for part, more := range want {
				last, err := journal.LastReplyStep(t.Context(), events.ReplyBody{Handle: "desk", EventID: "m", Kind: channel.Post{Part: part}.Label()})
				if end, ended := last.(events.ReplyPosted); !ended || end.More != more || end.Last == more {
					t.Errorf("part %d of %q ends with %+v, %v", part, text, last, err)
				}
			}
		})
	}
}

func TestRefusalsLeaveRoomForReplies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(channel.SameID)
		f.fail = func(p channel.Post) error { return map[string]error{channel.KindTooMany: errors.New("down")}[p.Kind] }
		r, began := newRouter(t, f), time.Now()
		for i := range 5000 {
			r.Notify(t.Context(), channel.Post{Seat: "desk", Kind: channel.KindTooMany, ID: fmt.Sprint(i), To: "fake:stranger"})
		}
		if again, _ := r.Post(t.Context(), channel.Post{Seat: "desk", ID: "m", To: "fake:ada", Text: "hi"}); !again.IsZero() {
			t.Errorf("the reply has not arrived after %v", time.Since(began))
		}
	})
}

// stalled is a seat that starts no turn.
type stalled struct {
	until time.Time
	mail  []*events.Mail
}

func (stalled) Stalled(time.Duration) []events.Mail { return nil }

func (stalled) DelayedSeats() []string { return []string{"desk"} }

func (s stalled) Delayed(string) (time.Time, bool) { return s.until, true }

func (stalled) DelayOf(string, string, uint64) preview.Delay { return preview.Delay{} }

func (s stalled) NextWaiting(_ context.Context, _ string, after uint64) (*events.Mail, uint64, error) {
	if after >= uint64(len(s.mail)) {
		return nil, 0, events.ErrNotFound
	}
	return s.mail[after], after + 1, nil
}

func TestEachConversationHearsOfALongDelayOnce(t *testing.T) {
	mail := func(id, conversation string) *events.Mail {
		return &events.Mail{ID: id, Conversation: conversation, Baggage: events.Baggage{ReplyTo: "fake:" + conversation}}
	}
	for expected, atOnce := range map[time.Duration]int{time.Hour: 2, 30 * time.Second: 0} {
		synctest.Test(t, func(t *testing.T) {
			f := newFake(channel.MayDuplicate)
			r, s := newRouter(t, f), stalled{time.Now().Add(expected), []*events.Mail{nil, mail("fake:1", "a"), mail("hook:2", "b"), mail("fake:3", "a"), mail("fake:4", "c")}}
			go r.TellOfDelays(t.Context(), s)
			if time.Sleep(25 * time.Second); len(f.received()) != atOnce {
				t.Errorf("a wait of %v: %q", expected, f.received())
			}
			go r.TellOfDelays(t.Context(), s) // as a successor does
			if time.Sleep(5 * time.Minute); len(f.received()) != 2 {
				t.Errorf("after a long time: %q", f.received())
			}
		})
	}
}

// webOnly is a channel that only a role with the key web has.
type webOnly struct{ channel.Channel }

func (c webOnly) Audience(role company.Role, to string) string {
	if role.Web == nil {
		return ""
	}
	return c.Channel.Audience(role, to)
}

func TestPostWithoutAChannelWaitsForTheNewestRevision(t *testing.T) {
	for name, c := range map[string]struct {
		lag   time.Duration
		web   *company.WebChat // of the newest revision
		sends int
	}{
		"it adds the channel":       {time.Minute, &company.WebChat{}, 1},
		"it comes during the check": {0, &company.WebChat{}, 1},
		"it has no channel either":  {time.Minute, nil, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			f, sends, began := newFake(channel.SameID), 0, time.Now()
			f.fail = func(channel.Post) error { sends++; return nil }
			r, role := newRouter(t, webOnly{f}), desk
			r.Role = func(_ context.Context, seat string) (company.Role, bool) { return role, seat == "desk" }
			r.Behind = func(context.Context) bool {
				if time.Since(began) < c.lag {
					return true
				}
				role.Web = c.web
				return false
			}
			want := "a chat or an e-mail"
			if c.lag == 0 {
				want = f.Audience(desk, "fake:ada")
			}
			if got := r.Readers(t.Context(), "desk", company.Role{}, "fake:ada"); !strings.HasPrefix(got, want) {
				t.Errorf("%s: the readers are %q, want %q", name, got, want)
			}
			role = desk
			if err := post(t, r, channel.Post{Seat: "desk", ID: "m", To: "fake:ada", Text: "hi"}); err != nil || sends != c.sends {
				t.Errorf("%s: sent %d times, and %v; want %d", name, sends, err, c.sends)
			}
		})
	}
}

func TestANodeThatStaysBehindGivesThePostUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRouter(t, webOnly{newFake(channel.SameID)})
		began := time.Now()
		r.Behind = func(context.Context) bool { return time.Since(began) < 2*channel.GiveUpAfter }

		err := post(t, r, channel.Post{Seat: "desk", ID: "m", To: "fake:ada", Text: "hi"})
		if waited := time.Since(began); err == nil || waited.Round(time.Minute) != channel.GiveUpAfter {
			t.Errorf("after %v: %v", waited, err)
		}
	})
}
