package turn_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/internal/turn"
)

// episodes is a memory that notes the scope, the mail and the reply of each turn.
type episodes struct {
	recorder
	all  []string
	then func() // runs after each
}

func (m *episodes) Record(_ context.Context, _ commands.Tenure, t turn.Turn, c events.TurnCompleted) error {
	m.all = append(m.all, t.Baggage.Scope+" "+string(t.Events[0].Data)+" "+string(c.Reply))
	m.then()
	return nil
}

func (*episodes) Open(t *turn.Turn) { t.Recollection = wholeSeat{} }

type wholeSeat struct{ runner.Recollection }

func (wholeSeat) Scope() string { return "" }

// erasedMail is an erasure that has named one mail.
type erasedMail string

func (erasedMail) HasChain(string) bool        { return false }
func (erasedMail) Erasing(_, _ string) bool    { return false }
func (erasedMail) ErasingChain(string) bool    { return false }
func (erasedMail) HasPosition(uint64) bool     { return false }
func (e erasedMail) HasMail(_, id string) bool { return id == string(e) }

func personTurn(id, typ, answeredBy string) turn.PersonTurn {
	m := events.Mail{Handle: "dev", ID: id, Type: typ, Conversation: "c", Data: []byte(`{"text":"Hi"}`)}
	return turn.PersonTurn{Mail: m, At: time.Unix(1e9, 0), Person: "ada", AnsweredBy: answeredBy}
}

func TestWhatAPersonDidIsTranscribedOnce(t *testing.T) {
	for name, c := range map[string]struct {
		p              turn.PersonTurn
		outcome        events.TurnOutcome
		reply, episode string
	}{
		"answered mail":    {personTurn("m", events.TaskAssigned, "r"), events.OutcomeDone, "", `hers {"text":"Hi"} "(I did not answer this: ada,`},
		"unanswered mail":  {personTurn("m", events.TaskAssigned, ""), events.OutcomeStopped, "", `hers {"text":"Hi"} "(I did not answer this: ada,`},
		"the reply":        {personTurn("r", events.PersonReplied, ""), events.OutcomeDone, `{"text":"Hi"}`, `hers "ada, a person of the company, wrote to the customer: Hi" "(ada,`},
		"an erased sender": {personTurn("erased", events.TaskAssigned, ""), events.OutcomeStopped, "", ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			memory := &episodes{then: func() {}}
			d := sit(t, fleetOf(t), &agent{}, func(w *turn.Worker) {
				w.Memory, w.Erasures, w.Scope = memory, erasedMail("erased"), func(events.Mail) string { return "hers" }
			})
			for range 2 {
				if err := d.worker.Transcribe(t.Context(), d.tenure, c.p); err != nil {
					t.Fatal(err)
				}
			}
			got, _ := completed(t, d.f, c.p.Mail.ID)
			named, remembered := got.Detail != nil && got.Detail.Person == "ada", strings.Join(memory.all, "\n")
			if got.Outcome != c.outcome || string(got.Reply) != c.reply || got.Next != c.p.AnsweredBy || named != (c.episode != "") {
				t.Errorf("%s: completed as %+v", name, got)
			}
			if len(memory.all) != min(len(c.episode), 1) || !strings.HasPrefix(remembered, c.episode) {
				t.Errorf("%s: remembered %q, want %q", name, memory.all, c.episode)
			}
		})
	}
}

// anyLedger completes mail although the caller's context has ended, as a write may that is on its way.
type anyLedger struct{ turn.Ledger }

func (l anyLedger) Complete(ctx context.Context, t commands.Tenure, c events.TurnCompleted) error {
	return l.Ledger.Complete(context.WithoutCancel(ctx), t, c)
}

// The next holder would not remember mail that has a completion.
func TestATranscriptionThatTheTenureCutsShortCompletesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		d := sit(t, fleetOf(t), &agent{}, func(w *turn.Worker) { w.Memory, w.Ledger = &episodes{then: cancel}, anyLedger{w.Ledger} })
		err := d.worker.Transcribe(ctx, d.tenure, personTurn("m", events.TaskAssigned, "r"))
		if _, done := completed(t, d.f, "m"); done || err == nil {
			t.Errorf("it is completed: %t; %v", done, err)
		}
	})
}

func TestATranscribedMailHasARecordAndAnExchange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		leveltest.Raise(t, f.Conn)
		d := sit(t, f, &agent{}, func(w *turn.Worker) {
			w.Memory = &episodes{then: func() {}}
			w.Records = &turn.Records{PersonExchange: model.PersonExchange, Writer: steps.NewWriter(f.Op, w.Log), Revision: func() (uint64, bool) { return 1, true }}
			go w.Records.Writer.Run(t.Context())
		})
		p := personTurn("m", events.TaskAssigned, "")
		p.Mail.Sender, p.Mail.SenderName = "kim", "Kim"
		if err := d.worker.Transcribe(t.Context(), d.tenure, p); err != nil {
			t.Fatal(err)
		}
		var exchange string
		var last events.TurnStep
		for _, r := range f.History(events.StreamTurns) {
			switch e := r.Event.(type) {
			case events.ExchangeKept:
				exchange = string(e.Messages)
			case events.TurnRecorded:
				last = e.Steps[len(e.Steps)-1]
			}
		}
		if c, _ := completed(t, f, "m"); last.Outcome != string(turn.EndStopped) || !strings.Contains(exchange, "I did not answer this") || c.Detail.Name != "Kim" {
			t.Errorf("the record ends with %+v; the exchange is %s, and the completion has %+v", last, exchange, c.Detail)
		}
	})
}
