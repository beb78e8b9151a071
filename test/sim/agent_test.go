package sim_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/test/sim"
)

// shortest is how long a turn takes at least: what the judge reads of cursors is
// the newest at each moment.
const shortest = 10 * time.Millisecond

// agent runs the turns of a process. Each thing that it does is told to the judge in the
// moment in which it is done, fenced by the turn right before.
type agent struct{ p *process }

func (agent) Traits() runner.Traits { return runner.Traits{} }

// Run implements runner.Runner: a few calls with pauses, some of which send mail on,
// unless the script has other plans for the turn.
func (a agent) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	if req.Events[0].Type == events.ReflectionDue {
		return a.reflect(ctx, req, calls)
	}
	calls.ListedTools() // so that it reads each job's result, as a program with a model does
	if !a.p.dead.Load() {
		a.knew(req)
		a.briefed(req)
	}
	a.p.gate.wait()
	d := a.deed(req)
	began := d
	began.Start, began.At = true, time.Now()
	if a.p.dead.Load() {
		return runner.Reply{}, errNobody
	}
	a.p.w.judge.Did(began)
	defer a.p.w.judge.Ended(began)
	defer a.watchStop(ctx, began, req.Events...)()
	defer a.checkPause(began)()
	ctx = context.WithValue(ctx, turnKey{}, &deeds{Deed: d, sent: map[string]bool{}})
	plan := a.p.w.plans.take(req.Seat)
	draw := drawFor(a.p.w.script.Seed, req.Seat, d.Mails[0], req.Attempt)
	learning := drawFor(a.p.w.script.Seed, "memory", req.Seat, d.Mails[0], req.Attempt)
	if err := pass(ctx, shortest); err != nil {
		return runner.Reply{}, err
	}

	if err := a.noteGuest(ctx, req, calls); err != nil {
		return runner.Reply{}, err
	}
	if err := a.order(ctx, req, calls); err != nil {
		return runner.Reply{}, err
	}
	if err := a.orderItems(ctx, req, calls); err != nil {
		return runner.Reply{}, err
	}
	pause := 400 // a few turns take long: they are the ones that outlive their tenure
	if draw.IntN(8) == 0 && !a.p.w.punctual(req.Seat) {
		pause = 6000
	}
	for i := range 1 + draw.IntN(5) {
		if err := pass(ctx, time.Duration(draw.IntN(pause))*time.Millisecond); err != nil {
			return runner.Reply{}, err
		}
		a.p.gate.wait()
		name, args := tool.NameSeatStatus, `{"seat":"`+req.Seat+`"}`
		if first := !strings.Contains(string(req.Events[0].Data), "sent on"); first && draw.IntN(8) == 0 {
			to := a.p.w.recipient(draw)
			name, args = tool.NameSend, `{"to":"`+to+`","data":"sent on"}`
		}
		if err := a.call(ctx, calls, fmt.Sprint(i), name, args); errors.Is(err, runner.ErrFenced) {
			return runner.Reply{}, err
		}
		if err := a.plan(ctx, plan, req, calls); err != nil {
			return runner.Reply{}, err
		}
		if err := a.learn(ctx, req, calls, learning, fmt.Sprint(i)); err != nil {
			return runner.Reply{}, err
		}
		plan.how = ""
	}
	if err := a.maybeEscalate(ctx, req, calls); err != nil {
		return runner.Reply{}, err
	}
	if err := a.maybeSuspend(ctx, req, calls); err != nil {
		return runner.Reply{}, err
	}
	if err := a.maybeAsk(ctx, req, calls); err != nil {
		return runner.Reply{}, err
	}

	return runner.Reply{JSON: fmt.Appendf(nil, `{"text":%q}`, a.answer(req))}, nil
}

// punctual reports whether a story expects something of the seat at a set time. Such a seat draws no long turns and no
// sandboxes: draws depend on ids that differ from run to run, and one of these can delay the story's next step by 30 s.
func (w *world) punctual(seat string) bool {
	return w.has(sim.Holds, seat) || w.has(sim.Runs, seat) || w.has(sim.Hide, seat)
}

// deed describes the turn to the judge.
func (a agent) deed(req runner.Request) sim.Deed {
	d := sim.Deed{
		Seat: req.Seat, Epoch: req.Epoch, Owner: a.p.Self, Conversation: req.Events[0].Conversation, Answers: questionAnswered(req.Events[0]),
		Seqs: a.p.wire.turns.on(req), Rerun: a.p.log.heard.take(req.Seat, req.Epoch, req.Events[0].ID),
	}
	for _, e := range req.Events {
		d.Mails = append(d.Mails, e.ID)
	}
	return d
}

// call does one call. What it sends is seen on the wire; a question counts as something
// that the turn does, too.
func (a agent) call(ctx context.Context, calls runner.Calls, id, name, args string) error {
	_, err := calls.Call(ctx, id, name, json.RawMessage(args))
	if d, is := ctx.Value(turnKey{}).(*deeds); is && name == tool.NameSeatStatus && !errors.Is(err, runner.ErrFenced) && !errcode.Is(err, errcode.BadArguments) {
		a.p.did(d.Deed)
	}
	return err
}

// plan lets the turn go wrong.
func (a agent) plan(ctx context.Context, plan trouble, req runner.Request, calls runner.Calls) error {
	switch plan.how {
	case "fail":
		return errors.New("the program fails")
	case "panic":
		panic("the program panics")
	case "break":
		err := a.call(ctx, calls, "b", tool.NameSend, `{"to":"`+req.Seat+`","data":"sent on"}`)
		return errors.Join(err, errors.New("the program breaks"))
	case "ask":
		err := a.call(ctx, calls, "q", tool.NameAsk, fmt.Sprintf(`{"to":%q,"question":"%s?"}`, a.p.w.script.Seats[len(a.p.w.script.Seats)-1], req.Events[0].ID))
		return errors.Join(err, pass(ctx, plan.for_))
	case "hang":
		return pass(ctx, plan.for_)
	case "steady":
		for end := time.Now().Add(plan.for_); time.Now().Before(end); {
			a.p.gate.wait()
			if err := a.call(ctx, calls, "s", tool.NameSeatStatus, `{"seat":"`+req.Seat+`"}`); err != nil {
				return err
			}
			if err := pass(ctx, 100*time.Millisecond); err != nil {
				return err
			}
		}
	case "stubborn":
		select { // told to end, it does not
		case <-time.After(plan.for_):
		case <-a.p.w.plans.over:
		}
	}
	return nil
}

// errNobody: the process is dead, and only what is left of it in this one asks.
var errNobody = errors.New("nobody is there to do it")

// pass lets time pass, unless ctx ends.
func pass(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-t.C:
		return nil
	}
}

// drawFor is a source of chance for one attempt, the same whenever it is made.
func drawFor(seed uint64, words ...any) *rand.Rand {
	h := fnv.New64a()
	fmt.Fprint(h, words...)
	return rand.New(rand.NewPCG(seed, h.Sum64()))
}

// plans are what the script has in mind for the turns of each seat.
type plans struct {
	mu   sync.Mutex
	next map[string][]trouble // guarded by mu
	once sync.Once
	over chan struct{} // closed by drop
}

func (p *plans) add(seat string, x trouble, times int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for range times {
		p.next[seat] = append(p.next[seat], x)
	}
}

func (p *plans) take(seat string) trouble {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := p.next[seat]
	if len(all) == 0 {
		return trouble{}
	}
	p.next[seat] = all[1:]
	return all[0]
}

// drop ends what was planned, and what is under way of it.
func (p *plans) drop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.next = nil
	p.once.Do(func() { close(p.over) })
}

// ears hear what a process reports of its turns, and pass it on.
type ears struct {
	slog.Handler
	p     *process
	heard *heard
	with  map[string]slog.Value
}

// heard is what ears of one process have heard.
type heard struct {
	mu    sync.Mutex
	reran map[string]int // guarded by mu
}

// take says whether a re-run of that mail was reported, once for each report.
func (h *heard) take(seat string, epoch uint64, id string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	key := fmt.Sprint(seat, " ", epoch, " ", id)
	if h.reran[key] == 0 {
		return false
	}
	h.reran[key]--
	return true
}

func (e *ears) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelInfo }

func (e *ears) Handle(ctx context.Context, r slog.Record) error {
	switch r.Message {
	case "turn_rerun_after_unfinished_attempt":
		e.heard.mu.Lock()
		e.heard.reran[fmt.Sprint(e.with["seat"], " ", e.with["epoch"], " ", e.with["event"])]++
		e.heard.mu.Unlock()
	case "mail_stream_swapped":
		e.p.w.fault("%s took MAIL for swapped", e.p.Self)
	case "mail_gone":
		e.p.calledGone(r)
	case "turn_trigger_skipped":
		id := e.with["event"].String()
		r.Attrs(func(a slog.Attr) bool {
			removed := e.p.w.triggers.healed.Load() && events.ScheduleOf(id) != ""
			if removed && a.Key == "why" && a.Value.String() == string(events.SkipOutdated) {
				e.p.w.judge.Excuse(sim.Outdated, e.with["seat"].String(), id)
			}

			return true
		})
	case "completion_ledger_unread":
		e.p.w.judge.Excuse(sim.Unread, e.with["seat"].String(), e.with["event"].String())
	case "completion_unwritten", "turn_not_remembered":
		why := map[string]string{"completion_unwritten": sim.Unwritten, "turn_not_remembered": sim.Forgotten}[r.Message]
		seat := e.with["seat"].String()
		var ids []string
		r.Attrs(func(a slog.Attr) bool {
			switch a.Key {
			case "seat":
				seat = a.Value.String()
			case "events":
				ids, _ = a.Value.Any().([]string)
			}
			return true
		})
		for _, id := range ids {
			e.p.w.judge.Excuse(why, seat, id)
		}
	}
	return e.Handler.Handle(ctx, r)
}

func (e *ears) WithAttrs(attrs []slog.Attr) slog.Handler {
	with := map[string]slog.Value{}
	for key, value := range e.with {
		with[key] = value
	}
	for _, a := range attrs {
		with[a.Key] = a.Value
	}
	return &ears{e.Handler.WithAttrs(attrs), e.p, e.heard, with}
}
