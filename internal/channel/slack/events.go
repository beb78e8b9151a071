package slack

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	slackgo "github.com/slack-go/slack"
	"golang.org/x/sync/semaphore"
	"golang.org/x/sync/singleflight"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/hook"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// eventTimeout leaves time to respond: Slack waits for 3 s.
const eventTimeout = 2200 * time.Millisecond

// Events turns Slack's events into mail, whether they come by HTTP or through a socket.
type Events struct {
	API    *WebAPI
	Files  FileStore
	Notify func(context.Context, channel.Post)
	// Pressed, if not nil, carries out what a person did with a card.
	Pressed func(context.Context, channel.Press) error
	// Blocked, if not nil, reports whether a sender's mail is to be dropped.
	Blocked func(ctx context.Context, sender string) (bool, error)

	fetching  singleflight.Group // by seat and mail id: Slack repeats an event whose files take long
	once      sync.Once
	downloads *semaphore.Weighted
}

// Route returns the route on which a seat gets the events of its app.
func (e *Events) Route(c company.Company, handle string) (hook.Route, bool) {
	role, _ := c.Role(handle)
	if role.Slack == nil || role.Slack.SigningSecret == "" {
		return hook.Route{}, false
	}
	return hook.Route{
		Label: "slack:" + handle, Secret: role.Slack.SigningSecret, MaxBody: hook.MaxBody, Timeout: eventTimeout, Verify: verify,
		// A retry is an event like any other: the first delivery may never have been stored.
		Parse: func(_ http.Header, body []byte) (hook.Accepted, error) { return e.parse(role, body) },
	}, true
}

func verify(secret string, h http.Header, body []byte) error {
	verifier, err := slackgo.NewSecretsVerifier(h, secret)
	if err != nil {
		return fmt.Errorf("bad signature headers: %.100s", err.Error()) // it may quote them
	}
	_, _ = verifier.Write(body) // a hash takes everything
	return verifier.Ensure()
}

func wakes(event object) bool {
	kind, subtype := event.text("type"), event.text("subtype")
	addressed := kind == "app_mention" || kind == "message" && event.text("channel_type") == "im"
	return addressed && event.text("bot_id") == "" && (subtype == "" || subtype == "file_share" || subtype == "thread_broadcast")
}

// mailData is what the agent reads.
type mailData struct {
	Text     string `json:"text"`
	Channel  string `json:"channel"`
	TS       string `json:"ts"`
	ThreadTS string `json:"thread_ts"`
}

var userPattern = lazy.Regexp(`^\w{1,64}$`)

func (e *Events) parse(role company.Role, body []byte) (hook.Accepted, error) {
	handle, app := role.Handle, role.Slack
	if payload, ok := interaction(body); ok {
		return e.press(handle, payload)
	}
	var envelope object
	err := json.Unmarshal(body, &envelope)
	event := envelope.child("event")
	user, in := event.text("user"), event.text("channel")
	message, thread := Address{in, event.text("ts")}, Address{in, cmp.Or(event.text("thread_ts"), event.text("ts"))}
	switch kind := envelope.text("type"); {
	case err != nil:
		return hook.Accepted{}, errors.New("the body is not a Slack event in JSON")
	case kind == "url_verification":
		return hook.Accepted{Status: http.StatusOK, Response: map[string]string{"challenge": envelope.text("challenge")}}, nil
	case kind != "event_callback" || !wakes(event) || user == "" || !app.Allows(user, in):
		return hook.Ignored(), nil
	case !message.isMessage() || !thread.isMessage() || !userPattern.MatchString(user):
		return hook.Accepted{}, errors.New("the event's user, channel, ts or thread_ts is malformed")
	}
	data := hook.Marshal(mailData{words(event), in, message.TS, thread.TS})
	if thread == message && message.isDirect() { // people write direct messages one below the other
		thread.TS = ""
	}
	m := &events.Mail{
		Handle: handle, ID: message.String(), Conversation: thread.String(), Sender: "slack:" + user, Data: data,
		Baggage: events.Baggage{ReplyTo: thread.String()},
	}
	accepted := hook.Accepted{Mail: m, Status: http.StatusOK, Response: map[string]string{"id": m.ID}}
	if len(data) > events.MaxMailData {
		accepted = hook.Ignored()
		accepted.Before = func(ctx context.Context) error { e.refuse(ctx, m, ""); return nil }
	} else if files := event.list("files"); len(files) > 0 {
		accepted.Before = func(ctx context.Context) error { return e.attach(ctx, role, m, files) }
	}
	accepted.Unwanted = func(ctx context.Context) bool { return e.blocked(ctx, m.Sender) }
	return accepted, nil
}

// blocked reports whether a sender is known to be blocked. If that cannot be told before Slack stops waiting, the mail
// is stored, and the seat's holder decides.
func (e *Events) blocked(ctx context.Context, sender string) bool {
	if e.Blocked == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, eventTimeout/4)
	defer cancel()
	blocked, _ := e.Blocked(ctx, sender)
	return blocked
}

// refuse tells the sender that its message, or some of it, was not read.
func (e *Events) refuse(ctx context.Context, m *events.Mail, text string) {
	e.Notify(ctx, channel.Post{Seat: m.Handle, Kind: channel.KindTooLarge, ID: m.ID, To: m.Baggage.ReplyTo, Text: text})
}
