package slack_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/channel/hook"
	"github.com/seat-tenure/tenure/internal/channel/slack"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

type storeFunc = func(context.Context, events.Mail) (uint64, error)

func nameAsSecret(_ context.Context, name string) (string, error) { return name, nil }

// subject is the seat a in one thread of a workspace. start starts a node, and returns how Slack gives it an event.
func subject(t *testing.T, app string, start func(context.Context, *slack.WebAPI, company.Company, storeFunc) func(body string) bool) channeltest.Subject {
	c, err := company.Parse("company.yaml", []byte(`{company: {name: Acme}, roles: [{handle: a, runner: {echo: {}}, slack: {token: t, allow: [C1], `+app+`}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	proxy := slacktest.NewProxy(&slacktest.Workspace{})
	said := []slacktest.Message{proxy.Say(t.Context(), "U1", "C1", "", "message 1")}
	var deliver func(body string) bool
	return channeltest.Subject{
		Role: c.Roles[0],
		Start: func(ctx context.Context, store storeFunc) channel.Channel {
			api := &slack.WebAPI{URL: slacktest.URL, Transport: proxy, Secret: nameAsSecret}
			deliver = start(ctx, api, c, store)
			return api
		},
		Say: func(n int) bool {
			if n > len(said) {
				said = append(said, proxy.Say(t.Context(), "U1", "C1", said[0].TS, fmt.Sprint("message ", n)))
			}
			return deliver(slacktest.Event("app_mention", "C1", said[n-1]))
		},
		Received: func() (texts []string) {
			for _, m := range proxy.Posts(t.Context(), "U1", "C1", said[0].TS) {
				texts = append(texts, m.Text)
			}
			return texts
		},
		Lose: func(loss channeltest.Loss) {
			fault := slacktest.LoseResponse
			if loss == channeltest.LoseRequest {
				fault = slacktest.Hang
			}
			proxy.Inject("chat.postMessage", "C1", fault)
		},
	}
}

func TestContract(t *testing.T) {
	channeltest.Run(t, func(t *testing.T) channeltest.Subject {
		return subject(t, "signing_secret: s", func(ctx context.Context, api *slack.WebAPI, c company.Company, store storeFunc) func(string) bool {
			receiver := hook.NewReceiver(hook.Deps{
				Company: func() (company.Company, bool) { return c, true }, Secret: nameAsSecret, Send: store,
				Routes:    map[string]func(company.Company, string) (hook.Route, bool){"slack": (&slack.Events{API: api}).Route},
				Withdrawn: func() bool { return false }, Count: func(string, int) {}, Log: slog.New(slog.DiscardHandler),
			})
			return func(body string) bool {
				w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodPost, "/slack/a", strings.NewReader(body))
				r.Header = slacktest.Sign("s", body, time.Now())
				receiver.ServeHTTP(w, r)
				return w.Code == http.StatusOK
			}
		})
	})
}

func TestContractInSocketMode(t *testing.T) {
	channeltest.Run(t, func(t *testing.T) channeltest.Subject {
		return subject(t, "app_token: app", func(ctx context.Context, api *slack.WebAPI, c company.Company, store storeFunc) func(string) bool {
			go sockets(api, c, store).Run(ctx)
			return func(body string) bool {
				retry.Sleep(t.Context(), 2*time.Second)
				return api.Transport.(*slacktest.Proxy).Links()[0].Push(t.Context(), body)
			}
		})
	})
}
