package broker

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// A consumer lives on one server of a cluster, and nothing tells its reader when that server
// is lost. Heartbeats are rare, so that an idle fleet stays quiet. So a reader probes its
// consumer when this process knows of a message that has not come.

const (
	// probeAfter is how long a reader may lack a message and receive none before it probes.
	probeAfter = 500 * time.Millisecond
	// leastPatience is how long a probe or a new consumer may take, until that has proved too short.
	leastPatience = time.Second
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

// patience counts the requests about consumers that were given up since the last prompt
// answer. A lost server and a slow one look alike, so the wait grows until a slow one is heard.
type patience int

// limit is how long the next request may take. The first two waits are short, because the
// broker may put a new consumer on the lost server again.
func (p patience) limit() time.Duration {
	return min(leastPatience*time.Duration(1+p/2), DefaultTimeout)
}

// after returns the patience that follows a request.
func (p patience) after(took time.Duration, answered bool) patience {
	switch {
	case !answered:
		return p + 1
	case took < leastPatience:
		return 0
	}
	return p
}

// askConsumer sends a request about the present consumer. In a cluster it gives up early,
// since another server can read instead.
func (f *follower) askConsumer(ctx context.Context, verb string, request any) error {
	subject := f.subject(verb)
	if !f.s.js.clustered {
		return f.s.js.ask(ctx, subject, request, &struct{}{})
	}
	ctx, cancel := context.WithTimeout(ctx, f.patience.limit())
	defer cancel()
	began := time.Now()
	err := f.s.js.ask(ctx, subject, request, &struct{}{})
	f.patience = f.patience.after(time.Since(began), !errors.Is(ctx.Err(), context.DeadlineExceeded))
	return err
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
		if !s.look(f.s.heads.newest.Load(), received) {
			continue
		}
		if err := f.askConsumer(ctx, "INFO", struct{}{}); err != nil && f.received.Load() == received {
			return errQuiet
		}
	}
}
