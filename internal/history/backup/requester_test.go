package backup_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
)

const withRules = twoSeats + `  - handle: clerk
    runner: {exec: [agent]}
    rules:
      - {tool: send, when: "!has(requester.user)", then: deny}
      - {tool: send, total: {of: args.data.eur, per: user, month: 100}, then: require_approval}
`

var kim = events.Requester{Sender: "token:app/chat:42", Channel: "api", User: "42", Issuer: "token:app"}

// payment has a long memo, so that a job stores it in parts.
func payment(eur int) string {
	return fmt.Sprintf(`{"data":{"eur":%d,"memo":%q},"to":"ping"}`, eur, strings.Repeat("x", 2000))
}

// orderPayment sends mail of kim, signed as a node does, on which clerk pays.
func (f *fleet) orderPayment(id string, eur int) {
	key := &fleetstate.Key{Cell: fleetstate.Cell[[]byte]{Broker: f.Conn, Name: "requester-key"}}
	f.Op.ProveRequesters(key.Get)
	_, _, err := f.Op.Company(f.t.Context()) // for the level
	f.check(err)
	must(f.Op.Send(f.t.Context(), events.Mail{
		Handle: "clerk", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(),
		Data: []byte(`{"call":"send","with":` + payment(eur) + `}`), Baggage: events.Baggage{Requester: kim},
	}))
}

// jobOf returns the job on which clerk's work on a mail waits.
func (f *fleet) jobOf(mail string) job.Record {
	f.t.Helper()
	c := f.await("clerk", mail)
	j, err := jobstore.Reader{Store: f.Conn}.Get(f.t.Context(), "clerk", strings.TrimSuffix(c.Next, ".finished"))
	if err != nil {
		f.t.Fatalf("%s has no job: %v; it completed with %+v", mail, err, c)
	}
	return j
}

func TestRequestersChangesAndTotalsSurviveARestore(t *testing.T) {
	bubble(t, func(f *fleet) {
		leveltest.Raise(f.t, f.Conn)
		_, revision, err := roster.Pack("company.yaml", []byte(withRules))
		f.check(err)
		must(f.Op.Apply(f.t.Context(), revision))
		f.start("a", "")
		f.orderPayment("counted", 60)
		f.orderPayment("changed", 120)
		changed := f.jobOf("changed").ID()
		f.operate(operation.PauseSeat{Handle: "clerk"})
		f.Advance(time.Second)
		f.operate(operation.DecideJob{ID: changed, Verb: string(job.Change), Text: payment(0), Admin: true})
		f.orderPayment("waiting", 41)

		g := f.restore(f.backup(), nil)
		j := must(jobstore.Reader{Store: g.Conn}.Get(g.t.Context(), "clerk", changed))
		args, requested := must(jobstore.Reader{Store: g.Conn}.Load(g.t.Context(), j, j.Args)), must(jobstore.Reader{Store: g.Conn}.Load(g.t.Context(), j, j.Requested))
		if j.Baggage.Requester != kim || string(args) != payment(0) || string(requested) != payment(120) {
			f.t.Errorf("the job is for %+v, with %.30s instead of %.30s", j.Baggage.Requester, args, requested)
		}
		g.start("b", "")
		g.operate(operation.ResumeSeat{Handle: "clerk"})
		// Without its user the call would be denied, and without the 60 it would be made.
		if j := g.jobOf("waiting"); j.Baggage.Requester != kim || !strings.HasPrefix(j.Rule, "rules[1]") {
			f.t.Errorf("the waiting mail ran for %+v, and %q asked", j.Baggage.Requester, j.Rule)
		}
		g.backup()
	})
}
