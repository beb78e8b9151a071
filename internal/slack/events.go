package slack

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"time"

	slackgo "github.com/slack-go/slack"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/hook"
)

// eventTimeout leaves time to respond: Slack waits for 3 s.
const eventTimeout = 2200 * time.Millisecond

// Route returns the route on which a seat gets the events of its app.
func Route(c company.Company, handle string) (hook.Route, bool) {
	role, _ := c.Role(handle)
	if role.Slack == nil {
		return hook.Route{}, false
	}
	return hook.Route{
		Label: "slack:" + handle, Secret: role.Slack.SigningSecret, MaxBody: hook.MaxBody, Timeout: eventTimeout, Verify: verify,
		// A retry is an event like any other: the first delivery may never have been stored.
		Parse: func(_ http.Header, body []byte) (hook.Accepted, error) { return parseEvent(handle, role.Slack, body) },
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

// eventKind has the fields that decide whether an event is read at all. Others, such as user, have different types
// in different events.
type eventKind struct {
	Type        string `json:"type"`
	Subtype     string `json:"subtype"`
	ChannelType string `json:"channel_type"`
	BotID       string `json:"bot_id"`
}

func (e eventKind) wakes() bool {
	addressed := e.Type == "app_mention" || e.Type == "message" && e.ChannelType == "im"
	return addressed && e.BotID == "" && (e.Subtype == "" || e.Subtype == "file_share" || e.Subtype == "thread_broadcast")
}

// mailData is what the agent reads.
type mailData struct {
	Text     string `json:"text"`
	Channel  string `json:"channel"`
	TS       string `json:"ts"`
	ThreadTS string `json:"thread_ts"`
}

var userPattern = regexp.MustCompile(`^\w{1,64}$`)

func parseEvent(handle string, app *company.SlackApp, body []byte) (hook.Accepted, error) {
	var envelope struct {
		Type, Challenge string
		Event           eventKind
	}
	switch err := json.Unmarshal(body, &envelope); {
	case err != nil:
		return hook.Accepted{}, errors.New("the body is not a Slack event in JSON")
	case envelope.Type == "url_verification":
		return hook.Accepted{Status: http.StatusOK, Response: map[string]string{"challenge": envelope.Challenge}}, nil
	case envelope.Type != "event_callback" || !envelope.Event.wakes():
		return hook.Ignored(), nil
	}
	var callback struct {
		Event struct {
			mailData
			User string
		}
	}
	err := json.Unmarshal(body, &callback)
	e := callback.Event
	e.ThreadTS = cmp.Or(e.ThreadTS, e.TS)
	message, thread, data := Address{e.Channel, e.TS}, Address{e.Channel, e.ThreadTS}, hook.Marshal(e.mailData)
	switch {
	case err == nil && (e.User == "" || !app.Allows(e.User, e.Channel)):
		return hook.Ignored(), nil
	case err != nil || !message.isMessage() || !thread.isMessage() || !userPattern.MatchString(e.User):
		return hook.Accepted{}, errors.New("the event's user, channel, ts or thread_ts is malformed")
	case len(data) > events.MaxMailData:
		return hook.Accepted{}, errors.New("the event's text is too long for mail")
	}
	m := &events.Mail{
		Handle: handle, ID: message.String(), Conversation: thread.String(), Sender: "slack:" + e.User, Data: data,
		Baggage: events.Baggage{ReplyTo: thread.String()},
	}
	return hook.Accepted{Mail: m, Status: http.StatusOK, Response: map[string]string{"id": m.ID}}, nil
}
