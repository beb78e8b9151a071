package slack_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/slack"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

func sockets(api *slack.WebAPI, c company.Company, store storeFunc) *slack.Sockets {
	return &slack.Sockets{
		Events: &slack.Events{API: api}, Self: "n1:00000001", Send: store, Log: slog.New(slog.DiscardHandler),
		Company: func() (company.Company, bool) { return c, true }, Ready: func() bool { return true },
		Nodes: func() ([]string, error) { return []string{"n1"}, nil }, Held: func() []string { return nil },
	}
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// socketDesk is one node in Socket Mode, which is yet to be started.
type socketDesk struct {
	*slacktest.Proxy
	*slack.Sockets
	t      *testing.T
	logs   seattest.Records
	stored atomic.Int32
}

func atSocketDesk(t *testing.T, test func(*testing.T, *socketDesk)) {
	synctest.Test(t, func(t *testing.T) {
		c, err := company.Parse("company.yaml", []byte(`{company: {name: Acme}, roles: [{handle: a, runner: {echo: {}}, slack: {token: t, app_token: app, allow: [C1]}}]}`))
		if err != nil {
			t.Fatal(err)
		}
		if _, found := new(slack.Events).Route(c, "a"); found {
			t.Error("an app without a signing secret has a route")
		}
		d := &socketDesk{Proxy: slacktest.NewProxy(&slacktest.Workspace{}), t: t}
		api := &slack.WebAPI{URL: slacktest.URL, Transport: d.Proxy, Secret: nameAsSecret}
		d.Sockets = sockets(api, c, func(context.Context, events.Mail) (uint64, error) { return uint64(d.stored.Add(1)), nil })
		d.Log = d.logs.Logger()
		test(t, d)
	})
}

func (d *socketDesk) expectLinks(after time.Duration, want int) []*slacktest.Link {
	d.t.Helper()
	retry.Sleep(d.t.Context(), after)
	synctest.Wait()
	links := d.Links()
	if len(links) != want {
		d.t.Fatalf("%d connections, want %d", len(links), want)
	}
	return links
}

func TestSocketIsReplaced(t *testing.T) {
	atSocketDesk(t, func(t *testing.T, d *socketDesk) {
		d.Inject("apps.connections.open", "", slacktest.RateLimit(30), slacktest.Refuse("invalid_auth"), slacktest.Respond(`{"ok":true,"url":"file:///x"}`))
		go d.Run(t.Context())
		d.expectLinks(30*time.Second, 0)
		old := d.expectLinks(2*time.Minute, 1)[0]
		old.Send(t.Context(), `{"type":"disconnect","reason":"warning"}`)
		for _, l := range d.expectLinks(0, 2) { // there is no gap
			if !l.Push(t.Context(), string(mention(""))) {
				t.Error("an event was not acknowledged")
			}
		}
		d.expectLinks(2*time.Minute, 1)[0].Send(t.Context(), `{"type":"disconnect","reason":"link_disabled"}`)
		d.expectLinks(5*time.Second, 1)
		if d.stored.Load() != 2 || d.logs.Count("chat_socket_failed") != 4 {
			t.Errorf("%d mails and %d warnings, want 2 and 4", d.stored.Load(), d.logs.Count("chat_socket_failed"))
		}
	})
}

func TestSocketAcknowledgesWhatWakesNobody(t *testing.T) {
	atSocketDesk(t, func(t *testing.T, d *socketDesk) {
		go d.Run(t.Context())
		l := d.expectLinks(2*time.Second, 1)[0]
		l.Send(t.Context(), `not JSON`)
		for _, body := range []string{string(mention(`,"channel":"C2"`)), string(mention(`,"ts":"x"`)), `[]`} {
			if !l.Push(t.Context(), body) || d.stored.Load() != 0 {
				t.Errorf("%s was not acknowledged, or was stored", body)
			}
		}
	})
}

// silent is a network that has gone: it takes everything, and delivers nothing.
type silent struct{ io.ReadWriteCloser }

func (silent) Write(p []byte) (int, error) { return len(p), nil }

func TestDeadSocketIsNoticed(t *testing.T) {
	atSocketDesk(t, func(t *testing.T, d *socketDesk) {
		var dials atomic.Int32
		d.Events.API.Transport = roundTripper(func(r *http.Request) (*http.Response, error) {
			if r.URL.Path != "/link" {
				return d.RoundTrip(r)
			}
			n := dials.Add(1)
			if n == 2 {
				return nil, errors.New("no network")
			}
			resp, err := d.RoundTrip(r)
			if n == 1 {
				resp.Body = silent{resp.Body.(io.ReadWriteCloser)}
			}
			return resp, err
		})
		go d.Run(t.Context())
		if !d.expectLinks(5*time.Minute, 1)[0].Push(t.Context(), string(mention(""))) || dials.Load() != 3 {
			t.Errorf("no working connection after %d dials", dials.Load())
		}
		if log := d.logs.String(); !strings.Contains(log, "no network") || strings.Contains(log, slacktest.Ticket) {
			t.Error("the log lacks the error, or has the ticket")
		}
	})
}

func TestOnlyReadyNodesConnect(t *testing.T) {
	atSocketDesk(t, func(t *testing.T, d *socketDesk) {
		var hasSecret, notReady, noView atomic.Bool
		d.Ready = func() bool { return !notReady.Load() }
		d.Nodes = func() ([]string, error) { return nil, map[bool]error{true: errors.New("no view")}[noView.Load()] }
		d.Events.API.Secret = func(_ context.Context, name string) (string, error) {
			return name, map[bool]error{false: errors.New("no such secret")}[hasSecret.Load()]
		}
		go d.Run(t.Context())
		for _, step := range []struct {
			change *atomic.Bool
			links  int
		}{{new(atomic.Bool), 0}, {&hasSecret, 1}, {&noView, 1}, {&notReady, 0}} {
			step.change.Store(true)
			d.expectLinks(5*time.Second, step.links)
		}
		if d.logs.Count("chat_socket_failed") > 0 {
			t.Error("a node without the token warns")
		}
	})
}

func TestTwoOrThreeNodesConnect(t *testing.T) {
	var nodes []string
	for size := 1; size <= 12; size++ {
		nodes = append(nodes, fmt.Sprint("n", size))
		for _, holder := range append([]string{"none"}, nodes...) {
			var connected []string
			for _, node := range nodes {
				if slack.Connects(node, "support", node == holder, nodes) {
					connected = append(connected, node)
				}
			}
			if n := len(connected); n < min(size, 2) || n > 3 || holder != "none" && !strings.Contains(fmt.Sprint(connected), holder) {
				t.Fatalf("of %d nodes with the holder %s, %v connect", size, holder, connected)
			}
		}
	}
}
