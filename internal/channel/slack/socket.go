package slack

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/coder/websocket"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/hook"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	pingEvery    = 20 * time.Second
	maxReconnect = time.Minute
	maxSlow      = 32 // events of one app whose files are being fetched; Slack repeats the others
)

// A socket is a node's connection for one seat's app, through all its reconnections.
type socket struct {
	*Sockets
	seat, appToken string
	running        sync.WaitGroup
	slow           chan struct{} // a slot for each such event
}

// envelope is what Slack sends through a socket.
type envelope struct {
	Type    string
	ID      string `json:"envelope_id"`
	Reason  string // of a disconnect
	Payload json.RawMessage
}

// run keeps the app connected until ctx ends.
func (s *socket) run(ctx context.Context) {
	defer s.running.Wait()
	for pauses := retry.Backoff(time.Second, maxReconnect); ctx.Err() == nil; {
		began := time.Now()
		conn, err := s.dial(ctx)
		if err == nil {
			replace := make(chan error, 1)
			s.running.Go(func() { s.serve(ctx, conn, replace) })
			err = <-replace
		}
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			s.Log.Warn("chat_socket_failed", "seat", s.seat, "err", err,
				"do", "if this lasts, check that Socket Mode is on and that the app-level token has connections:write")
		}
		if time.Since(began) > maxReconnect {
			pauses.Reset()
		} else {
			retry.Sleep(ctx, max(pauses.NextBackOff(), retryAfter(err)))
		}
	}
}

// socketURL asks for the address of a new connection. It contains a ticket, and must not be logged.
func (w *WebAPI) socketURL(ctx context.Context, appToken string) (string, error) {
	app, err := w.bot(ctx, appToken)
	if err != nil {
		return "", err
	}
	var opened struct{ URL string }
	if err := app.call(ctx, "apps.connections.open", nil, &opened); err != nil {
		return "", fmt.Errorf("apps.connections.open: %w", err)
	}
	// Events on a socket are not signed.
	if u, err := url.Parse(opened.URL); err != nil || u.Scheme != "wss" && (u.Scheme != "ws" || !strings.HasPrefix(w.base(), "http:")) {
		return "", errors.New("apps.connections.open returned no wss address")
	}
	return opened.URL, nil
}

func (s *socket) dial(ctx context.Context) (*websocket.Conn, error) {
	address, err := s.Events.API.socketURL(ctx, s.appToken)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	client := &http.Client{Transport: s.Events.API.Transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	conn, _, err := websocket.Dial(ctx, address, &websocket.DialOptions{HTTPClient: client})
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		err = withURL.Err
	}
	if err != nil {
		return nil, fmt.Errorf("connect: %w", err)
	}
	conn.SetReadLimit(2 * hook.MaxBody)
	return conn, nil
}

// serve reads a connection until it ends. It sends to replace once, when another connection is needed. Slack announces
// that some seconds ahead, and may still send events.
func (s *socket) serve(ctx context.Context, conn *websocket.Conn, replace chan<- error) {
	reading, end := context.WithCancelCause(ctx)
	var once sync.Once
	defer func() { once.Do(func() { replace <- context.Cause(reading) }) }()
	defer conn.CloseNow()
	defer end(nil)
	s.running.Go(func() { end(keepAlive(reading, conn)) })
	for {
		_, data, err := conn.Read(reading)
		if err != nil {
			end(err)
			return
		}
		var e envelope
		switch err := json.Unmarshal(data, &e); {
		case err != nil:
			s.Log.Warn("chat_event_refused", "seat", s.seat, "err", "the envelope is not Slack's")
		case e.Type == "hello":
			s.Log.Info("chat_socket_connected", "seat", s.seat)
		case e.Type == "disconnect" && e.Reason != "warning" && e.Reason != "refresh_requested":
			end(fmt.Errorf("disconnected by Slack: %.100q", e.Reason))
			return
		case e.Type == "disconnect":
			once.Do(func() {
				replace <- nil
				s.running.Go(func() { retry.Sleep(reading, maxReconnect); end(nil) })
			})
		case e.ID != "":
			s.receive(ctx, conn, e)
		}
	}
}

// keepAlive returns when the connection is dead. A laptop that slept would otherwise wait on it for ever.
func keepAlive(ctx context.Context, conn *websocket.Conn) error {
	for retry.Sleep(ctx, pingEvery) {
		brief, cancel := context.WithTimeout(ctx, requestTimeout)
		err := conn.Ping(brief)
		if cancel(); err != nil {
			return err
		}
	}
	return nil
}

// receive stores an event's mail, and only then acknowledges it. Events keep their order, unless they have files.
func (s *socket) receive(ctx context.Context, conn *websocket.Conn, e envelope) {
	c, _ := s.Company()
	role, _ := c.Role(s.seat)
	if role.Slack == nil || role.Slack.AppToken != s.appToken {
		return // the connection is about to be closed
	}
	var accepted hook.Accepted
	var err error
	switch e.Type {
	case "events_api":
		accepted, err = s.Events.parse(role, e.Payload)
	case "interactive":
		accepted, err = s.Events.press(s.seat, e.Payload)
	}
	if err != nil { // a retry would be no better
		s.Log.Warn("chat_event_refused", "seat", s.seat, "err", err)
	}
	accepted = accepted.Screened(ctx)
	finish := func() {
		if err := s.store(ctx, accepted); err != nil {
			s.Log.Warn("chat_event_refused", "seat", s.seat, "err", err)
			return
		}
		brief, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		_ = conn.Write(brief, websocket.MessageText, hook.Marshal(map[string]string{"envelope_id": e.ID})) // else Slack repeats it
	}
	if accepted.Before == nil {
		finish()
		return
	}
	select {
	case s.slow <- struct{}{}:
		s.running.Go(func() { finish(); <-s.slow })
	default:
	}
}

// store retries for as long as Slack waits. The ledger drops the copies that unknown outcomes leave.
func (s *socket) store(ctx context.Context, accepted hook.Accepted) (err error) {
	if accepted.Before != nil {
		err = accepted.Before(ctx)
	}
	if err != nil || accepted.Mail == nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, eventTimeout)
	defer cancel()
	m := *accepted.Mail
	m.Mailbox, m.Type, m.Time, m.Source = events.Inbox, events.ExternalNotification, time.Now(), string(s.Self)
	for {
		if _, err = s.Send(ctx, m); err == nil || !retry.Sleep(ctx, eventTimeout/10) {
			return err
		}
	}
}
