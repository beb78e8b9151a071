package graph

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

// Server-sent events beside the kinds of previews.
const (
	eventAccepted   = "accepted"
	eventCompletion = "completion"
	eventError      = "error"
)

// previewKeys has the key under which a server-sent event has its preview's text.
var previewKeys = map[preview.Kind]string{preview.Text: "text", preview.Step: "tool", preview.Waiting: "for"}

// serverEvent returns an event whose data is JSON, and so has one line whatever it says.
func serverEvent(name string, data any) string {
	return "event: " + name + "\ndata: " + string(encoded(data)) + "\n"
}

// streamWork answers with server-sent events: previews, and last the completion or an error. seq is the position of
// mail that this request has stored, or 0. The caller has a place among the waiters.
func (a *api) streamWork(w http.ResponseWriter, r *http.Request, ref intake.Ref, wait time.Duration, seq uint64) {
	w.Header().Set("Content-Type", mediaStream)
	w.Header().Set("X-Accel-Buffering", "no") // a proxy is to pass on each event at once
	writing := make(chan struct{}, 1)         // a lock for which tests in virtual time can wait
	name := callerOf(r.Context()).name
	send := func(text string) error {
		writing <- struct{}{}
		defer func() { <-writing }()
		if len(text) > small { // a caller who does not read it costs memory
			a.unread.count(name, len(text))
			defer a.unread.count(name, -len(text))
		}
		return sender{patient{w, http.NewResponseController(w)}}.send(text)
	}
	first := ":\n\n"
	if seq > 0 {
		first = serverEvent(eventAccepted, mailResponse{ID: ref.ID, MailSequence: seq})
	}
	gone := send(first)
	if gone != nil {
		return
	}
	stop := keepAlive(r.Context(), func() error { return send(": ping\n\n") })
	c, found, err := a.resolver.waitFor(r.Context(), ref, wait, func(e preview.Event) error {
		data := map[string]string{}
		if key := previewKeys[e.Kind]; key != "" {
			data[key] = e.Text
		}
		gone = send(serverEvent(string(e.Kind), data))
		return gone
	})
	stop()
	answer := mailResponse{ID: ref.ID, MailSequence: seq}
	if found {
		answer.Completion = plainCompletionOf(c)
	} else if err == nil {
		answer.Waiting = a.resolver.waitOf(r.Context(), ref)
	}
	switch {
	case gone != nil:
	case err != nil:
		_ = send(serverEvent(eventError, errorBody(a.code.code(r.Context(), err, r.URL.Path))))
	default:
		_ = send(serverEvent(eventCompletion, answer)) // a caller who has left does not need it
	}
}

// keepAlive calls ping now and then, so that proxies keep a quiet connection, until stop has returned.
func keepAlive(ctx context.Context, ping func() error) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var pinging sync.WaitGroup
	pinging.Go(func() {
		for retry.Sleep(ctx, pingInterval) && ping() == nil {
			continue
		}
	})
	return func() {
		cancel()
		pinging.Wait()
	}
}

// Previews follows the turn that works on some mail, to its completion.
func (s subscriptionResolver) Previews(ctx context.Context, handle, eventID string, follow *bool) (<-chan *model.Preview, error) {
	if err := errors.Join(token("handle", handle), line("eventId", eventID, events.MaxMailID)); err != nil {
		return nil, err
	}
	ref := intake.Ref{Handle: handle, ID: eventID, Follow: follow != nil && *follow}
	c, found, leave, err := s.readOrEnter(ctx, ref, true)
	if err != nil {
		return nil, err
	}
	to := make(chan *model.Preview, 1)
	if found {
		to <- &model.Preview{Kind: model.PreviewKindCompletion, Completion: completionOf(c)}
		close(to)
		return to, nil
	}
	go func() {
		defer close(to)
		defer leave()
		if err := s.code.guarded(ctx, func() error { return s.sendPreviews(ctx, ref, to) }); err != nil && ctx.Err() == nil {
			endedBy(ctx, s.code.present(ctx, s.code.code(ctx, err, "previews")))
		}
	}()
	return to, nil
}

func (s subscriptionResolver) sendPreviews(ctx context.Context, ref intake.Ref, to chan<- *model.Preview) error {
	send := func(p *model.Preview) error {
		select {
		case to <- p:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	c, found, err := s.waitFor(ctx, ref, maxWait, func(e preview.Event) error { return send(previewOf(e)) })
	switch {
	case err != nil:
		return err
	case !found:
		return model.Unavailablef("the work has not ended within %s; subscribe again", maxWait)
	}
	return send(&model.Preview{Kind: model.PreviewKindCompletion, Completion: completionOf(c)})
}

func previewOf(e preview.Event) *model.Preview {
	p := &model.Preview{Kind: model.PreviewKind(strings.ToUpper(string(e.Kind)))}
	switch e.Kind {
	case preview.Text:
		p.Text = &e.Text
	case preview.Step:
		p.Tool = &e.Text
	case preview.Waiting:
		p.WaitingFor = &e.Text
	case preview.Reset:
	}
	return p
}
