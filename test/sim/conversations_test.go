package sim_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/test/sim"
)

// conversations is what the world keeps for seats that serve several at once.
type conversations struct {
	// For the driver's goroutine alone; by seat.
	concurrency, caps map[string]int

	mail        sync.Map // of storedMail, by position in MAIL
	interrupted sync.Map // has the conversations that a person has asked to stop, as "seat conversation"
}

// burstConversations are those of a burst's mail.
var burstConversations = []string{"", "", "c1", "c1", "c2", "c3", "c4", "c5", "c6"}

func (w *world) has(do sim.Verb, seat string) bool {
	return slices.ContainsFunc(w.script.Steps, func(s sim.Step) bool { return s.Do == do && s.Seat == seat })
}

// wide reports whether the script ever gives the seat a concurrency.
func (w *world) wide(seat string) bool { return w.has(sim.Concurrency, seat) }

// conversationKeys gives a seat its concurrency and cap. Some of these seats retry a turn that fails after an outside call.
func (w *world) conversationKeys(seat string) (keys string) {
	if !w.upgraded() {
		return ""
	}
	if n, has := w.conversations.concurrency[seat]; has {
		keys += fmt.Sprint(", concurrency: ", n)
	}
	if n, has := w.conversations.caps[seat]; has { // the broker's clock may jump into another day or month
		keys += fmt.Sprintf(", budget: {turns: {week: %d}}", n)
	}
	if i := slices.Index(w.script.Seats, seat); w.wide(seat) && i%4 < 2 || w.hasCustomers(seat) && i%4 != 3 {
		keys += ", when_broken: again"
	}
	return keys
}

// converse does the steps that are about conversations.
func (w *world) converse(s sim.Step) {
	switch s.Do {
	case sim.Concurrency:
		w.conversations.concurrency[s.Seat] = s.Times
		w.apply()
	case sim.Cap:
		w.conversations.caps[s.Seat] = s.Times
		w.judge.Cap(s.Seat, s.Times)
		w.apply()
		w.after(s.For, func() { w.liftCap(s.Seat); w.apply() })
	case sim.Burst:
		for range s.Times {
			draw := drawFor(w.script.Seed, "burst", w.letters)
			w.letters++
			w.post(s.Seat, fmt.Sprint("m", w.letters-draw.IntN(16)/15), events.TaskAssigned, burstConversations[draw.IntN(len(burstConversations))])
		}
	case sim.Interrupt:
		w.interrupt(s.Seat)
	default:
		if turns := w.judge.Running(s.Seat); len(turns) != s.Times {
			w.fault("%s runs %d turns, want %d: %v", s.Seat, len(turns), s.Times, turns)
		}
	}
}

func (w *world) liftCap(seat string) {
	delete(w.conversations.caps, seat)
	w.judge.Cap(seat, -1)
}

// interrupt has an operator stop one of the conversations in which a turn runs.
func (w *world) interrupt(seat string) {
	turns := w.judge.Running(seat)
	i := slices.IndexFunc(turns, func(d sim.Deed) bool { return d.Conversation != "" })
	if i < 0 {
		return
	}
	d := turns[i]
	w.conversations.interrupted.Store(seat+" "+d.Conversation, true)
	w.ask(sim.Interrupt, operation.StopConversation{Handle: seat, Conversation: d.Conversation}, func(graph.Done) {
		if w.judge.Superseded(d) {
			return // the stop goes to the holder, and a former one does not learn of it
		}
		if slices.ContainsFunc(w.judge.Running(seat), func(now sim.Deed) bool { return now.At.Equal(d.At) && now.Conversation == d.Conversation }) {
			w.judge.ToldToStop(d.Owner, seat, time.Now(), d.Mails...)
		}
	})
}

// watchStop tells the judge when the turn is interrupted, and checks that a person's stop was meant for it.
func (a agent) watchStop(ctx context.Context, d sim.Deed, mail ...runner.TriggerEvent) (done func() bool) {
	w := a.p.w
	return context.AfterFunc(ctx, func() {
		w.judge.Interrupted(d)
		_, asked := w.conversations.interrupted.Load(d.Seat + " " + d.Conversation)
		if !errors.Is(context.Cause(ctx), runner.ErrStoppedByPerson) {
			return
		}

		w.flush()
		cancelled := slices.ContainsFunc(mail, func(e runner.TriggerEvent) bool { return w.judge.Cancelled(e.Baggage.Chain) })
		if !asked && !cancelled && !w.has(sim.Pause, d.Seat) && !w.service.mayStop(d.Seat, mail) {
			w.fault("%v, and was stopped, although nobody had asked for that", d)
		}
	})
}

// revised tells the judge of the seats' concurrency in a revision.
func (w *world) revised(e events.CompanyApplied) {
	c, err := roster.Read(e)
	if err != nil {
		w.fault("revision %d: %v", e.Revision, err)
	}
	concurrency := map[string]int{}
	for _, role := range c.Roles {
		concurrency[role.Handle] = role.MaxTurns()
	}
	w.judge.Revised(e.Revision, concurrency)
}

// orderTool reaches outside, where the judge is its witness. The call takes time, so that nodes die during it.
func (p *process) orderTool() tool.Tool {
	type order struct {
		Mail string `json:"mail"`
	}
	return tool.New("order", "Orders something.", true, func(ctx context.Context, c tool.Call, o order) (any, error) {
		if p.dead.Load() {
			return nil, errNobody
		}
		p.checkAttested(c.Seat, "order", o.Mail)
		p.w.called(c.Seat, o.Mail)
		_ = pass(ctx, 150*time.Millisecond)
		p.gate.wait()
		return "ordered", nil
	})
}

// order makes the outside calls of a turn on a seat that is wide, or has a failover or customers: the same in each attempt, for every second mail.
func (a agent) order(ctx context.Context, req runner.Request, calls runner.Calls) error {
	name := "order"
	if a.p.w.has(sim.Failover, req.Seat) {
		name = serverToolName
	} else if !a.p.w.wide(req.Seat) && !a.p.w.hasCustomers(req.Seat) {
		return nil
	}
	for _, e := range req.Events {
		if drawFor(a.p.w.script.Seed, "order", e.ID).IntN(2) == 0 {
			continue
		}
		a.p.gate.wait()
		if err := a.call(ctx, calls, "o", name, fmt.Sprintf(`{"mail":%q}`, e.ID)); errors.Is(err, runner.ErrFenced) {
			return err
		}
	}
	return nil
}

// linger keeps a wide seat's turn running after it has asked, so that the answer could overtake it.
func (a agent) linger(ctx context.Context, req runner.Request) {
	if a.p.w.wide(req.Seat) {
		_ = pass(ctx, time.Duration(drawFor(a.p.w.script.Seed, "linger", req.Events[0].ID).IntN(4000))*time.Millisecond)
		a.p.gate.wait()
	}
}

// questionAnswered returns the text of the question that the mail answers, or "".
func questionAnswered(e runner.TriggerEvent) string {
	var data struct{ Question string }
	if e.Type != events.A2AMessage || json.Unmarshal(e.Data, &data) != nil {
		return ""
	}
	return data.Question
}
