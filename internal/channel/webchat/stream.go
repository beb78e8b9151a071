package webchat

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/seat-tenure/tenure/internal/channel/hook"
	"github.com/seat-tenure/tenure/internal/config/texts"
	"github.com/seat-tenure/tenure/internal/mail/flags"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/projections"
)

const (
	// heartbeat keeps proxies from closing a quiet stream, lets the browser notice a dead one, and makes up for a lost wake-up.
	heartbeat    = 15 * time.Second
	writeTimeout = 10 * time.Second
	// minLife is the least time after which a stream ends, so that its token and origin are checked again.
	minLife = 10 * time.Minute
)

// stream sends the visitor's transcript, and then what happens.
func (s *Server) stream(r *request) *refusal {
	who, refused := s.authenticate(r)
	if refused != nil {
		return refused
	}
	party, refused := s.partyOf(r, who.Visitor)
	if refused != nil {
		return refused
	}
	release := s.takeSlot(r, &s.streams, party)
	if release == nil {
		return unavailable(errors.New("no room for another open chat"))
	}
	defer release()
	life := minLife + rand.N(minLife/2)
	if who.User {
		life = min(life, time.Until(who.expires))
	}
	ctx, cancel := context.WithTimeout(r.Context(), life)
	defer cancel()
	hook.Detach(r.w, r.Request)
	r.w.Header().Set("Content-Type", "text/event-stream")
	r.w.Header().Set("X-Accel-Buffering", "no") // for nginx
	c := chat{Server: s, visitor: who.Visitor, words: r.words, w: r.w, control: http.NewResponseController(r.w)}
	_ = c.run(ctx) // whatever ended it, the browser connects again
	return nil
}

// A chat is one open stream.
type chat struct {
	*Server
	visitor Visitor
	words   texts.Set
	w       http.ResponseWriter
	control *http.ResponseController

	marked   map[string]flags.Kind // when the stream began, by Entry.Answers
	position uint64
	progress progress
	watch    watch
	rested   string // a message that waits, and found no room among the watches that do
	due      bool   // a heartbeat has come since
}

// A watch follows the work on one message. The zero value follows none, and its channels are never ready.
type watch struct {
	message  string
	previews chan preview.Event
	ended    chan watched
	cancel   context.CancelFunc
	release  func() // its place among those that wait, if it has one
}

type watched struct {
	completion projections.Completion
	err        error
}

func (c *chat) run(ctx context.Context) error {
	woken, leave := c.hub.join(c.visitor)
	defer leave()
	defer c.unwatch()
	beat := time.NewTicker(heartbeat)
	defer beat.Stop()
	err := c.readMarks(ctx)
	if err == nil {
		err = c.catchUp(ctx)
	}
	if err == nil {
		err = c.send(event{"ready", struct{}{}})
	}
	for err == nil {
		if err = errors.Join(c.watchNewest(ctx), c.control.Flush()); err != nil {
			break
		}
		select {
		case <-ctx.Done():
			return nil
		case <-c.stopped:
			return nil
		case <-woken:
			err = c.catchUp(ctx)
		case <-beat.C:
			c.due = true
			err = errors.Join(c.catchUp(ctx), c.send(event{"ping", struct{}{}}))
		case e := <-c.watch.previews:
			err = c.show(e)
		case end := <-c.watch.ended:
			err = c.end(ctx, end)
		}
	}
	return err
}

func (c *chat) readMarks(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	c.marked, err = c.marks(ctx, c.visitor)
	return err
}

func (c *chat) send(e event) error {
	_ = c.control.SetWriteDeadline(time.Now().Add(writeTimeout)) // else the listener's own applies
	_, err := fmt.Fprintf(c.w, "event: %s\ndata: %s\n\n", e.name, hook.Marshal(e.data))
	return err
}

// catchUp sends the entries that are new. One of the seat ends the watch, so that no late preview follows it, and so does
// one of the visitor while earlier work waits for a person.
func (c *chat) catchUp(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	c.position, err = c.deps.Store.Read(ctx, c.visitor, c.position, func(e Entry) error {
		if e.From != FromVisitor || !c.progress.expected {
			c.unwatch()
		}
		c.progress = c.progress.add(e)
		return c.send(event{"message", c.sent(e)})
	})
	return err
}

// watchNewest begins to watch the newest message, unless an earlier one is still being answered.
func (c *chat) watchNewest(ctx context.Context) error {
	message := c.progress.toWatch(time.Now())
	if message == "" || c.watch.message != "" || message == c.rested && !c.due {
		return nil
	}
	ctx, cancel := context.WithCancel(ctx)
	w := watch{message: message, previews: make(chan preview.Event), ended: make(chan watched, 1), cancel: cancel}
	c.watch = w
	go func() {
		defer close(w.ended)
		ref := intake.Ref{Handle: c.visitor.Seat, ID: c.visitor.mailID(message), Follow: true}
		result, err := c.deps.Intake.Watch(ctx, c.visitor.principal(), ref, func(e preview.Event) error {
			select {
			case w.previews <- e:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		})
		w.ended <- watched{result, err}
	}()
	if !c.progress.expected || message == c.rested {
		return nil
	}
	return c.send(status(stateWorking))
}

// show sends a preview. Work may wait for days, so beyond maxWaiting a chat only looks at it with each heartbeat.
func (c *chat) show(e preview.Event) error {
	if e.Kind != preview.Waiting {
		c.watch.stopWaiting()
	} else if c.watch.release == nil {
		if c.watch.release = c.waiting.take(""); c.watch.release == nil {
			c.rested, c.due = c.watch.message, false
			c.unwatch()
		}
	}
	return c.send(shown(e))
}

func (w *watch) stopWaiting() {
	if w.release != nil {
		w.release()
		w.release = nil
	}
}

func (c *chat) unwatch() {
	if c.watch.message != "" {
		c.watch.stopWaiting()
		c.watch.cancel()
		<-c.watch.ended
		c.watch = watch{}
	}
}

func (c *chat) end(ctx context.Context, end watched) error {
	message := c.watch.message
	c.unwatch()
	if err := errors.Join(end.err, c.catchUp(ctx)); err != nil {
		return err
	}
	var show event
	if c.progress, show = c.progress.end(message, end.completion); show.name == "" {
		return nil
	}
	return c.send(show)
}
