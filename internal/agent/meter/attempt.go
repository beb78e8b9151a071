package meter

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Attempt meters one attempt at a turn, or one learning pass. A nil Attempt counts nothing and always has room.
type Attempt struct {
	m      *Meter
	id     string // of its records
	seat   string
	work   Work
	isTurn bool
	share  share
	spare  *spareShare // nil unless it is a rehearsal

	mu       sync.Mutex          // guards what follows
	record   events.UsageCharged // as it was last queued
	tally    budget.Tally
	turns    int64
	admitted bool          // Admit has checked the caps for the next step
	open     bool          // final figures are due
	final    bool          // the figures so far are not provisional
	answered bool          // a request to a model may have been billed
	gap      bool          // the usage of some step is unknown
	trusted  bool          // a program is at work, which may have spent more than it has charged
	charged  bool          // it has called Charge
	baseline *events.Usage // of the agent's session, before this attempt
}

type attemptKey struct{}

// From returns the attempt that ctx belongs to, or nil.
func From(ctx context.Context) *Attempt {
	a, _ := ctx.Value(attemptKey{}).(*Attempt)
	return a
}

// Into returns a context that carries the attempt.
func (a *Attempt) Into(ctx context.Context) context.Context {
	return context.WithValue(ctx, attemptKey{}, a)
}

// Learning returns the meter of a reflection or a learning pass. That is no turn, and is recorded only if it spends
// something. The caller must call End. It returns nil if m is nil.
func (m *Meter) Learning(seat string) *Attempt {
	return m.newAttempt(seat, budget.ReflectionPrefix)
}

// newAttempt returns a meter whose records have an id with that prefix.
func (m *Meter) newAttempt(seat, prefix string) *Attempt {
	if m == nil {
		return nil
	}

	c, _ := m.company()
	role, _ := c.Role(seat)
	id := prefix + uuid.NewString()
	return &Attempt{m: m, id: id, seat: seat, share: m.join(role), record: events.UsageCharged{Handle: seat, Attempt: id}, tally: budget.Tally{Price: role.Price}}
}

// Start counts an attempt that Admit has let through, and returns its meter. The caller must call End,
// unless the error, a *NoRoomError, says that the attempt may not run.
func (m *Meter) Start(ctx context.Context, seat, workKey string) (*Attempt, error) {
	return m.StartFor(ctx, seat, workKey, Work{})
}

// StartFor is Start for work that may use a party's allowance.
func (m *Meter) StartFor(ctx context.Context, seat, workKey string, w Work) (*Attempt, error) {
	a := m.newAttempt(seat, "")
	a.record.WorkKey, a.turns, a.admitted, a.isTurn = workKey, 1, true, true
	a.work, a.record.Party = w, w.Party.String()
	if w.Run != "" {
		a.id = budget.RunPrefix + w.Run
		a.record.Attempt = a.id
	}

	if err := a.reserve(w, events.Usage{Turns: 1}, anyCap); err != nil {
		return nil, err
	}
	if !m.capped(seat, anyCap) {
		return a, nil // its first step or charge records it
	}
	c, _ := m.company()
	role, _ := c.Role(seat)
	kind := role.Runner.Traits()
	count := func() {
		a.change(func() {
			a.open = kind.Model
			a.trusted = kind.Tools && !kind.Model && !kind.Tokens && m.capped(seat, stepCap)
		})
	}

	var err error
	if m.capped(seat, turnCap) {
		err = a.claimTurn(ctx, count)
	} else {
		count()
		if err = a.settle(ctx); err != nil {
			err = unknown(err)
		}
	}
	if err != nil {
		a.Unserved()
		a.leave()
		a.release()
		return nil, err
	}
	return a, nil
}

// usesModel reports whether the seat's runner is a model or an agent.
func usesModel(c company.Company, seat string) bool {
	role, _ := c.Role(seat)
	return role.Runner.Traits().Model
}

// change applies f and queues the totals if they have changed.
func (a *Attempt) change(f func()) {
	if a == nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	before := a.record
	f()
	a.record.Total = a.tally.Total()
	a.record.Total.Turns = a.turns
	if a.open || a.gap || a.trusted {
		a.record.Total.Unreported = 1 // which stands if the node dies
	}
	if a.record.Total == before.Total && a.record.SessionTotal == before.SessionTotal {
		return
	}
	a.record.Number++
	a.m.outbox.put(a.record, a.m.capped(a.record.Handle, anyCap))
}

// settle waits until the charges of a capped seat are stored.
func (a *Attempt) settle(ctx context.Context) error {
	if !a.m.capped(a.seat, anyCap) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, brokerTimeout)
	defer cancel()
	_, err := a.m.outbox.flush(ctx)
	return err
}

// electionTime is how long a step waits to learn whether there is room, before its attempt is given back.
const electionTime = 15 * time.Second

// Step is called before a model or an agent is asked. It returns a *NoRoomError if that is not allowed.
// Near a cap it may wait for other steps of the seat.
func (a *Attempt) Step(ctx context.Context) error {
	var admitted bool
	a.change(func() { admitted, a.admitted = a.admitted, false })
	if a != nil && a.spare != nil {
		if err := a.awaitSpareRoom(ctx); err != nil {
			return err
		}
	} else if a != nil && a.share.load != nil && a.m.capped(a.seat, stepCap) {
		err := a.awaitStep(ctx, admitted)
		if noRoom, is := errors.AsType[*NoRoomError](err); is && admitted {
			noRoom.Idle = true
			a.change(func() { a.open = false })
		}
		if err != nil {
			return err
		}
	} else if !admitted {
		if err := throughElection(ctx, a.Check); err != nil {
			return err
		}
	}
	a.change(func() { a.open = true })
	return nil
}

// Check returns a *NoRoomError unless the attempt may go on. It tries once, for agents that cannot be made to wait.
func (a *Attempt) Check(ctx context.Context) error {
	if a == nil {
		return nil
	}
	if err := a.m.check(ctx, a.seat, stepCap); err != nil {
		return err
	}
	return a.reserve(Work{Party: a.work.Party, Begun: true}, events.Usage{}, stepCap)
}

// throughElection repeats check while it cannot tell whether there is room, for up to electionTime.
func throughElection(ctx context.Context, check func(context.Context) error) error {
	for began := time.Now(); ; {
		var noRoom *NoRoomError
		err := check(ctx)
		if !errors.As(err, &noRoom) || noRoom.Exhausted || time.Since(began) > electionTime || !retry.Sleep(ctx, retryPause) {
			return err
		}
	}
}

// Dollars returns the least that a dollar cap has left, in microdollars, or 0 if none applies. Attempts of a seat
// that run together each get a part.
func (a *Attempt) Dollars() (left int64) {
	if a == nil {
		return 0
	}
	if a.share.load != nil {
		return a.divideDollars()
	}
	gauges, _ := a.m.Gauges(a.seat) // the check before this step has just read them
	for _, g := range gauges {
		if rest := max(1, g.Limit-g.Used); g.Unit == budget.USD && (left == 0 || rest < left) {
			left = rest
		}
	}
	return left
}

// Answered charges a request to a model, with the Usage of its answer.
func (a *Attempt) Answered(u *llm.TokenUsage) { a.AnsweredAt(u, nil) }

// AnsweredAt is Answered for a model that has a price of its own. If price is nil, the role's applies. It returns the
// estimated cost of the request, or 0 if that is not known.
func (a *Attempt) AnsweredAt(u *llm.TokenUsage, price *budget.Price) (microUSD int64) {
	known := false
	defer func() { a.endStep(known); a.endSpareStep() }()
	if u == nil {
		return 0
	}
	a.change(func() {
		a.answered = true
		r := budget.Report{Input: u.Input, Cached: u.Cached, Output: u.Output, Written: u.Written}
		if stated := (budget.Report{USD: u.USD}); u.USD > 0 && stated.Plausible() { // proxies state 0 for models that they do not know
			r.USD, r.Priced = u.USD, true
		}
		if u.Reported && r.Plausible() {
			before := a.tally.Total().MicroUSD
			a.tally.AddAt(r, cmp.Or(price, a.tally.Price).For(r.Input))
			a.final, known, microUSD = true, true, a.tally.Total().MicroUSD-before
		} else {
			a.gap = true
		}
	})
	return microUSD
}

// Proxied charges a request that a program has made through the node's model proxy, which has priced it.
func (a *Attempt) Proxied(used events.Usage) {
	estimated := used.Unreported > 0
	used.Unreported = 0
	a.change(func() {
		a.tally.AddTotal(used)
		a.final = true
		a.answered = a.answered || used.Tokens() > 0
		a.gap = a.gap || estimated
	})
	a.endStep(!estimated && used.Tokens() > 0)
}

// Room returns about what the caps leave for each turn that the seat may run, and its price. It does not wait, and it does not replace Step.
func (a *Attempt) Room() budget.Headroom {
	if a == nil {
		return budget.Headroom{Tokens: budget.MaxAmount, MicroUSD: budget.MaxAmount}
	}

	gauges, err := a.m.Gauges(a.seat)
	turns := int64(a.m.Concurrency(a.seat))
	a.mu.Lock()
	defer a.mu.Unlock()
	if err != nil {
		return budget.Headroom{Price: a.tally.Price}
	}

	return budget.Headroom{Tokens: budget.Left(gauges, budget.Tokens) / turns, MicroUSD: budget.Left(gauges, budget.USD) / turns, Price: a.tally.Price}
}

// Unserved takes back the turn of an attempt that ends because no model or service is available. If one of its requests may have
// been billed, the turn stands: nothing else counts usage that is not reported.
func (a *Attempt) Unserved() {
	a.change(func() {
		if !a.answered {
			a.turns, a.open, a.trusted = 0, false, false
		}
	})
}

// Unreported notes that the attempt uses more than its figures will say.
func (a *Attempt) Unreported() { a.change(func() { a.gap = true }) }

// Provisional charges a request that an agent's totals will replace.
func (a *Attempt) Provisional(r budget.Report) {
	if r.Plausible() && r != (budget.Report{}) {
		a.change(func() {
			a.tally.AddRequest(r)
			a.final = false
		})
	}
}

// Totals charges what an agent reports for its whole session, less what earlier attempts reported for it. worked says
// that the model has answered in this attempt. Zeroed and implausible totals change nothing.
func (a *Attempt) Totals(session string, r budget.Report, worked bool) {
	if a == nil || !r.Plausible() || r == (budget.Report{}) {
		return
	}
	var earlier events.Usage // if it is unknown, all is charged
	if session != "" {
		session = events.Digest(session)
		a.m.peek(0, func(l *budget.Ledger, _ company.Company, _ time.Time) { earlier = l.Session(a.seat, session) })
	}
	a.change(func() {
		if a.baseline == nil {
			a.baseline = &earlier
		}
		a.tally.Set(r.Since(*a.baseline, worked))
		a.record.Session, a.record.SessionTotal, a.final = session, r.Usage(), true
	})
}

// Charge counts what a program says that it spent, and returns a *NoRoomError if it may not go on. After any other
// error nothing was counted. The figures are priced as one request.
func (a *Attempt) Charge(ctx context.Context, r budget.Report) error {
	a.change(func() {
		a.tally.AddRequest(r)
		a.trusted = true
		a.charged = true
	})
	a.endStep(false)

	return throughElection(ctx, a.Check)
}

// Broke notes that a program has ended before its work was done, and so perhaps before a Charge. Frameworks charge only at the end
// of a run. A program that has suspended after a Charge is not such a one, so its figures stand.
func (a *Attempt) Broke(suspended bool) {
	a.change(func() {
		stands := suspended && a.charged
		a.gap = a.gap || (a.trusted && !stands)
	})
}

// endTimeout keeps a silent broker from delaying a seat's release. The outbox goes on trying.
const endTimeout = time.Second

// End records that the attempt is over, and returns its totals.
func (a *Attempt) End(ctx context.Context) events.Usage {
	if a == nil {
		return events.Usage{}
	}
	defer a.release()
	defer a.endSpareStep()
	if a.leave(); a.last().Number == 0 {
		return events.Usage{}
	}
	a.change(func() {
		a.open = a.open && !a.final
		a.trusted = false
	})

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), endTimeout)
	defer cancel()
	_ = a.settle(ctx) // for the seat's next holder; this node's next check waits anyway
	return a.last().Total
}

func (a *Attempt) last() events.UsageCharged {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.record
}

// Launched counts a sandbox's launch as a turn. id names the launch, so repeats add nothing. party is that of its job.
func (m *Meter) Launched(ctx context.Context, seat, id, party string) {
	a := m.newAttempt(seat, "")
	a.change(func() { a.record.Attempt, a.record.Party, a.turns = id, party, 1 })
	a.End(ctx)
	if a.share.load != nil {
		_ = m.check(ctx, seat, turnCap) // so that Reserve sees the launch once its turn is over
	}
}

// LaunchUsed charges what a launch reported, in the form of the arguments of charge. Repeats add nothing.
func (m *Meter) LaunchUsed(ctx context.Context, seat, id, party string, usage []byte) {
	if len(usage) == 0 || string(usage) == "null" {
		return
	}
	r, err := budget.ParseCharge(usage)
	if err != nil {
		m.log.Warn("usage_invalid", "seat", seat, "launch", id, "err", err, "do", "fix what the command writes to $JOB_USAGE_FILE; this launch counts as unreported")
	}
	a := m.newAttempt(seat, "")
	a.change(func() {
		a.record.Attempt, a.record.Party, a.gap = id+".usage", party, err != nil
		a.tally.Add(r)
	})
	a.End(ctx)
}
