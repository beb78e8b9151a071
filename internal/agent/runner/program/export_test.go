package program

import (
	"context"
	"fmt"
	"time"
)

// ReadLine describes what the runner reads from a line of an agent's output.
func ReadLine(agent, line string) string {
	e := CLIKinds[agent].event([]byte(line))
	_, failed := CLIKinds[agent].Says([]byte(line))
	return fmt.Sprintln(e.provisional, e.totals, "limited", e.limited, e.resets.Format(time.DateTime), e.denied, failed, "unreported", e.unreported)
}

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
