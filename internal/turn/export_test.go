package turn

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// The scheduler, for its property test.
type (
	LoopState = loopState
	BoxState  = boxState
)

var Next = next

// WaitAlone is the error of a turn whose conversation has to wait that long for a provider.
func WaitAlone(d time.Duration) error {
	return &runner.WaitError{Until: time.Now().Add(d), Alone: true}
}

// Traced runs next in the span of an attempt.
func (w *Worker) Traced(ctx context.Context, t *Turn, next func(context.Context) (runner.Reply, error)) (runner.Reply, error) {
	return w.trace(ctx, t, next)
}

// AfterLargeLimit returns the error of a turn on large mail that ends at a rate limit, and with err too.
func AfterLargeLimit(ctx context.Context, err error) error {
	t := &Turn{Request: runner.Request{Events: []runner.TriggerEvent{{Data: make([]byte, 1<<20)}}}}
	_, err = (&limitedMail{seats: map[string]*seatHits{}}).around(ctx, t, func(context.Context) (runner.Reply, error) {
		return runner.Reply{}, errors.Join(&runner.RateLimitError{Err: errors.New("limited")}, err)
	})
	return err
}

// Decline has a model decline t, which is about one mail. It returns what is remembered, and whether the refusal is final.
func Decline(t *Turn, mail events.Mail) (remembered *Turn, final bool) {
	a := &attempt{turn: t, err: llm.ErrDeclined, todo: []trigger{{mail: mail}}}
	return a.remembered(), a.declined()
}

// The times by which hits of a rate limit are judged.
const (
	LimitWindow     = limitWindow
	FirstPauseAlone = firstPauseAlone
	MaxLimitBackoff = maxLimitBackoff
	ForgetHitsAfter = forgetHitsAfter
)

// Hits is what a seat knows of the rate limits that its mail has met.
type Hits struct{ s seatHits }

func NewHits() *Hits                                   { return &Hits{seatHits{mail: map[string]mailHits{}}} }
func (h *Hits) Finished(began time.Time)               { h.s.finished(1, began) }
func (h *Hits) Persists(id string, now time.Time) bool { return h.s.persists(id, now) }

func (h *Hits) Hit(id string, size int, now time.Time) (pause time.Duration, counts bool) {
	o := h.s.hit(id, size, false, now)
	return o.pause, o.counts
}

// LimitedOnce runs large mail that meets a limit until a time, and then passes. It returns the first error, and how many
// seats are kept in the end.
func LimitedOnce(ctx context.Context, until time.Time) (kept int, _ error) {
	l := &limitedMail{seats: map[string]*seatHits{}}
	run := func(size int, err error) error {
		t := &Turn{Request: runner.Request{Events: []runner.TriggerEvent{{Data: make([]byte, size)}}}}
		_, err = l.around(ctx, t, func(context.Context) (runner.Reply, error) { return runner.Reply{}, err })
		return err
	}
	err := run(1<<20, &runner.RateLimitError{Err: errors.New("limited"), Until: until})
	_ = run(1, nil)
	return len(l.seats), err
}

// AfterDecline reports whether declined mail is reported as skipped, and whether its turn is remembered.
func AfterDecline(reached, resumed bool) (reported, remembered bool) {
	a := &attempt{turn: &Turn{}, todo: make([]trigger, 1), err: llm.ErrDeclined, reached: reached}
	a.agent.Runner = runner.Echo{}
	a.agent.Again = true // else a turn that has reached outside fails as unsafe
	r := a.result(nil)
	r.Resumed = resumed
	steps := outcomeOf(r).Steps
	return slices.Contains(steps, stepReport), slices.Contains(steps, stepRemember)
}

// AfterYielding reports whether mail at the position 1 that has yielded is still noted, holds up its conversation, and
// goes behind unread mail. posts says that its reply is being posted.
func AfterYielding(open []events.OpenMail, posts bool) (noted, holdsUp, yields bool) {
	b := &mailbox{yielding: map[uint64]string{1: "c"}, due: map[uint64]time.Time{}}
	if posts {
		b.blocked = map[uint64]*post{1: {}}
	}
	b.forgetYielding(open)
	noted = len(b.yielding) > 0
	yields = slices.ContainsFunc(open, func(o events.OpenMail) bool { return b.passed(o, b.due[o.Seq]).GivesWay(b.due[o.Seq]) })
	return noted, b.behindYielding([]trigger{{seq: 2, mail: events.Mail{Conversation: "c"}}}, open), yields
}

var OpenDocuments = (*Worker).openDocuments

// CappedUntil returns inboxes with one seat, whose wait for a budget is due for renewal at until.
func CappedUntil(handle string, until time.Time) *Inboxes {
	g := &gate{}
	g.wait.Store(&runner.WaitError{Until: until, Capped: true})

	return &Inboxes{worker: &Worker{}, inbox: map[string]*inbox{handle: {gate: g}}}
}

var (
	WorkOf      = workOf
	BlankErased = (*Worker).blankErased

	DropKnownToJob = (*Turn).dropKnownToJob
)

// NewAbout returns what keeps the reports of a runner's agent, if w allows them.
var NewAbout = (*Worker).newAbout

// Resumed returns the steps that an attempt of agent goes on from.
func Resumed(ctx context.Context, agent runner.Runner, r runner.Request, run string, reader steps.Reader, ranBefore bool) []events.TurnStep {
	r.RanBefore = ranBefore
	a := &attempt{box: &mailbox{m: new(commands.Mailbox)}, turn: &Turn{Request: r, Run: run}, agent: Agent{Runner: agent}}
	a.turn.record(nil, &Records{Reader: reader}, nil)
	return new(Worker).resume(ctx, a)
}
