package jobhost_test

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

var retireDev = operation.RetireMailbox{Handle: "dev", Now: true}

func (r *rig) removeDev() {
	r.revise("handle: dev", "handle: ops")
	r.until("dev is released", func() bool { return !slices.Contains(r.node().Held(), "dev") })
}

// A retirement leaves a record of each job that it ended, and nothing of what the job was about (R7).
func TestRetirementKeepsTheEndOfAJob(t *testing.T) {
	onOneNode(t, func(r *rig) {
		ids := []string{r.suspend("q1", callAsk), r.suspend("q2", callPay), r.suspend("q3", callSandbox)}
		r.removeDev()
		r.must(r.operate(retireDev))
		versions, err := r.Conn.Stream(events.StreamMemories).Subjects(r.t.Context(), r.Subjects.Job("dev", "*"))
		r.must(nil, err)
		for _, id := range ids {
			j := r.job(id)
			if n := versions[r.Subjects.Job("dev", j.Key)]; j.End != events.JobSeatRemoved || n != 1 {
				r.t.Errorf("the %s ended as %q, and has %d versions", j.Kind, j.End, n)
			}
			for _, text := range []string{"bytes", "parts", `"work"`, `"bank"`} {
				if data := string(asJSON(j)); strings.Contains(data, text) {
					r.t.Errorf("%s is left in %s", text, data)
				}
			}
		}
		r.apply(rigCompany)
		r.holds(r.node())
		r.ask("back")
		r.wantRan("q1", "q2", "q3", "back")
	})
}

func TestRetirementRefusesAnUnreadableJob(t *testing.T) {
	onOneNode(t, func(r *rig) {
		j := r.job(r.suspend("q", callSandbox))
		r.ask("held")
		r.removeDev()
		memories := r.Conn.Stream(events.StreamMemories)
		msg, err := memories.Last(r.t.Context(), r.Subjects.Job("dev", j.Key))
		r.must(nil, err)
		stored, err := events.Decode(r.Subjects, msg)
		r.must(nil, err)
		newer, err := events.Encode(r.Subjects, stored.Meta, j)
		r.must(nil, err)
		newer.Header.Set(events.HeaderVersion, "99")
		r.must(memories.Append(r.t.Context(), newer))

		_, err = r.operate(retireDev)
		if !errcode.Is(err, errcode.JobsRemain) || !strings.Contains(err.Error(), "`tenure memory forget dev "+j.ID()+"`") {
			r.t.Fatalf("got %v, want JOBS_REMAIN with the remedy", err)
		}
		s, _, err := r.Op.RetirementNow(r.t.Context(), "dev")
		if err != nil || s.Marked() || r.count(events.StreamMail, r.Subjects.Mail("dev", events.Inbox)) == 0 {
			r.t.Fatalf("step %s (%v); want it unmarked, and the mail kept", s.Step, err)
		}
		r.must(r.operate(operation.ForgetMemory{Handle: "dev", Row: events.RowID(j.ID())}))
		if r.must(r.operate(retireDev)); len(r.boxes.Live()) > 0 {
			r.t.Error("the sandbox still runs")
		}
	})
}

// unstoppable is a provider whose stops hang.
type unstoppable struct{ sandbox.Provider }

func (unstoppable) Stop(ctx context.Context, _ sandbox.Ref) error { <-ctx.Done(); return ctx.Err() }

// A node dies with the mailbox marked, and the seat is added back (R8).
func TestReturningSeatTakesARetirementOver(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.suspend("q", callSandbox)
		r.ask("deleted")
		r.removeDev()
		r.node().Provider = unstoppable{&r.boxes}
		var retiring sync.WaitGroup
		defer retiring.Wait()
		retiring.Go(func() { r.operate(retireDev) })
		synctest.Wait()
		r.node().kill()

		r.apply(rigCompany)
		r.ask("new")
		n := r.boot(nil)
		if r.Advance(50 * time.Second); slices.Contains(n.Held(), "dev") {
			r.t.Fatal("the node did not wait for the mark")
		}
		r.holds(n)
		r.wantRan("q", "new")
		s, _, err := r.Op.RetirementNow(r.t.Context(), "dev")
		if logged := n.Log.Count("seat_mailbox_retirement_taken_over", "seat=dev"); err != nil || s.Step != events.RetireTakenOver || logged != 1 {
			r.t.Errorf("step %s (%v), logged %d times", s.Step, err, logged)
		}
	})
}
