package program

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

const (
	agentBackoff = 30 * time.Second    // first pause after a rate limit; the agent has retried by itself
	maxLimitWait = 32 * 24 * time.Hour // a later reset is not believed
)

// agentUsage follows an agent's output, charges what it reports, and decides when a cap stops it.
type agentUsage struct {
	kind    CLIKind
	attempt *meter.Attempt
	watch   agentWatch

	seen        map[string]bool // messages that were charged
	session     string
	totals      events.Usage // of that session; zero until it reports them
	lastText    string       // since its last use of a tool
	answer      string       // that was finished when the dollars ran out
	denied      []string
	outside     int // uses of tools that act outside, less those that were denied
	resets      time.Time
	worked      bool
	acted       bool
	limited     bool
	unpaid      bool
	interrupted bool
	ourDollars  bool // the agent's dollar limit is what a cap has left

	called atomic.Bool // it has called a tool of the seat, whatever its output says

	mu     sync.Mutex // is held during a check, so that the agent's calls wait for it
	noRoom error      // guarded by mu
}

// dollarArgs returns the arguments that hold the agent to what the dollar caps have left, unless the role sets less.
func (u *agentUsage) dollarArgs() []string {
	flag, left := u.kind.dollarFlag, u.attempt.Dollars()
	if flag == "" || left == 0 {
		return nil
	}
	for i, arg := range u.kind.Program {
		value, set := strings.CutPrefix(arg, flag+"=")
		if own, err := strconv.ParseFloat(value, 64); (set || i > 0 && u.kind.Program[i-1] == flag) && err == nil && own < budget.USD.Float(left) {
			return nil
		}
	}
	u.ourDollars = true
	return []string{flag, budget.USD.Format(left)}
}

// read takes in a line, and reports whether to interrupt the agent. At a cap it may still submit its answer, once.
func (u *agentUsage) read(ctx context.Context, line []byte) (interrupt bool) {
	if u.kind.event == nil {
		return false
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	e := u.kind.event(line)
	u.watch.take(ctx, e)
	u.countOutside(e)
	u.session, u.resets = cmp.Or(e.session, u.session), cmp.Or(e.resets, u.resets)
	u.worked, u.acted = u.worked || e.worked, u.acted || len(e.tools) > 0
	u.limited = e.limited || u.limited && !e.worked && e.totals == nil
	u.unpaid = e.unpaid || u.unpaid && !e.worked
	if e.unreported {
		u.attempt.Unreported()
	}
	if e.message != "" && !u.seen[e.message] {
		u.seen[e.message] = true
		u.attempt.Provisional(e.provisional)
	}
	if e.totals != nil {
		u.attempt.Totals(u.session, *e.totals, u.worked)
		if e.totals.Plausible() {
			u.totals = cmp.Or(e.totals.Usage(), u.totals)
		}
		u.denied = slices.Compact(slices.Sorted(slices.Values(append(u.denied, e.denied...))))
	}
	if u.lastText = cmp.Or(e.text, u.lastText); len(e.tools) > 0 {
		u.lastText = ""
	}
	switch {
	case u.noRoom != nil:
		interrupt = len(e.tools) > 0
	case e.outOfMoney && u.ourDollars && e.finished && u.lastText != "": // it calls that an error too
		u.answer = u.lastText
	case e.outOfMoney && u.ourDollars:
		if u.noRoom = u.attempt.Check(ctx); u.noRoom == nil { // the window has ended meanwhile, or the cap rose
			u.noRoom = &meter.NoRoomError{Why: "the turn spent the dollars that the budget had left when it began", Exhausted: true}
		}
	case u.kind.interruptible && len(e.tools) > 0:
		u.noRoom = u.attempt.Check(ctx)
		interrupt = u.noRoom != nil && !slices.Contains(e.tools, "mcp__seat__"+nameSubmit)
	}
	u.interrupted = u.interrupted || interrupt
	return interrupt
}

// countOutside counts a command when the agent announces it, since its end may never be reported. The caller holds mu.
func (u *agentUsage) countOutside(e agentEvent) {
	for _, use := range e.uses {
		if actsOutside(use.tool) {
			u.outside++
		}
	}
	for _, name := range e.denied {
		if actsOutside(name) {
			u.outside--
		}
	}
}

// stopped returns why the agent may not go on, or nil.
func (u *agentUsage) stopped() error {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.noRoom
}

// explain adds to the outcome of a run what the agent reported about it.
func (u *agentUsage) explain(reply runner.Reply, err error, wrote func(line string, cut bool)) (runner.Reply, error) {
	if len(u.denied) > 0 {
		note := "it was denied permission to use " + strings.Join(u.denied[:min(len(u.denied), runner.MaxDid)], ", ")
		wrote(note, false)
		reply.Did.Account = strings.TrimSpace(reply.Did.Account + " (" + note + ")")
		if err != nil {
			err = fmt.Errorf("%w; %s", err, note)
		}
	}
	switch {
	case err == nil:
	case u.stopped() != nil:
		err = errors.Join(u.stopped(), err)
	case u.limited, u.unpaid:
		limit := &runner.RateLimitError{Err: err, Backoff: agentBackoff, Idle: !u.acted, OfAccount: u.unpaid}
		if time.Until(u.resets) < maxLimitWait {
			limit.Until = u.resets
		}
		err = limit
	}
	return reply, err
}
