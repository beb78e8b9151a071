// Package channeltest is the contract of every channel. It plays nodes with the real router and outbox, loses requests
// and responses, and kills a node at each step.
package channeltest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/turn"
)

// A Subject is a channel together with a fake of its outside service. All of it runs in a synctest bubble.
type Subject struct {
	// Role is an agent that uses the channel.
	Role company.Role
	// Start makes the channel of a new node, whose loops end with ctx. Only one node is alive at a time, and it may be
	// killed from within store or Send. What it receives it must give to store.
	Start func(ctx context.Context, store func(context.Context, events.Mail) (uint64, error)) channel.Channel
	// Say offers a sender's nth message to the newest node, and reports whether that was acknowledged: by a response, or
	// by moving a position. It may wait for a few minutes. The same n repeats the message. Say is nil for a channel that
	// receives nothing.
	Say func(n int) (acknowledged bool)
	// To is the reply address if Say is nil.
	To string
	// Received returns what the recipient has got from the seat, in order, and without repeats that a receiver drops by
	// their id. An entry must contain the post's text, and the name of a person who wrote it.
	Received func() []string
	// Lose makes the service fail the next post. If it is nil, the suite fails the call of Send.
	Lose func(Loss)
}

// A Loss is a failure whose outcome the sender does not learn.
type Loss int

// The losses.
const (
	LoseRequest  Loss = iota + 1 // the post has no effect
	LoseResponse                 // the post arrives
)

// Run checks a channel. It calls subject once for each case, in that case's bubble.
func Run(t *testing.T, subject func(*testing.T) Subject) {
	t.Helper()
	play := func(name string, test func(*fleet)) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := &fleet{Subject: subject(t), t: t}
				defer f.stop()
				f.restart()
				test(f)
			})
		})
	}
	play("one answer each", oneAnswerEach)
	play("notices", notices)
	play("foreign addresses", foreignAddresses)
	play("taken", taken)
	play("taken and full", overflow)
	for step := 1; step <= 6; step++ { // an attempt, a send and an end
		play(fmt.Sprintf("taken after a kill at %d", step), func(f *fleet) { takenMeanwhile(f, step) })
	}
	for _, killed := range []bool{false, true} {
		for _, stored := range []bool{false, true} {
			play(fmt.Sprintf("store fails/stored=%t,killed=%t", stored, killed), func(f *fleet) { storeFails(f, stored, killed) })
		}
	}
	// A post that meets a loss has at most two attempts and an end in the journal, two sends and a search. Each is a
	// step before and a step after it.
	for loss, name := range []string{"nothing", "request", "response"} {
		for step := range 13 {
			play(fmt.Sprintf("lose %s/kill at %d", name, step), func(f *fleet) { postFails(f, Loss(loss), step) })
			play(fmt.Sprintf("a person's reply/lose %s/kill at %d", name, step), func(f *fleet) { personsPostFails(f, Loss(loss), step) })
		}
	}
}

func oneAnswerEach(f *fleet) {
	first, second := f.receive(1), f.receive(2)
	if first.ID == second.ID {
		f.t.Fatalf("two messages have the id %q", first.ID)
	}
	f.deliver(f.reply(first, "first answer"))
	f.restart()
	if again := f.receive(1); again.ID != first.ID || again.Baggage.ReplyTo != first.Baggage.ReplyTo {
		f.t.Errorf("a repeat on another node is %+v, and the original %+v", again, first)
	}
	f.deliver(f.reply(first, "first answer"))
	f.deliver(f.reply(second, "second answer"))
	f.expect("first answer", "second answer")
}

func notices(f *fleet) {
	mail := f.receive(1)
	waiting, failed := f.reply(mail, "not for the sender"), f.reply(mail, "")
	waiting.Notice = true
	failed.Completion.Outcome, failed.Completion.Reply, failed.Completion.Why = events.OutcomeFailed, nil, "it broke"
	for range 2 {
		f.deliver(waiting)
		f.deliver(failed)
		f.restart()
	}
	if f.traits.Machine {
		f.expect("")
		return
	}
	f.expect(channel.Notice(channel.KindNotice), channel.Notice(channel.KindApology))
	if got := strings.Join(f.Received(), "\n"); strings.Contains(got, "it broke") || strings.Contains(got, "not for the sender") {
		f.t.Errorf("a notice gives details: %s", got)
	}
}

func foreignAddresses(f *fleet) {
	mail := f.receive(1)
	for _, to := range []string{"_INBOX.other", f.traits.Scheme, f.traits.Scheme + ":", "other:" + mail.Baggage.ReplyTo} {
		d := f.reply(mail, "astray")
		d.ReplyTo = to
		f.deliver(d)
	}
	f.expect()
}

// storeFails checks that a message is acknowledged only once it is stored, and that all its copies have one id.
func storeFails(f *fleet, stored, killed bool) {
	if f.Say == nil {
		f.t.Skip("the channel receives nothing")
	}
	f.failStore(&storeFault{stored, killed})
	if f.Say(1) {
		f.t.Error("the sender was acknowledged, although the node did not know its mail to be stored")
	}
	if f.failStore(nil); killed {
		f.restart()
	}
	mail := f.receive(1)
	for _, m := range f.stored() {
		if m.ID != mail.ID {
			f.t.Errorf("one message has the ids %q and %q, so it would run twice", m.ID, mail.ID)
		}
	}
	f.deliver(f.reply(mail, "the answer"))
	f.expect("the answer")
}

func postFails(f *fleet, loss Loss, killAt int) {
	arrivesOnce(f, f.reply(f.receive(1), "the answer"), loss, killAt)
}

// personsPostFails begins when the job has stored the reply, so a kill at the first step leaves nothing but that.
func personsPostFails(f *fleet, loss Loss, killAt int) {
	d := f.personsReply(f.receive(1), "the answer")
	f.give(d.Conversation)
	arrivesOnce(f, d, loss, killAt)
	for _, got := range f.Received() {
		if !strings.Contains(got, d.Person) {
			f.t.Errorf("the reply lacks the name %s: %s", d.Person, got)
		}
	}
}

// taken checks that the agent says nothing in a person's conversation, nor says it later, and that this is no failure.
func taken(f *fleet) {
	mail := f.receive(1)
	reply, waiting, failed := f.reply(mail, "too late"), f.reply(mail, ""), f.reply(mail, "")
	waiting.Notice, failed.Completion.Outcome = true, events.OutcomeFailed
	for _, conversation := range []string{reply.Conversation, ""} {
		f.give(conversation)
		f.deliver(reply)
		f.deliver(waiting)
		f.deliver(failed)
		f.restart()
	}
	f.deliver(f.reply(f.receive(2), "back again"))
	f.expect("back again")
}

// overflow checks that only a program hears of mail that was parked because too much waits for a person.
func overflow(f *fleet) {
	parked := f.reply(f.receive(1), "")
	parked.Completion.Outcome, parked.Completion.Why = events.OutcomeFailed, job.ErrFull.Error()
	f.give(parked.Conversation)
	f.deliver(parked)
	if got, machine := f.journal.attempts(), f.traits.Machine; (got > 0) != machine {
		f.t.Errorf("it made %d attempts, and that a program reads the posts is %t", got, machine)
	}
}

// takenMeanwhile checks that the successor of a node that was posting for the agent sends only the person's reply.
func takenMeanwhile(f *fleet, killAt int) {
	mail := f.receive(1)
	d := f.reply(mail, "of the agent")
	f.plan(0, killAt)
	f.killedWhile(d)
	f.give(d.Conversation)
	want := f.Received()
	f.restart()
	f.deliver(d)
	f.deliver(f.personsReply(mail, "of the person"))
	f.expect(append(want, "of the person")...)
}

// arrivesOnce checks that a reply arrives once. A channel that may duplicate sends again only in the gaps that it must.
// The second delivery is that of a holder whose predecessor died before it could note the end of the first.
func arrivesOnce(f *fleet, d turn.Delivery, loss Loss, killAt int) {
	f.plan(loss, killAt)
	f.deliver(d)
	f.restart()
	f.deliver(d)
	want := []string{"the answer"}
	if f.traits.Resend == channel.MayDuplicate {
		for range f.unrecorded() {
			want = append(want, "the answer")
		}
	}
	f.expect(want...)
}
