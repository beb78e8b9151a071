package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/url"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	maxResumes  = 8 // connections that break one after another without an event
	resumeAfter = 500 * time.Millisecond
)

// Newest has Follow skip all events that are stored already.
const Newest = math.MaxUint64

// Follow calls each with every event of a stream after that position, until ctx ends or each fails.
// When a connection breaks, it goes on after the last event.
func (cl *Client) Follow(ctx context.Context, stream string, after uint64, each func(events.Message) error) error {
	t := &following{stream: stream, cl: cl, last: after, each: each}
	return t.follow(ctx)
}

// errSeen ends FollowFleet when fn is done.
var errSeen = errors.New("seen")

// FollowFleet calls fn with every event of FLEET after that position until fn is done. When a
// connection breaks, it goes on after the last event.
func (cl *Client) FollowFleet(ctx context.Context, after uint64, fn func(events.Recorded) (done bool, err error)) error {
	t := &following{stream: string(events.StreamFleet), cl: cl, last: after}
	t.each = func(m events.Message) error {
		if m.Foreign() {
			return nil
		}
		subjects, err := events.NewSubjects(t.prefix)
		if err != nil {
			return err
		}
		r, err := events.Decode(subjects, m)
		if err != nil {
			return fmt.Errorf("an event that this build cannot read; run one as new as the fleet: %w", err)
		}
		done, err := fn(r)
		if err == nil && done {
			err = errSeen
		}
		return err
	}
	err := t.follow(ctx)
	switch {
	case errors.Is(err, errSeen):
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	}
	return err
}

// following is one stream that is followed.
type following struct {
	stream string
	cl     *Client
	each   func(events.Message) error

	last      uint64 // position of the event that was seen last
	connected bool   // at least once: later failures may pass
	prefix    string // of the fleet's subjects, once connected
}

// follow reads until ctx ends.
func (t *following) follow(ctx context.Context) error {
	return t.cl.resume(ctx, func(ctx context.Context) (progress uint64, next string, err error) {
		err = t.read(ctx)
		if t.connected {
			next = fmt.Sprintf("going on after position %d", t.last)
		}
		return t.last, next, err
	})
}

// resume calls read until ctx ends, over connections that break: a node that is restarted comes back.
// read says how far it has come, and how it goes on next; that is "" if it has never been connected.
func (cl *Client) resume(ctx context.Context, read func(context.Context) (progress uint64, next string, err error)) error {
	var before uint64
	for broken := 0; ; broken++ {
		progress, next, err := read(ctx)
		if ctx.Err() != nil || next == "" || !Passing(err) {
			return err
		}
		if progress != before {
			before, broken = progress, 0
		}
		if broken == maxResumes {
			return err
		}
		cl.warn(fmt.Sprintf("%v; %s", err, next))
		if broken == 0 {
			continue
		}
		if !retry.Sleep(ctx, resumeAfter<<(broken-1)) {
			return ctx.Err()
		}
	}
}

// Passing says that an error may be gone at the next try.
func Passing(err error) bool {
	var lost *LostError
	var absent *absentError
	var said *APIError
	return errors.As(err, &lost) || errors.As(err, &absent) ||
		errors.As(err, &said) && said.Extensions.Code == CodeUnavailable
}

// read follows one connection to its end.
func (t *following) read(ctx context.Context) error {
	after := strconv.FormatUint(t.last, 10)
	if t.last == Newest {
		after = "newest"
	}
	body, err := t.cl.open(ctx, eventsPath, url.Values{"follow": {"true"}, "stream": {t.stream}, "after": {after}})
	if err != nil {
		return err
	}
	defer body.Close()
	t.connected = true
	in, err := audit.NewReader(body)
	if err == nil {
		t.prefix = in.Header().Prefix
		if streams := in.Header().Streams; t.last == Newest && len(streams) == 1 {
			t.last = streams[0].After
		}
	}
	for err == nil {
		var e audit.Entry
		if e, err = in.Next(); err == nil {
			t.last = max(t.last, e.Message.Seq)
			err = t.each(e.Message)
		}
	}
	var bad *audit.LineError
	switch {
	case errors.Is(err, io.EOF):
		return &LostError{fmt.Sprintf("the node at %s ended the stream; it may be stopping", t.cl.base)}
	case errors.As(err, &bad):
		return fmt.Errorf("this build cannot read the events that the node at %s sent: %w", t.cl.base, err)
	}
	return err
}
