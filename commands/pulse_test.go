package commands_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// pulse claims the process's pulse, whose renewals will state that TTL.
func (p *process) pulse(stated time.Duration) commands.Tenure {
	p.t.Helper()
	t, err := p.Claim(p.t.Context(), events.PulseLease(p.Self().NodeID()), commands.Claim{TTL: events.PulseTTL, Protocol: 4}, p.clock.UnseenFor)
	if err != nil {
		p.t.Fatalf("%s claims its pulse: %v", p.Self(), err)
	}
	t.TTL = stated

	return t
}

// withPulses runs a test with two processes of a fleet that has the level for pulses.
func withPulses(t *testing.T, test func(t *testing.T, a, b *process)) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		leveltest.Raise(t, f.Conn)
		test(t, boot(t, f, "a"), boot(t, f, "b"))
	})
}

func unseenFor(age time.Duration) commands.Unseen {
	return func(uint64) (time.Duration, bool) { return age, true }
}

func TestARevocationKeepsALateRenewalOut(t *testing.T) {
	withPulses(t, func(t *testing.T, a, b *process) {
		pulse := a.pulse(events.PulseTTL)
		revoked, err := b.RevokePulse(t.Context(), "a", unseenFor(2*time.Second))
		if err != nil || revoked.Status != aggregates.LeaseFree {
			t.Fatalf("got %+v, %v", revoked, err)
		}
		if r := a.Renew(t.Context(), []commands.Tenure{pulse})[0]; !r.Refused() {
			t.Errorf("the late renewal: got %v, want a refusal", r.Err)
		}

		again, err := b.RevokePulse(t.Context(), "a", unseenFor(time.Hour))
		if err != nil || again != revoked {
			t.Errorf("a second revocation: got %+v, %v, want %+v", again, err, revoked)
		}
	})
}

func TestALateRenewalKeepsARevocationOut(t *testing.T) {
	withPulses(t, func(t *testing.T, a, b *process) {
		pulse := a.pulse(events.PulseTTL)
		_, err := b.RevokePulse(t.Context(), "a", func(uint64) (time.Duration, bool) { // between its read and its append
			if r := a.Renew(t.Context(), []commands.Tenure{pulse})[0]; r.Err != nil {
				t.Errorf("the renewal: %v", r.Err)
			}
			return time.Hour, true
		})
		if !errors.Is(err, events.ErrConflict) {
			t.Errorf("the revocation: got %v, want a conflict", err)
		}
		if now, err := b.Lease(t.Context(), pulse.Lease); err != nil || now.Status != aggregates.LeaseHeld {
			t.Errorf("the pulse is %+v, %v", now, err)
		}
	})
}

func TestARevocationGoesByTheNewestRenewalsTTL(t *testing.T) {
	withPulses(t, func(t *testing.T, a, b *process) {
		if r := a.Renew(t.Context(), []commands.Tenure{a.pulse(4 * time.Second)})[0]; r.Err != nil {
			t.Fatal(r.Err)
		}
		if now, err := b.RevokePulse(t.Context(), "a", unseenFor(4*time.Second)); err != nil || now.Status != aggregates.LeaseHeld {
			t.Errorf("after 4s: got %+v, %v", now, err)
		}
		if now, err := b.RevokePulse(t.Context(), "a", unseenFor(5*time.Second)); err != nil || now.Status != aggregates.LeaseFree {
			t.Errorf("after 5s: got %+v, %v", now, err)
		}
	})
}

// The taker reads only the newest event, so a renewal must name the pulse too.
func TestAClaimAsksForThePulseOfTheTenureInForce(t *testing.T) {
	withPulses(t, func(t *testing.T, a, b *process) {
		dev := events.SeatLease("dev")
		quick := a.ask()
		quick.Pulse = 3
		held, err := a.Claim(t.Context(), dev, quick, a.clock.UnseenFor)
		if err != nil {
			t.Fatal(err)
		}
		if r := a.Renew(t.Context(), []commands.Tenure{held})[0]; r.Err != nil {
			t.Fatal(r.Err)
		}

		take := func(node string, pulse uint64) (commands.Tenure, error) {
			ask := b.ask()
			ask.Pulse = 8
			ask.Revoked = func(n string, p uint64) uint64 {
				if n == node && p == pulse {
					return 99
				}
				return 0
			}
			return b.Claim(t.Context(), dev, ask, b.clock.UnseenFor)
		}
		if _, err := take("b", 8); kind(err) != "held" {
			t.Errorf("by the taker's own pulse: got %v, want held", err)
		}
		if got, err := take("a", 3); err != nil || got.Pulse != 8 || got.FormerEnded {
			t.Errorf("got %+v, %v, want pulse 8 and a former holder that may live", got, err)
		}
	})
}
