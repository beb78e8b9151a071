package sim_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/slack"
	"github.com/seat-tenure/tenure/test/sim"
)

// A desk is a seat's conversation with a customer. Each has a Slack channel of its own, so a post's address names it.
type desk struct{ seat, conversation string }

func (d desk) channel() string { return "C" + strings.ToUpper(d.seat) + d.conversation }
func (d desk) address() string { return slack.Address{Channel: d.channel()}.String() }

func (d desk) customer() job.Customer {
	return job.Customer{Sender: "slack:U" + d.conversation, Baggage: events.Baggage{ReplyTo: d.address()}}
}

// people is what the world keeps of customers, and of the person who steps into their conversations.
type people struct {
	desks     []desk // that the script names
	replies   int    // how many she has written; the driver's
	connected bool   // the company gives the seats their Slack apps, which takes an upgraded fleet; the driver's

	answers   atomic.Int32 // how many agents have written
	workspace *workspace
}

// openDesks finds the script's conversations with customers, and has Slack misbehave in them.
func (w *world) openDesks() {
	for _, s := range w.script.Steps {
		if d := (desk{s.Seat, s.In}); s.In != "" && !slices.Contains(w.people.desks, d) {
			w.people.desks = append(w.people.desks, d)
			w.triggers.misbehave(w.script.Seed, d.channel(), 12)
		}
	}
}

func (w *world) hasCustomers(seat string) bool { return w.has(sim.Write, seat) }

func (w *world) takingKeys(seat string) string {
	if !w.hasCustomers(seat) || !w.upgraded() {
		return ""
	}
	return ", escalate_to: " + person + ", escalate_within: 8s"
}

// stepIn does the steps of customers and of the person.
func (w *world) stepIn(s sim.Step) {
	if !w.people.connected && w.upgraded() {
		w.apply()
	}

	d := desk{s.Seat, s.In}
	switch {
	case !w.people.connected: // the seat has no Slack app yet
	case s.Do == sim.Write:
		for range s.Times {
			w.write(d, s.How == "guest")
		}
	case s.Do == sim.Outage:
		w.people.workspace.fail(d.channel(), s)
	case s.Do == sim.Erase:
		w.erase(d, s.How)
	case s.Do == sim.Reply:
		w.reply(d, s.How == "keep-agent")
	case s.How == "escalate":
		w.intervene(sim.Take, d, job.Intervention{Verb: job.AskForPerson})
	default:
		asked := time.Now()
		w.intervene(sim.Take, d, job.Intervention{Verb: job.Take}, func(done graph.Done) { w.service.briefed(briefOfPerson(d, asked, done)) })
	}
	if s.For > 0 && s.Do != sim.Outage {
		w.after(s.For, func() { w.giveBack(d) })
	}
}

// write sends a customer's mail, now and then twice.
func (w *world) write(d desk, guest bool) {
	w.letters++
	c := d.customer()
	m := events.Mail{
		Handle: d.seat, Mailbox: events.Inbox, ID: fmt.Sprint("w", w.letters), Type: events.TaskAssigned, Time: time.Now(),
		Conversation: d.conversation, Sender: c.Sender, Baggage: c.Baggage,
	}
	m.Data = fmt.Appendf(nil, `{"text":"Help! %s"}`, markerOf(d.seat, m.ID))
	if guest {
		m.Sender = d.guest()
	}

	w.store(m)
	if drawFor(w.script.Seed, "twice", m.ID).IntN(12) == 0 {
		w.store(m)
	}
}

// reply has the person write to a customer. Now and then she sends the same reply again, by way of another node.
func (w *world) reply(d desk, keepAgent bool) {
	w.people.replies++
	text := w.service.compose(d, "reply", w.people.replies, time.Now())
	send := func() {
		w.intervene(sim.Reply, d, job.Intervention{Verb: job.Write, ID: text, Text: text, KeepAgent: keepAgent}, func(graph.Done) { w.service.accepted(text) })
	}
	send()
	if draw := drawFor(w.script.Seed, text); draw.IntN(4) == 0 {
		w.after(time.Duration(draw.IntN(3000))*time.Millisecond, send)
	}
}

func (w *world) giveBack(d desk) { w.intervene("return", d, job.Intervention{Verb: job.GiveBack}) }

func (w *world) intervene(verb sim.Verb, d desk, in job.Intervention, onSuccess ...func(graph.Done)) {
	in.Conversation, in.Customer = d.conversation, new(d.customer())
	in.Customer.Baggage.Chain = events.Digest(d.channel()) // the API has that of some mail of hers
	w.conversations.interrupted.Store(d.seat+" "+d.conversation, true)
	w.ask(verb, operation.Intervene{Handle: d.seat, Intervention: in}, onSuccess...)
}

// attend has the person answer some escalations, and give those back later. Once the script is over she gives all back.
func (w *world) attend(j events.JobRecorded) {
	d, draw := desk{j.Handle, j.Conversation}, drawFor(w.script.Seed, "attend", j.Conversation, time.Now().UnixNano())
	switch {
	case j.State != events.JobWaiting:
	case time.Since(w.began) >= w.script.For:
		w.giveBack(d)
	case !j.Taking.Escalated || draw.IntN(12) != 0:
	case j.Taking.Answer.ID == "":
		w.reply(d, false)
	default:
		w.giveBack(d)
	}
}

// briefed tells the judge what a turn in a customer's conversation knows of earlier calls.
func (a agent) briefed(req runner.Request) {
	w := a.p.w
	superseded := w.judge.Superseded(sim.Deed{Seat: req.Seat, Epoch: req.Epoch}) // it cannot know what its successor did
	if b := briefOfTurn(req); slices.Contains(w.people.desks, b.desk) && !superseded {
		w.service.briefed(b)
	}
}

// answer returns the text of a turn's reply. One to a customer is unlike all others, and quotes her.
func (a agent) answer(req runner.Request) string {
	w := a.p.w
	d := desk{req.Seat, req.Events[0].Conversation}
	if !slices.Contains(w.people.desks, d) || req.Baggage.ReplyTo != d.address() {
		return "done"
	}

	words := []string{w.service.compose(d, "answer", int(w.people.answers.Add(1)), time.Now())}
	for _, e := range req.Events {
		words = append(words, string(marker.Find(e.Data)))
	}

	return strings.Join(words, " ")
}

// orderItems makes several outside calls for a customer's mail, the same in each attempt, so that a taking falls among them.
func (a agent) orderItems(ctx context.Context, req runner.Request, calls runner.Calls) error {
	for _, e := range req.Events {
		if e.Type != events.TaskAssigned || !slices.Contains(a.p.w.people.desks, desk{req.Seat, e.Conversation}) {
			continue
		}
		for item := range drawFor(a.p.w.script.Seed, "items", e.ID).IntN(6) {
			a.p.gate.wait()
			if err := a.call(ctx, calls, "i", "order", fmt.Sprintf(`{"mail":"%s#%d"}`, e.ID, item)); errors.Is(err, runner.ErrFenced) {
				return err
			}
		}
	}
	return nil
}

// maybeEscalate hands some of the customers' conversations to the person, until the faults are over.
func (a agent) maybeEscalate(ctx context.Context, req runner.Request, calls runner.Calls) error {
	w, e := a.p.w, req.Events[0]
	if !slices.Contains(w.people.desks, desk{req.Seat, e.Conversation}) || time.Since(w.began) >= w.script.For ||
		drawFor(w.script.Seed, "escalate", e.ID, req.Attempt).IntN(8) != 0 {
		return nil
	}
	a.p.gate.wait()
	if err := a.call(ctx, calls, "e", "escalate", `{"reason":"She asks for a person."}`); errors.Is(err, runner.ErrFenced) {
		return err
	}
	return nil
}

// attempted tells the judge of a post that the process may now make for an agent.
func (p *process) attempted(e events.ReplyAttempted, seq uint64) {
	i := slices.IndexFunc(p.w.people.desks, func(d desk) bool { return d.address() == e.To })
	if i >= 0 && e.Kind != channel.KindPerson && e.Kind != channel.KindEscalated {
		p.w.judge.Posts(sim.Posting{Seat: e.Handle, Conversation: p.w.people.desks[i].conversation, ID: e.EventID, Owner: p.Self, Seq: seq})
	}
}

// checkReplies reports the posts that a customer got twice.
func (w *world) checkReplies() {
	for _, d := range w.people.desks {
		w.postsIn(d.channel())
	}
}

// slackPost identifies a post in Slack.
type slackPost struct{ ID, Kind string }

// postsIn returns the texts of the seats' posts in a channel, and reports those that it has twice.
func (w *world) postsIn(name string) map[slackPost]string {
	posted := map[slackPost]string{}
	for _, m := range w.triggers.slack.Posts(w.ctx, "BOT", name, "") {
		post := postOf(m.Metadata)
		if _, twice := posted[post]; twice {
			w.fault("%s was posted twice", m.Metadata)
		}
		posted[post] = m.Text
	}
	return posted
}
