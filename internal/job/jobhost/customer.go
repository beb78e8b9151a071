package jobhost

import (
	"cmp"
	"context"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// maxOldTurns is for how many turns postedTo is asked.
const maxOldTurns = 3

// customerOf finds out whom a conversation is with, from mail that no turn has read, from its jobs and from its turns. known is
// false if there are none.
func (s *seat) customerOf(ctx context.Context, in job.Intervention) (_ job.Customer, known bool, _ error) {
	var all []job.Customer
	if in.Customer != nil {
		all = append(all, *in.Customer)
	}
	for _, j := range s.jobs() {
		if j.Conversation != in.Conversation || j.State == events.JobEnded && len(job.Owed(*j)) == 0 {
			continue // the turns have what an ended job had
		}
		c, err := s.customerIn(ctx, *j)
		if err != nil {
			return c, false, err
		}
		all = append(all, c)
	}
	episodes := s.Turns.Episodes(s.handle(), in.Conversation)
	for i, e := range episodes {
		b := events.Baggage{Scope: e.Origin.Scope, ReplyTo: e.ReplyTo, ReplyFor: e.ReplyFor, Chain: cmp.Or(e.Chains...)}
		if b.ReplyTo == "" && i < maxOldTurns {
			var err error
			if b.ReplyTo, err = s.postedTo(ctx, e.EventIDs); err != nil {
				return job.Customer{}, false, err
			}
		}

		c, err := s.writerOf(ctx, e, b, episodes[i+1:])
		if err != nil {
			return c, false, err
		}
		all = append(all, c)
	}

	newest := job.Newest(all)
	why, err := s.Worker.WhyCancelled(newest.Baggage.Chain)
	if err != nil {
		return job.Customer{}, false, err
	}
	if why != "" { // what she asks for now is a new request
		newest.Baggage.Chain = events.DigestAll(newest.Baggage.Chain, utcNow().String())
	}

	return s.scoped(newest, in.Conversation), len(all) > 0, nil
}

// writerOf returns who wrote the mail of a turn, with the scope of that mail. Like a job, a turn has a plain word for a sender, for
// a colleague and for a program that writes for many customers.
func (s *seat) writerOf(ctx context.Context, e events.EpisodeRecorded, b events.Baggage, earlier []events.EpisodeRecorded) (job.Customer, error) {
	c := job.Customer{Sender: cmp.Or(e.People...), Baggage: b, At: e.Began}
	if c.Sender == "" || b.Scope != "" {
		return c, nil
	}

	if _, isRole := s.Company().Role(c.Sender); isRole {
		if slices.ContainsFunc(earlier, func(other events.EpisodeRecorded) bool { return slices.Contains(other.Chains, b.Chain) }) {
			c.Sender = "" // a colleague's answer is for whoever began the chain

			return c, nil
		}

		id := cmp.Or(e.EventIDs...)
		done, _, err := s.Worker.Ledger.Completed(ctx, s.handle(), id)
		if err != nil {
			return c, err
		}
		b.Shared = done.Origins[id].Sender == c.Sender
	}

	like := job.Record{Handle: s.handle(), Sender: c.Sender, Conversation: e.Conversation, Baggage: b}
	like.Mail = []events.JobMail{{EventIDs: e.EventIDs}}
	c.Baggage = s.withScope(like).Baggage

	return c, nil
}

// scoped gives a customer the scope of memory that her mail would get in a turn.
func (s *seat) scoped(c job.Customer, conversation string) job.Customer {
	if s.Worker.Scope != nil {
		c.Baggage = c.Baggage.In(s.Worker.Scope(events.Mail{Handle: s.handle(), Sender: c.Sender, Conversation: conversation, Baggage: c.Baggage}))
	}
	return c
}

// addressee returns whom a reply in j reaches. The reply also answers mail that the seat has not read yet, as when it is paused.
func (s *seat) addressee(ctx context.Context, j job.Record, unread *job.Customer) (job.Customer, error) {
	c, err := s.customerIn(ctx, j)
	if unread == nil || unread.Baggage.ReplyTo == "" {
		return s.scoped(c, j.Conversation), err
	}
	_, kept := job.Addressee(j) // without that, c has the time of the job, and mail may have come while its turn ran
	if c.Baggage.ReplyTo == "" || unread.At.After(c.At) || unread.Waits && !kept {
		c = *unread
	}
	return s.scoped(c, j.Conversation), err
}

// customerIn returns who has written last in j.
func (s *seat) customerIn(ctx context.Context, j job.Record) (job.Customer, error) {
	newest, found := job.Addressee(j)
	if !found {
		return job.Customer{Sender: j.Sender, Name: j.SenderName, Baggage: s.withScope(j).Baggage, At: j.Created}, nil
	}
	m, err := s.reader().Said(ctx, j, newest)
	return job.CustomerOf(m, newest.At), err
}

// postedTo returns where the reply to some mail was posted, or "". The episodes of earlier releases have no reply address.
func (s *seat) postedTo(ctx context.Context, mail []string) (string, error) {
	for _, id := range slices.Backward(mail) {
		step, err := s.Shell.LastReplyStep(ctx, events.ReplyBody{Handle: s.handle(), EventID: id})
		if end, posted := step.(events.ReplyPosted); posted || err != nil {
			return end.To, err
		}
	}
	return "", nil
}
