package turn

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// Protected is an environment variable. While it is set, and in keepers that were
// started meanwhile, processes are as hard to end as those of another user.
const Protected = "TURN_TEST_PROTECTED"

func init() {
	subprocess.NotPermitted = func() bool { return os.Getenv(Protected) != "" }
	if subprocess.NotPermitted() { // a keeper
		subprocess.KillLimit = 100 * time.Millisecond
	}
}

// ReadLine describes what the runner reads from a line of an agent's output.
func ReadLine(agent, line string) string {
	e := CLIKinds[agent].event([]byte(line))
	_, failed := CLIKinds[agent].Says([]byte(line))
	return fmt.Sprintln(e.provisional, e.totals, "limited", e.limited, e.resets.Format(time.DateTime), e.denied, failed, "unreported", e.unreported)
}

// IsLimit reports whether a run ended at a provider's limit.
func IsLimit(err error) bool { return errors.As(err, new(*rateLimitError)) }

// When a session is given up.
var (
	KeepsFailing       = keepsFailing
	ErrNotLoadedInTime = errNotLoadedInTime
)

// LoadWithin sets the time that an agent has to load its session, once a new one may be tried.
func (e *Exec) LoadWithin(d time.Duration) { e.loadFor = d }

// Noted is what a run has noted of its agent.
type Noted struct {
	Worked, Acted, Called, Limited, Unpaid bool
	NoRoom                                 error
}

func (n Noted) FailedIdle(err error) bool {
	u := &agentUsage{worked: n.Worked, acted: n.Acted, limited: n.Limited, unpaid: n.Unpaid, noRoom: n.NoRoom}
	u.called.Store(n.Called)
	return u.failedIdle(err)
}

// UntilStuck watches the third attempt of an agent that has named that session.
func UntilStuck(ctx context.Context, session string) (_ context.Context, release func()) {
	return (&agentUsage{session: session}).untilStuck(ctx, Exec{}.loadLimit(3))
}

// WithAnyFile returns r with a reader that finds each of its files.
func (r Request) WithAnyFile() Request {
	r.files = func(context.Context, string, events.Attachment) ([]byte, error) { return []byte("hello"), nil }
	return r
}

// The scheduler, for its property test.
type (
	LoopState = loopState
	BoxState  = boxState
)

var Next = next

// WaitAlone is the error of a turn whose conversation has to wait that long for a provider.
func WaitAlone(d time.Duration) error { return &WaitError{Until: time.Now().Add(d), alone: true} }

// Traced runs next in the span of an attempt.
func (w *Worker) Traced(ctx context.Context, t *Turn, next func(context.Context) (Reply, error)) (Reply, error) {
	return w.trace(ctx, t, next)
}

// Router is the router of a multiplexed program, for its fuzz test.
type Router struct {
	router
	routes map[string]*route
}

// The bounds of a turn's queue.
const (
	MaxQueued      = maxQueued
	MaxQueuedBytes = maxQueuedBytes
)

func NewRouter(runs ...string) *Router {
	r := &Router{routes: map[string]*route{}}
	for _, run := range runs {
		r.routes[run] = r.open(run, nil, nil)
	}
	return r
}

// Route reports whether a line is for no running turn, and whether it ends the program.
func (r *Router) Route(line []byte) (stray, fatal bool) {
	s := r.route(line)
	return s != nil, s != nil && s.fault != nil
}

// Take empties a turn's queue. A wrong line has no type.
func (r *Router) Take(run string) (lines []Line, over bool) {
	for l, ok := r.next(r.routes[run]); ok; l, ok = r.next(r.routes[run]) {
		lines, over = append(lines, l.Line), l.last
	}
	return lines, over
}

// KeepsExchange reports whether a model's run that ended with err is kept for the history.
func KeepsExchange(err error) bool {
	r := modelRun{past: &pastMessages{}, said: make([]llm.ChatMessage, 1)}
	return r.exchange(Reply{}, err) != nil
}

var (
	ShrinkFile = shrinkFile
	WorkOf     = workOf
)

// AfterLargeLimit returns the error of a turn on large mail that ends at a rate limit, and with err too.
func AfterLargeLimit(ctx context.Context, err error) error {
	t := &Turn{Request: Request{Events: []TriggerEvent{{Data: make([]byte, 1<<20)}}}}
	_, err = (&limitedMail{seats: map[string]*seatHits{}}).around(ctx, t, func(context.Context) (Reply, error) {
		return Reply{}, errors.Join(&rateLimitError{err: errors.New("limited")}, err)
	})
	return err
}

var AddFiles = addFiles

// WithFilesOf returns r with a reader that finds data in each of its files.
func (r Request) WithFilesOf(data []byte) Request {
	r.files = func(context.Context, string, events.Attachment) ([]byte, error) { return data, nil }
	return r
}

// Decline has a model decline t, which is about one mail. It returns what is remembered, and whether the refusal is final.
func Decline(t *Turn, mail events.Mail) (remembered *Turn, final bool) {
	a := &attempt{turn: t, err: llm.ErrDeclined, todo: []trigger{{mail: mail}}}
	return a.remembered(), a.declined()
}

// AfterAWindowOfLimits returns r as it runs when its mail alone keeps meeting a rate limit.
func (r Request) AfterAWindowOfLimits() Request {
	r.sizing = &sizing{shorten: true}
	return r
}

// Sized returns r, and a function that tells by what size a rate limit that ends its run is judged.
func (r Request) Sized() (Request, func() int) {
	r.sizing = &sizing{}
	return r, func() int { return r.sizing.size }
}

// IsLimitOfAccount reports whether a run ended at a limit that holds whatever the size of a request.
func IsLimitOfAccount(err error) bool {
	limit, is := errors.AsType[*rateLimitError](err)
	return is && limit.ofAccount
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
		t := &Turn{Request: Request{Events: []TriggerEvent{{Data: make([]byte, size)}}}}
		_, err = l.around(ctx, t, func(context.Context) (Reply, error) { return Reply{}, err })
		return err
	}
	err := run(1<<20, &rateLimitError{err: errors.New("limited"), until: until})
	_ = run(1, nil)
	return len(l.seats), err
}

// What decides whether a provider is unavailable, and what a turn is told during an erasure.
var (
	ErrTurnTimeout = errTimeout
	Unavailable    = new(modelRun).unavailable
	BlankErased    = (*Worker).blankErased
)

// AfterDecline reports whether declined mail is reported as skipped, and whether its turn is remembered.
func AfterDecline(reached, resumed bool) (reported, remembered bool) {
	a := &attempt{turn: &Turn{}, todo: make([]trigger, 1), err: llm.ErrDeclined, reached: reached}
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
	yields = slices.ContainsFunc(open, func(o events.OpenMail) bool { return b.passed(o).GivesWay(b.due[o.Seq]) })
	return noted, b.behindYielding([]trigger{{seq: 2, mail: events.Mail{Conversation: "c"}}}, open), yields
}

// ErrAsked is what Calls.Fence returns once a call has asked for a job.
var ErrAsked = errAsked

// WithRecords returns r with a reader of earlier turns, and a function that returns what a model keeps of this one.
func (r Request) WithRecords(reader steps.Reader) (Request, func() *events.ExchangeKept) {
	r.recording = &recording{records: &Records{Reader: reader}}
	return r, func() *events.ExchangeKept { return r.recording.exchange }
}

// FunctionsOf describes tools to a model.
var FunctionsOf = functionsOf

// Resumed returns the steps that a model's attempt goes on from.
func Resumed(ctx context.Context, r Request, run string, reader steps.Reader, ranBefore bool) []events.TurnStep {
	r, _ = r.WithRecords(reader)
	r.ranBefore = ranBefore
	a := &attempt{box: &mailbox{m: new(commands.Mailbox)}, turn: &Turn{Request: r, Run: run}, agent: Agent{Runner: Model{}}}
	return new(Worker).resume(ctx, a)
}

// RanBefore reports whether the cursor has an earlier attempt at the request's mail.
func (r Request) RanBefore() bool { return r.ranBefore }

var OpenDocuments = (*Worker).openDocuments

var ParseAbout = new(about).parse

// Reporting returns a turn whose runner may report about itself as w allows.
func (w *Worker) Reporting(req Request, r Runner) *Turn {
	req.about = w.newAbout(r)
	return &Turn{Request: req}
}

// WithReturns marks where a conversation came back from a person.
var WithReturns = withReturns

// PastMail and FromEpisode return parts of a history.
var (
	PastMail    = pastMail
	FromEpisode = fromEpisode
)

// Past returns p as a history has it.
func (p PersonTurn) Past(req Request) []llm.ChatMessage {
	said, _ := decodePast(p.exchange(&Turn{Request: req}).Messages)
	return said
}

// ErrTooLong is errTooLong.
var ErrTooLong = errTooLong

// CappedUntil returns inboxes with one seat, whose wait for a budget is due for renewal at until.
func CappedUntil(handle string, until time.Time) *Inboxes {
	g := &gate{}
	g.wait.Store(&WaitError{Until: until, capped: true})

	return &Inboxes{worker: &Worker{}, inbox: map[string]*inbox{handle: {gate: g}}}
}
