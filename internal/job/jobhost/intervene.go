package jobhost

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
	"github.com/seat-tenure/tenure/internal/turn"
)

// stopTimeout bounds how long the answer to a taking waits for the stopped turn to end.
const stopTimeout = 3 * time.Second

// Intervene takes a conversation of a seat that this node holds at epoch, gives it back, or replies in it. The change is
// stored behind the seat's fence before it returns. After an error that is no refusal, the change may still be stored.
func (h *Host) Intervene(ctx context.Context, handle string, epoch uint64, in job.Intervention) (job.Intervened, error) {
	s := h.serving(handle, epoch)
	if s == nil {
		return job.Intervened{}, changingHands(handle)
	}
	in.DryRun = in.DryRun || commands.DryRuns(ctx)
	type result struct {
		job.Intervened
		err error
	}
	done := make(chan result, 1)
	// The write has the tenure's life: if it could land after the floor is free again, a call might begin behind it.
	s.spawn(func(life context.Context) {
		var r result
		r.err = s.floors.with(ctx, in.Conversation, wholeFloor, func() (err error) {
			r.Position, err = s.intervene(life, in)
			if err == nil && s.replyErased(in, r.Position > 0) {
				return beingErased("the reply may not have been sent")
			}
			return err
		})
		if r.err == nil && !in.KeepAgent && taking(s.jobs(), in.Conversation) != nil {
			r.UnderWay = s.stopAgent(life, in.Conversation)
			if in.Verb != job.Write { // her own reply changes what becomes of those
				r.UnderWay = append(r.UnderWay, s.undelivered(life, in.Conversation)...)
			}
		}
		done <- r
	})
	select {
	case r := <-done:
		if errors.Is(r.err, runner.ErrFenced) || (r.err != nil && h.of(handle) != s) {
			r.err = changingHands(handle)
		}
		return r.Intervened, r.err
	case <-s.life.Done():
		return job.Intervened{}, changingHands(handle)
	case <-ctx.Done():
		return job.Intervened{}, fmt.Errorf("%w: %w", events.ErrUnknown, context.Cause(ctx))
	}
}

// intervene stores an intervention. The caller holds the conversation's floor.
func (s *seat) intervene(ctx context.Context, in job.Intervention) (position uint64, err error) {
	c, all := s.Company(), takingsOf(s.jobs(), in.Conversation)
	open := taking(all, in.Conversation)
	if in.Named && (open == nil || !identity.OfToken(in.By, identity.Decide).MaySee(approval.Rights(c, *open))) {
		return 0, errcode.New(errcode.NotYours, "this conversation is not with %s; an operator can give it to her with `tenure conversation take --for %[1]s`", in.By)
	}
	switch {
	case in.Verb == job.Write && job.HasReply(all, in.Token()), in.Verb == job.AskForPerson && open != nil:
		return 0, nil
	case in.Verb == job.GiveBack:
		return s.giveBack(ctx, all, in)
	}
	var fresh job.Record
	if open == nil {
		if fresh, err = s.newTaking(ctx, c, in); err != nil {
			return 0, err
		}
		open = &fresh
	}
	if in.Verb == job.AskForPerson { // it counts as the jobs do that her turns ask for
		room := &attempt{seat: s, turn: &turn.Turn{Request: runner.Request{Baggage: fresh.Baggage}}}
		defer room.Close(false, nil)
		if full := room.reserve(fresh.Key); full != "" {
			return 0, errcode.New(errcode.WrongState, "%s", full)
		}
	}
	position, err = s.update(ctx, open.Key, func(j job.Record) (_ job.Record, changed bool, err error) {
		if fresh.Kind != "" { // nobody else knows its key
			j, changed = fresh, true
		} else if !job.Taken(j) {
			return j, false, errcode.New(errcode.WrongState, "the conversation has just returned to the agent; try again")
		}
		switch to := cmp.Or(in.For, in.By); {
		case in.Verb == job.Write:
			j, err = s.addReply(ctx, j, in)
			changed = true
		case in.Verb == job.Take && (j.To != to || j.By == ""):
			j.To, j.By, changed = to, in.By, true
		}
		if err == nil && in.DryRun {
			err = commands.ErrDryRun
		}
		return j, changed, err
	})
	return position, err
}

// replyErased reports whether the stored reply of an intervention will not be posted. If the erasure began while the reply was
// being stored, its search may have missed it, and the customer gets no apology. fresh is false for a repeat.
func (s *seat) replyErased(in job.Intervention, fresh bool) bool {
	stopped := func(m events.JobMessage) bool {
		undelivered := fresh || job.Unposted(m) || m.Failed
		return m.Token == in.Token() && undelivered && s.erased(events.Mail{Handle: s.handle(), Baggage: events.Baggage{Chain: m.Chain}})
	}
	return in.Verb == job.Write && slices.ContainsFunc(takingsOf(s.jobs(), in.Conversation), func(j *job.Record) bool {
		return slices.ContainsFunc(job.Messages(*j), stopped)
	})
}

func beingErased(outcome string) error {
	return errcode.New(errcode.WrongState, "%s, because the message that this answers is being erased; reply when a customer has written again", outcome)
}

// answerEarlier applies an answer of j to the other takings of its conversation.
func (s *seat) answerEarlier(ctx context.Context, j job.Record, a events.JobAnswer) error {
	for _, other := range takingsOf(s.jobs(), j.Conversation) {
		_, err := s.update(ctx, other.Key, func(other job.Record) (job.Record, bool, error) {
			next, changed := job.AnswerEarlier(other, a, utcNow())
			return next, changed && other.Key != j.Key, nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// giveBack ends the takings of a conversation. There are two only if the agent escalated while a person took it.
func (s *seat) giveBack(ctx context.Context, all []*job.Record, in job.Intervention) (position uint64, _ error) {
	if len(all) == 0 { // a mistyped key must not pass for the return of another conversation
		if _, known, err := s.customerOf(ctx, in); err != nil || !known {
			return 0, cmp.Or(err, UnknownConversation(s.handle()))
		}
	}
	if in.DryRun {
		return 0, commands.ErrDryRun
	}
	for _, j := range all {
		at, err := s.update(ctx, j.Key, func(j job.Record) (job.Record, bool, error) {
			if !job.Taken(j) {
				return j, false, nil
			}
			return job.Return(j, in.By+" gave the conversation back without a reply", utcNow()), true, nil
		})
		if err != nil {
			return 0, err
		}
		position = max(position, at)
	}
	return position, nil
}

// newTaking returns the job for an intervention in a conversation that no person has. That of a reply which leaves the
// conversation with the agent has ended already, and only owes the reply.
func (s *seat) newTaking(ctx context.Context, c company.Company, in job.Intervention) (job.Record, error) {
	customer, known, err := s.customerOf(ctx, in)
	switch {
	case err != nil:
		return job.Record{}, err
	case !known:
		return job.Record{}, UnknownConversation(s.handle())
	}
	to, by := cmp.Or(in.For, in.By), in.By
	if in.Verb == job.AskForPerson {
		role, _ := c.Role(s.handle())
		to, by = role.EscalateTo, ""
		if to == "" {
			return job.Record{}, errcode.New(errcode.WrongState, "seat %q has no escalate_to", s.handle())
		}
		if s.count(job.AskedByButton) >= job.MaxAskedByButton {
			return job.Record{}, errcode.New(errcode.WrongState, "%d visitors wait for a person already", job.MaxAskedByButton)
		}
	}
	if s.count(job.Taken) >= job.MaxOpen && !in.KeepAgent {
		return job.Record{}, errcode.New(errcode.WrongState, "people have %d conversations of seat %q, which is the limit; give some back first", job.MaxOpen, s.handle())
	}
	j := job.NewTaking(s.handle(), events.RowKey(rand.Text()), in.Conversation, customer, to, by, s.posts.nextTime(in.Conversation))
	if in.KeepAgent {
		j = job.End(j, events.JobCompleted, "", j.Created)
	}
	return j, nil
}

// UnknownConversation is the refusal for a conversation of which nothing is kept. It does not repeat the key, since the
// node log has refusals, and outlives an erasure.
func UnknownConversation(handle string) error {
	return errcode.New(errcode.UnknownConversation, "seat %q has no such conversation; `tenure conversation ls %[1]s` lists those that it has", handle)
}

func (s *seat) count(matches func(job.Record) bool) (n int) {
	for _, j := range s.jobs() {
		if matches(*j) {
			n++
		}
	}
	return n
}

// addReply adds the reply of an intervention to j.
func (s *seat) addReply(ctx context.Context, j job.Record, in job.Intervention) (job.Record, error) {
	to, err := s.addressee(ctx, j, in.Customer)
	if err != nil {
		return j, err
	}
	role, _ := s.Company().Role(s.handle())
	if to.Baggage.ReplyTo == "" || s.Reaches != nil && !s.Reaches(role, to.Baggage.ReplyTo) {
		return j, errcode.New(errcode.NoReplyAddress, "nothing was sent, because this conversation has no reply address that seat %q can post to", s.handle())
	}
	if s.erased(events.Mail{Handle: j.Handle, Baggage: to.Baggage}) { // the reply would be accepted, and never posted
		return j, beingErased("nothing was sent")
	}

	data, _ := plainjson.Marshal(map[string]string{"text": in.Text, "by": in.By}) // strings always encode
	mailEnd, err := s.reader().MailEnd(ctx)
	if err != nil {
		return j, err
	}
	b := to.Baggage.Audience()
	b.Chain = to.Baggage.Chain // by which an erasure of the customer finds it
	m, err := jobstore.MessageOf(s.Store.Subjects(), events.Mail{
		Handle: j.Handle, Mailbox: events.Inbox, ID: job.NextReplyID(j), Type: events.PersonReplied, Time: utcNow(),
		Conversation: j.Conversation, Actor: in.By, Data: data, Baggage: b,
	}, s.posts.nextTime(j.Conversation))
	if err != nil {
		return j, err
	}
	m.By, m.Token = in.By, in.Token()
	m.To = job.Recipient(b.ReplyTo)

	if j, err = job.AddReply(j, m, mailEnd); errors.Is(err, job.ErrFull) {
		err = errcode.New(errcode.WrongState, "nothing was sent, because too many earlier replies are not delivered yet")
	}
	return j, err
}
