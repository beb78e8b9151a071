package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/turn"
)

// turns is told by the worker.
type turns struct {
	started  prometheus.Counter
	running  prometheus.Gauge
	ended    *prometheus.CounterVec
	took     *prometheus.HistogramVec
	attempts prometheus.Observer
	waited   prometheus.Observer
	skipped  *prometheus.CounterVec
	parked   prometheus.Counter
	*calls
	bySeat *bySeat
}

func newTurns(r prometheus.Registerer) *turns {
	ends := []turn.Ending{
		turn.EndCompleted, turn.EndFailed, turn.EndFenced, turn.EndStopped, turn.EndBroke, turn.EndPanicked, turn.EndMadeWay, turn.EndWaiting,
	}
	t := &turns{
		started: counter(r, "tenure_turns_started_total", "Attempts at turns that began."),
		running: gauge(r, "tenure_turns_running", "Attempts at turns that are under way."),
		ended: counters(r, "tenure_turns_ended_total",
			"Attempts at turns that have ended, by outcome. After the outcomes failed, fenced, made_way and waiting, the mail is tried again.", "outcome", ends...),
		took: histograms(r, "tenure_turn_seconds",
			"How long an attempt at a turn took, by how it ended.", "outcome", slow, ends...),
		attempts: histogram(r, "tenure_turn_attempts",
			"How many attempts a completed turn took.", []float64{1, 2, 3, 5, 10, runner.MaxAttempts}),
		waited: histogram(r, "tenure_mailbox_wait_seconds",
			"How long mail waited until the first attempt at its turn began, by the wall clocks of the sender and the node.", slow),
		skipped: counters(r, "tenure_triggers_skipped_total",
			"Mail that will not run a turn, by reason.", "reason",
			events.SkipCompleted, events.SkipBrokeOutside, events.SkipPanicked, events.SkipParked, events.SkipAnsweredInThread, events.SkipOutdated),
		parked: counter(r, "tenure_mail_parked_total", "Mail that was parked in the DEAD stream."),
		calls:  newCalls(r),
		bySeat: newBySeat(),
	}
	r.MustRegister(t.bySeat)
	return t
}

// Started implements turn.Observer.
func (t *turns) Started(seat string, attempt int, waited time.Duration) {
	t.started.Inc()
	t.running.Inc()
	if attempt == 1 && waited >= 0 { // later ones have waited for a backoff, or for a successor
		t.bySeat.started(seat, waited)
		t.waited.Observe(waited.Seconds())
	}
}

// Ended implements turn.Observer.
func (t *turns) Ended(seat string, how turn.Ending, attempt int, took time.Duration) {
	t.bySeat.ended(seat, how, took)
	t.running.Dec()
	t.ended.WithLabelValues(string(how)).Inc()
	t.took.WithLabelValues(string(how)).Observe(took.Seconds())
	if how == turn.EndCompleted {
		t.attempts.Observe(float64(attempt))
	}
}

// Skipped implements turn.Observer.
func (t *turns) Skipped(why events.SkipReason) { t.skipped.WithLabelValues(string(why)).Inc() }

// Parked implements turn.Observer.
func (t *turns) Parked() { t.parked.Inc() }
