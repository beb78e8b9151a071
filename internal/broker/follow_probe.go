package broker

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// A consumer lives on one server of a cluster, and nothing tells its reader when that server
// is lost. Heartbeats are rare, so that an idle fleet stays quiet. So a reader probes its
// consumer when its connection has learned of a message that has not come.

const (
	// probeAfter is how long a reader may lack a message and receive none before it probes.
	probeAfter = 500 * time.Millisecond
	// leastTimeout is how long a probe or a new consumer may take after a prompt answer.
	leastTimeout = time.Second
)

// A suspicion decides when a reader probes. Positions are those of the stream.
type suspicion struct {
	known    uint64 // the stream's newest position at the previous look
	received uint64 // the reader's at that look
	probed   uint64 // known at the last probe; filters may leave out what lies up to there
}

// look is called every probeAfter, and reports whether a probe is due: a message was
// missing at the previous look, and none has come since.
func (s *suspicion) look(known, received uint64) (probe bool) {
	probe = received == s.received && s.known > max(received, s.probed)
	if probe {
		s.probed = s.known
	}
	s.known, s.received = known, received
	return probe
}

// A timeout is how long one kind of request about consumers may take. A lost server and a slow
// one look alike, so it grows until a slow one is heard.
type timeout struct {
	missed int // requests that were given up since the last prompt answer, or what fullTimeout presumes
}

// fullTimeout is DefaultTimeout until a request is answered promptly.
var fullTimeout = timeout{missed: 2 * int(DefaultTimeout/leastTimeout)}

// limit is how long the next request may take. It grows at every other miss, because the
// broker may put a new consumer on the lost server again.
func (t *timeout) limit() time.Duration {
	return min(leastTimeout*time.Duration(1+t.missed/2), DefaultTimeout)
}

// run calls ask within the limit, and learns from the result.
func (t *timeout) run(ctx context.Context, ask func(context.Context) error) error {
	limited, cancel := context.WithTimeout(ctx, t.limit())
	defer cancel()
	began := time.Now()
	err := ask(limited)
	switch {
	case err == nil && time.Since(began) < leastTimeout:
		t.missed = 0
	case err != nil && limited.Err() != nil && ctx.Err() == nil:
		t.missed++
	}
	return err
}

// askConsumer sends a request about the present consumer. In a cluster it gives up after t,
// since another server can read instead, unless all are busy.
func (f *follower) askConsumer(ctx context.Context, t *timeout, ask func(context.Context) error) error {
	if !f.s.js.clustered {
		return ask(ctx)
	}
	if f.s.js.conn.hedge.busy() {
		return ask(retry.Patient(ctx))
	}
	return t.run(ctx, ask)
}

// watch returns why the present consumer is of no use any more, or nil when ctx ends.
func (f *follower) watch(ctx context.Context, reconnects <-chan struct{}) error {
	var looks <-chan time.Time
	// FLEET has frequent heartbeats instead: renewals move its end in an idle fleet too.
	if f.s.js.clustered && f.s.stream != events.StreamFleet {
		tick := time.NewTicker(probeAfter)
		defer tick.Stop()
		looks = tick.C
	}
	var s suspicion
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-reconnects: // what was on its way is lost
			return errAgain
		case <-looks:
		}
		received := f.received.Load()
		// What has arrived waits for a slow reader, not for the broker.
		if len(f.heard.messages) > 0 || !s.look(f.s.heads.newest.Load(), received) {
			continue
		}
		err := f.askConsumer(ctx, &f.probing, func(ctx context.Context) error {
			return f.s.js.ask(ctx, f.subject("INFO", f.name), struct{}{}, &struct{}{})
		})
		if err != nil && f.received.Load() == received && len(f.heard.messages) == 0 {
			return errQuiet
		}
	}
}
