package duty_test

import (
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
)

// TestRetirementDuringAnElection: if the broker is silent for 9 s behind the mark, the mark is taken back. The
// operator hears that some of the mail may be gone, and can retire the mailbox at once.
func TestRetirementDuringAnElection(t *testing.T) {
	for point, nth := range map[string]int{"before empty": 1, "before purge": 2} {
		t.Run(point, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorldOfDev(t)
				w.send("dev", events.Reflect)
				w.apply()
				n := w.node("a", usual)
				n.cross = func(at string) {
					if at != point {
						return
					}
					if nth--; nth == 0 {
						n.faults.CutOff(true)
						time.AfterFunc(9*time.Second, func() { n.faults.CutOff(false) })
					}
				}
				if _, err := n.mailboxes.Retire(t.Context(), "dev", true); !errors.Is(err, events.ErrUnknown) {
					t.Errorf("the first time: %v", err)
				}
				if s, box := w.saga("dev"); s.Step != events.RetireAbsent || box.State != aggregates.MailboxRegistered {
					t.Errorf("then %s, record %v", s.Step, box.State)
				}
				if s, err := n.mailboxes.Retire(t.Context(), "dev", true); err != nil || s.Step != events.RetireCompleted || w.kept("dev") > 0 {
					t.Errorf("the second time: %s, %v, %d mails", s.Step, err, w.kept("dev"))
				}
			})
		})
	}
}

// TestRetireDuringASweep: an operator's retirement does not wait for a sweep that the broker holds up.
func TestRetireDuringASweep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorldOfDev(t)
		w.apply()
		n := w.node("a", usual)
		at, goOn := make(chan struct{}), make(chan struct{})
		hold := sync.OnceFunc(func() { close(at); <-goOn })
		n.cross = func(string) { hold() }
		var sweep sync.WaitGroup
		sweep.Go(func() { _ = n.mailboxes.Tick(t.Context()) })
		<-at
		began := time.Now()
		if _, err := n.mailboxes.Retire(t.Context(), "dev", true); !errors.Is(err, duty.ErrSweeping) || time.Since(began) > 5*time.Second {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
		close(goOn)
		sweep.Wait()
		if _, err := n.mailboxes.Retire(t.Context(), "dev", true); err != nil {
			t.Errorf("after the sweep: %v", err)
		}
	})
}
