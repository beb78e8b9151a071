package broker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Limits of one follower.
const (
	pullExpires    = time.Minute      // of one pull request
	consumerUnused = 30 * time.Second // then the broker removes a consumer we lost
	busySilence    = 20 * time.Second // how much longer a busy broker may be silent
	followPauseMin = 50 * time.Millisecond
	followPauseMax = 2 * time.Second // between attempts, so that a blip makes no heap of consumers
	// A reader that may be behind asks for heartbeats this often, in pulls that last this long.
	// If a consumer finds nothing to send, only its heartbeats tell how far it has looked.
	signSoon, signsSoonFor = 50 * time.Millisecond, time.Second
	// busySlowdown stretches both while the broker is busy. Most readers are behind then, and a consumer whose pull has
	// expired stands still until the next one arrives.
	busySlowdown = 10
	// pullBytes is how much is on its way to one reader at most. The broker cuts a
	// connection for which more than 64 MB wait, with all that goes over it.
	pullBytes = 4 << 20
	// pullCount is how many messages that may be. With fewer, a reader that has dropped its filters
	// gets less in a slow round trip than a large fleet renews meanwhile.
	pullCount = unreadAnswers * 3 / 4
	// catchUp is from how many messages on a reader of several filters reads all of
	// them and drops what they leave out. To find its next message among several
	// filters the broker looks at every subject of a block, unless the block ends
	// sooner than that: far from the end this costs it 1 ms a message (measured,
	// 10,000 subjects), near to it nothing.
	catchUp = 1024
)

// vital is how often the broker gives a sign of life while nothing comes, and
// after how long without one the consumer is made anew. Each sign is a message
// to a node that has nothing to do, so only the stream that tells who holds what
// is watched closely; a connection that breaks is noticed at once either way.
func vital(st events.Stream) (heartbeat, silence time.Duration) {
	if st == events.StreamFleet {
		return 2 * time.Second, 6 * time.Second
	}
	return 5 * time.Second, 11 * time.Second
}

var (
	// errAgain: this consumer is of no use any more, make another from the position.
	errAgain = errors.New("the reader starts again")
	// errFarther: it did its work, and the next one goes on with or without filters.
	errFarther = errors.New("the reader changes its way of reading")
	errQuiet   = fmt.Errorf("%w: the broker says nothing", errAgain)
)

// Follow implements Stream. It reads through a consumer of its own, made anew
// from the last position whenever anything may have been lost: the connection
// broke, the broker fell silent or failed a probe, or the consumer's own numbering has
// a gap. The stream's creation time is looked at before and after each making, so one that
// was swapped underneath is never read on.
func (s *jsStream) Follow(ctx context.Context, from uint64, filters []string, fn func([]events.Message, bool) error) error {
	f := &follower{s: s, next: max(from, 1), filters: filters, fn: fn, creating: fullTimeout}
	f.searches = Pacing{Least: localPauseMin, Most: localPauseMax}
	defer func() { f.abandon(f.spare) }()

	for _, filter := range filters {
		if err := checkFilter(s.settings, filter); err != nil {
			return err
		}
	}
	for pauses := retry.Backoff(followPauseMin, followPauseMax); ; {
		before := f.next
		err := f.round(ctx)
		if !errors.Is(err, errMoved) { // the next round may have another server or other filters
			f.abandon(f.spare)
			f.spare = ""
		}

		switch {
		case (errors.Is(err, errFarther) || errors.Is(err, errMoved)) && ctx.Err() == nil:
			pauses.Reset()
			continue
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.Is(err, events.ErrUnavailable) && s.js.conn.nc.IsClosed():
			return err
		case !errors.Is(err, errAgain) && !errors.Is(err, events.ErrUnavailable):
			return err
		}
		if f.next > before {
			pauses.Reset()
		}
		retry.Sleep(ctx, pauses.NextBackOff())
	}
}

// follower is one Follow on its way.
type follower struct {
	s        *jsStream
	next     uint64 // position to read from
	filters  []string
	fn       func([]events.Message, bool) error
	created  time.Time // of the stream, once known
	lostFrom uint64    // that of the stream's position, when same last passed
	last     uint64    // of the stream, as its leader had it when the present consumer was made

	// Up to this position the present consumer reads without the filters, see
	// catchUp; 0: it has them.
	until uint64
	// Once it is near the end, only its own pending messages count as falling behind: renewals
	// alone can keep a busy reader catchUp positions away for ever.
	near  bool
	name  string           // of the present consumer
	inbox string           // where its messages come
	heard *listener        // of inbox
	seen  uint64           // consumer's number of the last message received
	asked int              // messages still to come of the present pull
	room  int              // bytes that a pull asks for
	batch []events.Message // received, not handed over
	bytes int              // of batch

	received atomic.Uint64 // position of the last message received, for watch
	creating timeout       // full at first: a short read ends too soon to learn that the broker is slow
	probing  timeout       // apart, because the broker serves probes after other requests

	// See seekLocal.
	local    bool   // the present consumer is on the connection's server
	spare    string // a local consumer for the next round, which may begin before next
	searches Pacing

	// See alive.
	level    bool      // what the reader was told last
	sent     uint64    // consumer's number of the last message sent, by the last sign of life
	stuck    time.Time // since when the reader is behind and has only got as far as reached
	reached  uint64
	expected uint64 // how far the consumer must have looked by the next sign
}

// round reads through one consumer until it is of no use.
func (f *follower) round(ctx context.Context) (err error) {
	reconnects := f.s.js.conn.watch()
	defer f.s.js.conn.unwatch(reconnects)
	if err := f.same(ctx); err != nil {
		return err
	}
	f.until = 0
	if len(f.filters) > 1 && f.last >= f.next+catchUp && !f.near {
		f.until = f.last
	}
	f.near = f.until == 0
	f.inbox, f.seen, f.asked, f.room, f.batch, f.bytes = f.s.js.conn.nc.NewInbox(), 0, 0, pullBytes, nil, 0
	f.sent, f.stuck, f.expected = 0, time.Time{}, 0
	f.received.Store(f.next - 1)
	if f.heard, err = f.s.js.conn.listen(f.inbox); err != nil {
		return err
	}
	defer f.heard.stop()
	if err := f.create(ctx); err != nil {
		f.abandon(f.name) // it may have been made
		return err
	}
	defer func() {
		goesOn := errors.Is(err, errAgain) || errors.Is(err, errMoved) || errors.Is(err, events.ErrUnavailable)
		if ctx.Err() == nil && goesOn {
			f.abandon(f.name)
		} else {
			f.remove(ctx)
		}
	}()
	if err := f.same(ctx); err != nil {
		return err
	}
	f.level = f.next > f.last
	if err := f.fn(nil, f.level); err != nil {
		return err
	}
	return f.read(ctx, reconnects)
}

// same verifies that the stream is the one that was read so far.
func (f *follower) same(ctx context.Context) error {
	info, err := InfoAt(retry.Patient(ctx), f.s.sure(), f.next-1)
	if err != nil {
		return err
	}
	known := f.s.js.floors().streams.of(f.s.stream)
	lost := !f.created.IsZero() && known.lostSince(f.lostFrom, f.next-1) // another reader's marker may have filled the gap
	want, have := identityOf(f.created), identityOf(info.CreatedAt)
	switch {
	case !f.created.IsZero() && !f.created.Equal(info.CreatedAt):
		return &IdentityError{Stream: f.s.stream, Reason: Recreated, Want: want, Have: have}
	case f.next > info.Last+1 || lost:
		return &IdentityError{Stream: f.s.stream, Reason: Shorter, Want: want, Have: have}
	}
	f.created, f.last = info.CreatedAt, info.Last
	f.lostFrom = known.lostFrom.Load()
	return nil
}

// pull asks for the next messages, once the last request is used up.
func (f *follower) pull() error {
	if f.asked > 0 {
		return nil
	}
	expires := pullExpires
	heartbeat, _ := vital(f.s.stream)
	if !f.level {
		expires, heartbeat = signsSoonFor, signSoon
	}
	if !f.level && f.s.js.conn.hedge.busy() {
		expires *= busySlowdown
		heartbeat *= busySlowdown
	}
	body := fmt.Sprintf(`{"batch":%d,"max_bytes":%d,"expires":%d,"idle_heartbeat":%d}`, pullCount, f.room, expires.Nanoseconds(), heartbeat.Nanoseconds())
	if err := f.s.js.conn.nc.PublishRequest(api+f.subject("MSG.NEXT", f.name), f.inbox, []byte(body)); err != nil {
		return askError(err)
	}
	f.asked = pullCount
	return nil
}

func (f *follower) read(ctx context.Context, reconnects <-chan struct{}) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var beside sync.WaitGroup
	defer beside.Wait()
	defer cancel(nil)

	// Both end the wait for a message.
	beside.Go(func() { cancel(f.watch(ctx, reconnects)) })
	if f.s.js.clustered && !f.local && f.until == 0 {
		beside.Go(func() {
			f.spare = f.seekLocal(ctx)
			cancel(errMoved)
		})
	}

	for {
		if err := f.pull(); err != nil {
			return err
		}
		m, err := f.receive(ctx)
		if err != nil {
			if flushed := f.flush(false); flushed != nil {
				return flushed
			}
			return err
		}
		pending, err := f.take(m)
		if err != nil {
			if flushed := f.flush(false); flushed != nil {
				return flushed
			}
			if errors.Is(err, errFarther) {
				f.next = max(f.next, f.until+1) // what is left out up to there was seen
				f.near = f.until > 0
			}
			return err
		}
		last := pending == 0 && f.seen >= f.sent
		if len(f.batch) > 0 && (last && !f.moreArrived() || len(f.batch) == MaxFollow || f.bytes >= pullBytes) {
			if err := f.flush(last && f.inTime()); err != nil {
				return err
			}
		}
	}
}

// moreArrived reports whether another stored message waits here. Each was the stream's last when it was sent, so a
// slow reader would otherwise pay for a batch per message, and fall further behind.
func (f *follower) moreArrived() bool {
	m := f.heard.peek()
	return m != nil && m.Reply != ""
}

// receive returns the next message, or errAgain if the broker is silent for too long. Before that
// it tells the reader that it may be behind: the server that reads for it may be gone, while
// the connection and the log's leader are well.
func (f *follower) receive(ctx context.Context) (*nats.Msg, error) {
	heartbeat, silence := vital(f.s.stream)
	overdue := heartbeat * 3 / 2
	m, err := f.within(ctx, overdue)
	if !errors.Is(err, errQuiet) {
		return m, err
	}
	if err := f.flush(false); err != nil {
		return nil, err
	}
	if err := f.tell(false); err != nil {
		return nil, err
	}

	m, err = f.within(ctx, silence-overdue)
	if errors.Is(err, errQuiet) && f.s.js.conn.hedge.busy() { // new consumers for all its readers would stall it for good
		return f.within(ctx, busySilence)
	}

	return m, err
}

// within returns the next message that comes in that time, or else errQuiet.
func (f *follower) within(ctx context.Context, d time.Duration) (*nats.Msg, error) {
	if ctx.Err() == nil && f.heard.peek() != nil { // a burst needs no timer for each message
		return f.heard.next(ctx)
	}

	quiet, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	m, err := f.heard.next(quiet)
	switch {
	case err == nil:
		return m, nil
	case errors.Is(context.Cause(ctx), errAgain), errors.Is(context.Cause(ctx), errMoved):
		return nil, context.Cause(ctx)
	case ctx.Err() == nil && quiet.Err() != nil:
		return nil, errQuiet
	}
	return nil, askError(err)
}

// flush hands over what was received.
func (f *follower) flush(caughtUp bool) error {
	if len(f.batch) == 0 {
		return nil
	}
	batch := f.batch
	f.batch, f.bytes, f.level = nil, 0, caughtUp
	f.next = batch[len(batch)-1].Seq + 1
	return f.fn(batch, caughtUp)
}

// take looks at what came: a message, or a sign of life or of death. It returns
// how many messages are pending behind it; a sign counts as one.
func (f *follower) take(m *nats.Msg) (pending uint64, err error) {
	status := m.Header.Get("Status")
	if m.Reply != "" { // a stored message: its sender chose the headers
		status = ""
	}
	switch status {
	case "":
	case "100":
		return 1, f.alive(m)
	case "408":
		f.asked = 0 // the pull expired
		return 1, nil
	case "409":
		switch m.Header.Get("Description") {
		case "Batch Completed": // of a pull that is used up
			return 1, nil
		case "Message Size Exceeds MaxBytes": // the pull's bytes are used up
			if f.asked == pullCount {
				f.room *= 2 // one message alone is larger
			}
			f.asked = 0
			return 1, nil
		}
		return 1, errAgain
	default:
		return 1, errAgain // the consumer, its leader or the stream is gone
	}
	meta, err := m.Metadata()
	if err != nil || meta.Sequence.Consumer != f.seen+1 {
		return 1, errAgain
	}
	f.seen++
	f.asked--
	if meta.Sequence.Stream < f.next { // the consumer before has brought it
		return meta.NumPending, nil
	}
	f.received.Store(meta.Sequence.Stream)
	if f.until == 0 || f.wanted(m.Subject) {
		f.bytes += m.Size()
		f.batch = append(f.batch, events.Message{
			Stream: f.s.stream, Seq: meta.Sequence.Stream, Subject: m.Subject, At: meta.Timestamp.UTC(), Header: ownHeader(m.Header), Data: m.Data,
			Pending: meta.NumPending,
		})
	}
	switch {
	case f.until == 0 && len(f.filters) > 1 && meta.NumPending > catchUp:
		return 1, errFarther // it fell behind
	case f.until == 0:
		return meta.NumPending, nil
	case meta.Sequence.Stream >= f.until:
		return 1, errFarther
	default:
		return 1, nil // it is not the end that the reader asked for, even if this server has no more yet
	}
}

// wanted says whether a message is one of those that were asked for.
func (f *follower) wanted(subject string) bool {
	return slices.ContainsFunc(f.filters, func(filter string) bool { return covered(filter, subject) })
}
