package bus

import (
	"time"

	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// Expiry is when a command may no longer begin. The zero value never comes.
type Expiry struct {
	read clock.Source
	from clock.Instant
	left time.Duration
}

// ExpiresIn returns the end of that time, which begins now.
func ExpiresIn(left time.Duration, now clock.Source) Expiry { return Expiry{now, now(), left} }

// Check refuses what comes too late. Handlers call it just before they act: the
// process may have stood still since the command came.
func (e Expiry) Check() error {
	if e.read == nil {
		return nil
	}
	if over := clock.HolderElapsed(e.from, e.read()) - e.left; over > 0 {
		return tooLate("the command came in time, but this process then stood still for %v too long", over.Round(time.Millisecond))
	}
	return nil
}

func tooLate(format string, args ...any) error {
	return errcode.New(errcode.TooLate, format+"; it was not carried out: look at the fleet, and send it again if you still want it", args...)
}

// expiry judges by the log's clock whether the sender still waits. When it cannot tell, it
// refuses: the operator may have seen the command fail, and have done something else
// since.
func (l *busLine) expiry(cmd *busCommand) (Expiry, error) {
	budget := min(time.Duration(cmd.Budget)*time.Millisecond, MaxAsk)
	age, known := l.bus.cfg.Moments.Since(cmd.Issued)
	switch {
	case !known:
		return Expiry{}, tooLate("this node cannot tell yet how old the command is")
	case age > budget:
		return Expiry{}, tooLate("the command may be %v old, and its sender waited for %v", age.Round(time.Millisecond), budget.Round(time.Millisecond))
	}
	return ExpiresIn(budget-age, l.bus.cfg.Now), nil
}
