package callback_test

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/callback"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/turn"
)

const (
	shopURL = "https://shop.test/hook/unguessable"
	key     = "whsec_bWFkZSB1cCBmb3IgdGhpcyB0ZXN0IGFsb25l"
)

var desk = company.Role{Handle: "desk", Kind: company.Agent}

// shop is a receiver that verifies with the maker's library, and drops repeats.
type shop struct {
	t      *testing.T
	secret string
	answer func(n int, w http.ResponseWriter) // to the nth request; nil accepts

	mu     sync.Mutex
	loss   channeltest.Loss
	ids    []string // of all requests
	bodies []string // one for each id
}

func (s *shop) RoundTrip(r *http.Request) (*http.Response, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	body, _ := io.ReadAll(r.Body)
	verifier, _ := standardwebhooks.NewWebhook(key)
	if err := verifier.Verify(body, r.Header); err != nil || r.URL.String() != shopURL || r.Method != http.MethodPost {
		s.t.Errorf("%s %s: %v", r.Method, r.URL, err)
	}
	loss, id, w := s.loss, r.Header.Get("Webhook-Id"), httptest.NewRecorder()
	if s.loss = 0; loss != channeltest.LoseRequest {
		if !slices.Contains(s.ids, id) {
			s.bodies = append(s.bodies, string(body))
		}
		s.ids = append(s.ids, id)
	}
	if loss != 0 {
		return nil, errors.New("connection reset")
	}
	if s.answer != nil {
		s.answer(len(s.ids), w)
	}
	return w.Result(), nil
}

func (s *shop) channel() channel.Channel {
	return &callback.Channel{
		Transport: s, Secret: func(context.Context, string) (string, error) { return s.secret, nil },
		Company: func() company.Company {
			return company.Company{Callbacks: map[string]company.Callback{"shop": {URL: shopURL, Secret: "shop-key"}}}
		},
	}
}

func (s *shop) received() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.bodies)
}

func TestContract(t *testing.T) {
	channeltest.Run(t, func(t *testing.T) channeltest.Subject {
		s := &shop{t: t, secret: key}
		return channeltest.Subject{
			Role: desk, To: "callback:shop", Received: s.received,
			Start: func(context.Context, func(context.Context, events.Mail) (uint64, error)) channel.Channel {
				return s.channel()
			},
			Lose: func(l channeltest.Loss) {
				s.mu.Lock()
				defer s.mu.Unlock()
				s.loss = l
			},
		}
	})
}

// deliver offers d until it has ended, with a new node each hour.
func (s *shop) deliver(d turn.Delivery) (failed error) {
	var journal channeltest.Journal
	d.Tenure.Lease.ID, d.Completion.EventIDs = desk.Handle, []string{"last"}
	for ended := false; !ended; {
		ctx, kill := context.WithTimeout(s.t.Context(), time.Hour)
		r := channel.Router{
			Outbox: channel.NewOutbox(&journal, slog.New(slog.DiscardHandler)),
			Role:   func(context.Context, string) (company.Role, bool) { return desk, true },
			Fence:  func(string, uint64) error { return nil },
		}
		r.Add(s.channel())
		for again := time.Now(); !ended && retry.Sleep(ctx, time.Until(again)); ended = again.IsZero() {
			again, failed = r.Deliver(ctx, d)
		}
		kill()
		_ = r.Outbox.Run(ctx)
	}
	return failed
}

func TestPayload(t *testing.T) {
	done := func(reply string) events.TurnCompleted {
		return events.TurnCompleted{Outcome: events.OutcomeDone, Reply: []byte(reply)}
	}
	for want, d := range map[string]turn.Delivery{
		`{"seat":"desk","id":"first","conversation":"c","outcome":"done","reply":{"n":12345678901234567890}}`: {
			For: "first", Conversation: "c", Completion: done(`{"n": 12345678901234567890}`),
		},
		`{"seat":"desk","id":"last","conversation":null,"outcome":"done","reply":null}`: {Completion: done("")},
		`{"seat":"desk","id":"last","conversation":null,"outcome":"failed","reply":null}`: {
			Completion: events.TurnCompleted{Outcome: events.OutcomeFailed, Reply: []byte(`"half"`), Why: "it broke"},
		},
		`{"seat":"desk","id":"last","conversation":null,"outcome":"failed","reply":null,"stopped":true}`: {
			Completion: events.TurnCompleted{Outcome: events.OutcomeStopped},
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &shop{t: t, secret: key}
			d.ReplyTo = "callback:shop"
			if err := s.deliver(d); err != nil || !slices.Equal(s.bodies, []string{want}) {
				t.Errorf("got %q (%v), want %s", s.bodies, err, want)
			}
		})
	}
}

func TestRetries(t *testing.T) {
	status := func(code, times int, header ...string) func(int, http.ResponseWriter) {
		return func(n int, w http.ResponseWriter) {
			if n <= times {
				for pair := range slices.Chunk(header, 2) {
					w.Header().Set(pair[0], pair[1])
				}
				w.WriteHeader(code)
			}
		}
	}
	const day, always = 24 * time.Hour, 1 << 30
	for name, c := range map[string]struct {
		to, secret string
		answer     func(int, http.ResponseWriter)
		ids        int           // that the shop sees
		takes      time.Duration // and at most ten minutes more
		why        string
	}{
		"recovers":     {"shop", key, status(404, 3), 1, 7 * time.Second, ""},
		"retry-after":  {"shop", key, status(429, 1, "Retry-After", "1800"), 1, 30 * time.Minute, ""},
		"stays down":   {"shop", key, status(503, always), 1, day, "24 hours"},
		"redirects":    {"shop", key, status(307, always, "Location", "https://elsewhere.test/"), 1, day, "24 hours"},
		"gone":         {"shop", key, status(410, 1), 1, 0, "status 410"},
		"unknown name": {"https://elsewhere.test/", key, nil, 0, time.Minute, "has no callback"},
		"unusable key": {"shop", "not a key", nil, 0, 0, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, began := &shop{t: t, secret: c.secret, answer: c.answer}, time.Now()
				if c.secret != key { // the outbox would retry until somebody corrects it
					_, err := s.channel().Send(t.Context(), channel.Post{To: "callback:shop"})
					if err == nil || !strings.Contains(err.Error(), "whsec_") || strings.Contains(err.Error(), c.secret+`"`) || s.ids != nil {
						t.Errorf("got %v after %d requests", err, len(s.ids))
					}
					return
				}
				err := s.deliver(turn.Delivery{ReplyTo: "callback:" + c.to})
				if took := time.Since(began); len(s.bodies) != c.ids || took < c.takes || took > c.takes+10*time.Minute {
					t.Errorf("%d requests with %d ids in %v", len(s.ids), len(s.bodies), took)
				}
				if (err == nil) != (c.why == "") || err != nil && !strings.Contains(err.Error(), c.why) {
					t.Errorf("it ends with %v, want %q", err, c.why)
				}
			})
		})
	}
}

func TestErrorsHaveNoAddress(t *testing.T) {
	s := &shop{t: t, secret: key, loss: channeltest.LoseRequest}
	if _, err := s.channel().Send(t.Context(), channel.Post{To: "callback:shop"}); err == nil || strings.Contains(err.Error(), "unguessable") {
		t.Errorf("got %v", err)
	}
}

// The shop knows only key, and verifies each post with it.
func TestSecretsAsPeopleStoreThem(t *testing.T) {
	const next = "whsec_YW5vdGhlciBrZXkgdGhhdCBpcyBtYWRlIHVw"
	for _, secret := range []string{" " + key, key + "\n" + next, next + " \r\n\r\n" + key, "# the shop\n" + key, key[:22] + "\n" + key[22:]} {
		s := &shop{t: t, secret: secret}
		if _, err := s.channel().Send(t.Context(), channel.Post{To: "callback:shop", ID: "m"}); err != nil || len(s.received()) != 1 {
			t.Errorf("%q: got %v and %d posts", secret, err, len(s.received()))
		}
	}
}
