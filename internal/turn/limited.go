package turn

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

const (
	// limitWindow is how long providers count requests and tokens. A limit that is merely used up has had room by then.
	limitWindow = time.Minute
	// firstPauseAlone is how long mail waits alone after its first hit, which may have been bad luck.
	firstPauseAlone = 5 * time.Second
	// maxLimitedAlone is how often mail may meet a limit that the seat's other mail does not meet. Then it is parked.
	maxLimitedAlone = 5
	// forgetHitsAfter bounds how long the hits of mail are kept that does not run again, because it was dropped or moved.
	forgetHitsAfter = 4 * maxLimitBackoff
)

// mailHits is how one mail has met rate limits.
type mailHits struct {
	count       int
	first, last time.Time
	alone       bool // other turns have passed between two of its hits
}

// seatHits decides whether a rate limit that a turn has met holds for the seat or for that mail alone. Providers use the
// same words for both, so it goes by the size of the request, and by what becomes of other turns.
type seatHits struct {
	mail     map[string]mailHits // by the id of a turn's first mail
	passed   time.Time           // when the newest finished turn began
	shared   time.Time           // when a limit last held for the seat
	answered int                 // the largest request that was answered since then, if it was large
}

// hitOutcome is what follows from a hit. The zero value means that the whole seat waits.
type hitOutcome struct {
	pause  time.Duration // for which only the mail's conversation waits
	counts bool          // towards maxLimitedAlone
}

// hit takes in a turn that has met a limit. ofAccount says that the limit claims to be about all requests.
func (s *seatHits) hit(id string, size int, ofAccount bool, now time.Time) hitOutcome {
	maps.DeleteFunc(s.mail, func(_ string, h mailHits) bool { return now.Sub(h.last) > forgetHitsAfter })
	h := s.mail[id]
	overtaken := h.count > 0 && s.passed.After(h.last)
	counts := overtaken && s.persists(id, now) && !s.shared.After(h.last)
	if h.count == 0 {
		h.first = now
	}
	h.count, h.last, h.alone = h.count+1, now, h.alone || overtaken
	s.mail[id] = h

	// The size explains nothing if the provider has just answered a request that was about as large.
	tooLarge := !ofAccount && size > max(provider.Large, s.answered+s.answered/8)
	switch {
	case !tooLarge && (!h.alone || !overtaken && s.shared.After(s.passed)):
		s.shared, s.answered = now, 0
		return hitOutcome{}
	case h.count == 1:
		return hitOutcome{pause: firstPauseAlone}
	}
	return hitOutcome{pause: timing.Backoff(h.count-2, limitWindow, maxLimitBackoff), counts: counts}
}

// persists reports whether the mail has met limits for a whole window, while the seat has met none.
func (s *seatHits) persists(id string, now time.Time) bool {
	h := s.mail[id]
	return h.count > 0 && now.Sub(h.first) >= limitWindow && now.Sub(s.shared) >= limitWindow
}

// finished takes in a turn that has ended well.
func (s *seatHits) finished(size int, began time.Time) {
	s.passed = timing.Later(s.passed, began)
	if size > provider.Large {
		s.answered = max(s.answered, size)
	}
}

// limitedMail keeps mail that alone meets a rate limit from stopping its seat. It has the seats that have limited mail, or
// whose requests are large.
type limitedMail struct {
	mu    sync.Mutex
	seats map[string]*seatHits
}

// around is one of a Worker's Around, inside that of the throttle. It passes a *RateLimitError on only if the whole seat
// is to wait.
func (l *limitedMail) around(ctx context.Context, t *Turn, next func(context.Context) (runner.Reply, error)) (runner.Reply, error) {
	id, began := t.Events[0].ID, time.Now()
	t.Sizing = &runner.Sizing{Size: mailSize(t.Events)}
	l.with(t.Seat, func(s *seatHits) { t.Sizing.Shorten = s.persists(id, began) })
	reply, err := next(ctx)
	limit, hit := errors.AsType[*runner.RateLimitError](err)
	var v hitOutcome
	l.with(t.Seat, func(s *seatHits) {
		if hit {
			v = s.hit(id, t.Sizing.Size, limit.OfAccount, time.Now())
			return
		}
		delete(s.mail, id)
		if err == nil {
			s.finished(t.Sizing.Size, began)
		}
	})
	if v.pause == 0 || errors.Is(err, runner.ErrFenced) || errors.Is(err, subprocess.ErrAlive) {
		return reply, err
	}
	return reply, v.wait(limit, time.Now())
}

func (l *limitedMail) with(seat string, do func(*seatHits)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.seats[seat]
	if s == nil {
		s = &seatHits{mail: map[string]mailHits{}}
		l.seats[seat] = s
	}
	do(s)
	if len(s.mail) == 0 && s.answered == 0 {
		delete(l.seats, seat)
	}
}

// wait returns the outcome that has the mail wait alone.
func (v hitOutcome) wait(limit *runner.RateLimitError, now time.Time) *runner.WaitError {
	until := now.Add(max(v.pause, min(limit.Until.Sub(now), maxLimitBackoff)))
	wait := &runner.WaitError{Until: until, Harmless: limit.Idle, Alone: true}
	wait.Why = "this mail meets a rate or usage limit, and its conversation waits until " + until.UTC().Format(time.RFC3339) + ": " + limit.Error()
	if v.counts {
		wait.Limit = maxLimitedAlone
		wait.Reason = "rate_limit: it keeps meeting a limit that other mail does not meet; raise the limit, and replay the mail: " + limit.Error()
	}
	return wait
}

func mailSize(all []runner.TriggerEvent) (size int) {
	for _, e := range all {
		size += len(e.Data)
		for _, a := range e.Attachments {
			size += int(a.Bytes)
		}
	}
	return size
}
