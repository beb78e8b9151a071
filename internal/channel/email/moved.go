package email

import (
	"fmt"
	"time"
)

// A message that somebody moves into the folder gets a new UID, and keeps its dates.

const skipOld = "old"

// How far the server's clock may be behind the node's, in seconds.
const (
	usualSkew = 5 * 60
	worstSkew = 24 * 60 * 60 // as with a wrong time zone
)

// received returns when a server first had a message. Unlike arrival it ignores Date: the sender's clock may be years off.
func received(m listed, h Heading) int64 {
	if h.received.IsZero() {
		return m.arrived
	}
	return min(m.arrived, h.received.Unix())
}

// predates reports whether a message is certainly from before the first connection. Nobody will see it, so one clock is
// not enough: its Date must not say otherwise.
func (p *position) predates(m listed, h Heading) bool {
	return max(received(m, h), h.dated.Unix()) < p.Began-worstSkew
}

// forgot reports whether a message without a stamp may have been answered, by the seat or by people before it began.
// It may as well have lain in the spam folder all the time.
func (p *position) forgot(m listed, h Heading) bool {
	at := received(m, h)
	deferred := m.uid <= p.UID // the horizon has passed it while it waited
	return at < p.Began-usualSkew || !deferred && p.Horizon > p.Began && at <= p.Horizon
}

// doubt returns why an operator must decide whether a message is answered, or "". Its sender is told nothing.
func (p *position) doubt(m listed, h Heading) string {
	const reason = "it arrived at %s, %s, and may have been answered; replay it if it was not"
	stamp := func(at int64) string { return time.Unix(at, 0).UTC().Format(time.RFC3339) }
	switch {
	case p.lost(m, h):
		return fmt.Sprintf(reason, stamp(m.arrived), "before a restore")
	case p.forgot(m, h):
		return fmt.Sprintf(reason, stamp(received(m, h)), "was moved into the folder later unless a clock is wrong")
	}
	return ""
}
