package sim_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/slack"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/sim"
	"github.com/seat-tenure/tenure/turn"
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
	desks   []desk // that the script names
	replies int    // how many she has written; the driver's

	mu       sync.Mutex
	accepted map[string]desk // her replies that a node accepted, by text; guarded by mu
}

// openDesks finds the script's conversations with customers, and has Slack misbehave in them.
func (w *world) openDesks() {
	w.people.accepted = map[string]desk{}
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
	d := desk{s.Seat, s.In}
	switch {
	case !w.upgraded(): // the seat has no Slack app yet
	case s.Do == sim.Write:
		for range s.Times {
			w.write(d)
		}
	case s.Do == sim.Reply:
		w.reply(d, s.How == "keep-agent")
	case s.How == "escalate":
		w.intervene(sim.Take, d, job.Intervention{Verb: job.AskForPerson})
	default:
		w.intervene(sim.Take, d, job.Intervention{Verb: job.Take})
	}
	if s.For > 0 {
		w.after(s.For, func() { w.giveBack(d) })
	}
}

// write sends a customer's mail, now and then twice.
func (w *world) write(d desk) {
	w.letters++
	c := d.customer()
	m := events.Mail{
		Handle: d.seat, Mailbox: events.Inbox, ID: fmt.Sprint("w", w.letters), Type: events.TaskAssigned, Time: time.Now(), Data: []byte(`{"text":"Help!"}`),
		Conversation: d.conversation, Sender: c.Sender, Baggage: c.Baggage,
	}
	w.store(m)
	if drawFor(w.script.Seed, "twice", m.ID).IntN(12) == 0 {
		w.store(m)
	}
}

// reply has the person write to a customer. Now and then she sends the same reply again, by way of another node.
func (w *world) reply(d desk, keepAgent bool) {
	w.people.replies++
	text := fmt.Sprintf("This is reply %d.", w.people.replies)
	send := func() {
		w.intervene(sim.Reply, d, job.Intervention{Verb: job.Write, ID: text, Text: text, KeepAgent: keepAgent}, func() {
			w.people.mu.Lock()
			defer w.people.mu.Unlock()
			w.people.accepted[text] = d
		})
	}
	send()
	if draw := drawFor(w.script.Seed, text); draw.IntN(4) == 0 {
		w.after(time.Duration(draw.IntN(3000))*time.Millisecond, send)
	}
}

func (w *world) giveBack(d desk) { w.intervene("return", d, job.Intervention{Verb: job.GiveBack}) }

func (w *world) intervene(verb sim.Verb, d desk, in job.Intervention, onSuccess ...func()) {
	in.Conversation, in.Customer = d.conversation, new(d.customer())
	w.conversations.interrupted.Store(d.seat+" "+d.conversation, true)
	w.ask(verb, graph.Intervene{Handle: d.seat, Intervention: in}, onSuccess...)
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

// orderItems makes several outside calls for a customer's mail, the same in each attempt, so that a taking falls among them.
func (a agent) orderItems(ctx context.Context, req turn.Request, calls turn.Calls) error {
	for _, e := range req.Events {
		if e.Type != events.TaskAssigned || !slices.Contains(a.p.w.people.desks, desk{req.Seat, e.Conversation}) {
			continue
		}
		for item := range drawFor(a.p.w.script.Seed, "items", e.ID).IntN(6) {
			a.p.gate.wait()
			if err := a.call(ctx, calls, "i", "order", fmt.Sprintf(`{"mail":"%s#%d"}`, e.ID, item)); errors.Is(err, turn.ErrFenced) {
				return err
			}
		}
	}
	return nil
}

// maybeEscalate hands some of the customers' conversations to the person, until the faults are over.
func (a agent) maybeEscalate(ctx context.Context, req turn.Request, calls turn.Calls) error {
	w, e := a.p.w, req.Events[0]
	if !slices.Contains(w.people.desks, desk{req.Seat, e.Conversation}) || time.Since(w.began) >= w.script.For ||
		drawFor(w.script.Seed, "escalate", e.ID, req.Attempt).IntN(8) != 0 {
		return nil
	}
	a.p.gate.wait()
	if err := a.call(ctx, calls, "e", "escalate", `{"reason":"She asks for a person."}`); errors.Is(err, turn.ErrFenced) {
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

// checkReplies reports what a customer got twice, and returns an accepted reply that she has not got yet, or "".
func (w *world) checkReplies() (unposted string) {
	got := map[string]desk{}
	for _, d := range w.people.desks {
		for post, text := range w.postsIn(d.channel()) {
			if _, text, _ := strings.Cut(text, "\n\n"); post.Kind == channel.KindPerson { // her name is above it
				if _, twice := got[text]; twice {
					w.fault("%q was posted twice", text)
				}
				got[text] = d
			}
		}
	}
	w.people.mu.Lock()
	defer w.people.mu.Unlock()
	for text, d := range w.people.accepted {
		if got[text] != d {
			unposted = text
		}
	}
	return unposted
}

// slackPost identifies a post in Slack.
type slackPost struct{ ID, Kind string }

// postsIn returns the texts of the seats' posts in a channel, and reports those that it has twice.
func (w *world) postsIn(name string) map[slackPost]string {
	posted := map[slackPost]string{}
	for _, m := range w.triggers.slack.Posts(w.ctx, "BOT", name, "") {
		var metadata struct {
			Post slackPost `json:"event_payload"`
		}
		_ = json.Unmarshal(m.Metadata, &metadata)
		if _, twice := posted[metadata.Post]; twice {
			w.fault("%s was posted twice", m.Metadata)
		}
		posted[metadata.Post] = m.Text
	}
	return posted
}
