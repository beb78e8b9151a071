package node_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/job/cancellation"
)

// A cancelVerdict is what a holder finds when it asks whether a chain is cancelled.
type cancelVerdict struct {
	why string
	err error
}

var cancelledByOps = &cancelVerdict{why: "cancelled by ops: not wanted"}

// untold makes the node find the returned verdict about every chain. Nothing tells the node of a change, as in the moment
// before it reacts to a cancellation.
func (d *cancelTeam) untold() *atomic.Pointer[cancelVerdict] {
	var v atomic.Pointer[cancelVerdict]
	v.Store(&cancelVerdict{})
	synctest.Wait()
	d.node.Worker().Cancelled = func(string) (string, error) { return v.Load().why, v.Load().err }

	return &v
}

func TestCancelledWorkBeginsNoCall(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		v := d.untold()
		d.order("lead", "running", "a", "hang; pay")
		d.order("lead", "mail", "a", "pay")
		v.Store(cancelledByOps)
		close(d.release)

		d.expectCancelled("lead", "running")
		d.expectEnd("lead", "mail", `"outcome":"stopped".*"attempts":0`)
		d.expectCallbacks("running failed", "mail failed")
		d.expectNotes()
	})
}

func TestCancelledWorkMakesNoApprovedCall(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		v := d.untold()
		d.order("payer", "approved", "a", "pay")
		d.pause("payer")
		approved := d.waitingJob()
		d.decide(`approveJob(id: %q)`)
		d.order("lead", "asks", "b", "ask ada Well?")
		v.Store(cancelledByOps)

		d.graphql(`mutation {answerJob(id: "`+d.waitingJob()+`", text: "yes") {... on Refused {message}}}`, "was cancelled by ops")
		d.graphql(`mutation {resumeSeat(handle: "payer", reason: "r") {__typename}}`, "Accepted")
		d.expectCancelled("payer", "approved")
		d.graphql(`{job(id: "`+approved+`") {outcome end}}`, `(?i)null,"end":"cancelled"`)
		d.Advance(5 * time.Second)
		d.expectNotes()
	})
}

func TestCancelledWorkLaunchesNothing(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		v := d.untold()
		d.order("lead", "m", "a", "hang; run_sandbox")
		d.pause("lead") // so that the launch waits
		close(d.release)
		d.Advance(time.Second)
		d.graphql(`{jobs(states: [READY]) {edges {node {id}}}}`, `"job-`)
		v.Store(cancelledByOps)

		d.graphql(`mutation {resumeSeat(handle: "lead", reason: "r") {__typename}}`, "Accepted")
		d.expectCancelled("lead", "m")
		if launches := d.boxes.Launches(); len(launches) > 0 {
			d.t.Errorf("launched %+v", launches)
		}
	})
}

func TestWorkWaitsWhileItMayBeCancelled(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		v := d.untold()
		d.order("lead", "running", "a", "hang; pay")
		v.Store(&cancelVerdict{err: errors.New("no view, and no leader")})
		close(d.release)
		d.order("clerk", "mail", "b", "pay")
		d.Advance(5 * time.Second)
		d.expectNotes()
		d.graphql(`{waitingMail(handle: "clerk") {edges {node {attempts}}}}`, `"attempts":0`)

		v.Store(&cancelVerdict{})
		d.Advance(time.Minute)
		d.expectNotes("a: lead paid", "b: clerk paid")
	})
}

func TestWithoutAViewTheLeaderKnowsOfCancellations(t *testing.T) {
	inBubble(t, "closed", func(t *testing.T) {
		f := newFleet(t)
		a := boot(t, f, "a", []byte(frontDeskColleagues), nil)
		a.stop()
		if _, err := f.Op.CancelChain(t.Context(), "doomed", "not wanted", "ops"); err != nil {
			t.Fatal(err)
		}

		conn := f.Conn.Peer()
		defer conn.Close()
		c := cancellation.New(t.Context(), cancellation.Deps{Views: a.Views, Shell: commands.New(broker.NewLog(conn), f.Subjects, f.Boot("b"))})
		for chain, want := range map[string]string{"doomed": cancelledByOps.why, "spared": ""} {
			if why, err := c.Why(chain); err != nil || why != want {
				t.Errorf("%s: got %q, %v, want %q", chain, why, err, want)
			}
		}

		conn.Faults.CutOff(true)
		if why, err := c.Why("spared"); err == nil {
			t.Errorf("without a view and a leader: got %q, want an error", why)
		}
	})
}
