package jobhost

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/turn"
)

// listTimeout bounds the reads for what is under way.
const listTimeout = time.Second

// Turns is what a Host needs of the turns of the seats that this node holds.
type Turns interface {
	// Episodes returns the remembered turns of a conversation, newest first.
	Episodes(handle, conversation string) []events.EpisodeRecorded
	// CallsFor returns the recorded calls of unfinished work on some mail.
	CallsFor(handle string, mail []string) []tool.Past
	// MailWithCalls returns the mail of a conversation that has recorded calls. Some of it may have been completed just now.
	MailWithCalls(handle, conversation string) []string
	// StopTaken is turn.Inboxes.StopTaken.
	StopTaken(ctx context.Context, handle, conversation string) (mail []string, runs bool)
	// InheritedPosts is turn.Inboxes.InheritedPosts.
	InheritedPosts(ctx context.Context, handle string, found func(d turn.Delivery, seq uint64)) error
	// NoteUndelivered adds to a conversation's history that the reply to some mail has not reached the customer.
	NoteUndelivered(ctx context.Context, t commands.Tenure, conversation, mail string) error
}

// stopAgent ends the turn in a conversation that a person has, and lists what the agent has begun there and not finished.
func (s *seat) stopAgent(ctx context.Context, conversation string) (all []job.UnderWay) {
	stopping, stopped := context.WithTimeout(ctx, stopTimeout)
	mail, runs := s.Turns.StopTaken(stopping, s.handle(), conversation)
	stopped()

	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()

	if runs {
		all = append(all, job.UnderWay{Kind: "TURN", Text: "The agent's turn was told to end, and has not ended yet."})
	}
	for _, j := range s.jobs() {
		if u, is := job.UnderWayOf(*j); is && j.Conversation == conversation {
			all = append(all, u)
		}
	}

	calls, err := s.unfinishedCalls(ctx, conversation, mail)
	if err != nil {
		all = append(all, job.UnderWay{Kind: "CALL", Text: "Some calls of the agent could not be read. Look at its turns before you act."})
	}
	for _, c := range calls {
		if u, is := underWayOfCall(c); is {
			all = append(all, u)
		}
	}

	return all
}

func underWayOfCall(c tool.Past) (_ job.UnderWay, is bool) {
	switch to := (events.OutsideCall{Tool: c.Tool, Args: c.Args}).Recipient(); {
	case c.Outcome == events.CallUnknown:
		return job.UnderWay{Kind: "CALL", Text: fmt.Sprintf("The call of %s has begun, and may still take effect.", c.Tool)}, true
	case c.Outcome != events.CallMade:
		return job.UnderWay{}, false
	case to != "":
		return job.UnderWay{Kind: "COLLEAGUE", Text: fmt.Sprintf("The agent has written to %s, who may be working on it.", to)}, true
	}
	return job.UnderWay{Kind: "CALL", Text: fmt.Sprintf("The call of %s was made, and the customer has not been told.", c.Tool)}, true
}

// unfinishedCalls returns the outside calls of all work in a conversation that has no reply yet, from any attempt. A call has its
// own record until its turn ends, and is then in the context of the job that the work waits for. running is the mail of the turn
// that was just stopped. After an error, it returns those that it could read.
func (s *seat) unfinishedCalls(ctx context.Context, conversation string, running []string) (calls []tool.Past, failed error) {
	mail := slices.Concat(running, s.unfinishedMail(ctx, conversation))
	var suspended []string

	for _, j := range s.jobs() {
		if j.Conversation != conversation {
			continue
		}
		for _, m := range job.Messages(*j) {
			if job.Unanswered(m) {
				mail = append(mail, m.ID)
			}
		}
		if j.State == events.JobEnded && (j.Closed || !job.Answering(*j)) { // a person's reply finishes the work only when it arrives
			continue
		}

		kept, err := s.callsKeptBy(ctx, *j)
		failed = errors.Join(failed, err)
		calls = append(calls, kept...)
		mail = append(mail, job.FinishedID(j.ID()))
		for _, m := range j.Mail {
			suspended = append(suspended, m.EventIDs...)
		}
	}

	mail = slices.DeleteFunc(mail, func(id string) bool { return slices.Contains(suspended, id) })

	return append(calls, s.Turns.CallsFor(s.handle(), mail)...), failed
}

// callsKeptBy returns the calls of the turns that wait for j.
func (s *seat) callsKeptBy(ctx context.Context, j job.Record) (calls []tool.Past, _ error) {
	for _, v := range job.Contexts(&j) {
		if v.IsZero() {
			continue
		}

		var kept joiners // the job's own context has its calls under the same key
		data, err := s.reader().Load(ctx, j, *v)
		if err == nil {
			err = json.Unmarshal(data, &kept)
		}
		if err != nil {
			return calls, err
		}
		calls = append(calls, kept.Calls...)
	}

	// A question is answered, or else job.UnderWayOf describes it.
	return slices.DeleteFunc(calls, func(c tool.Past) bool { return tool.Asks(c.Tool) }), nil
}

// undelivered describes the replies that the customer of a taken conversation has not got.
func (s *seat) undelivered(ctx context.Context, conversation string) []job.UnderWay {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()

	if s.posts.inherit(ctx) != nil {
		return []job.UnderWay{{Kind: "REPLY", Text: "It is not known whether the agent's last reply was delivered."}}
	}
	s.posts.offerInboxPosts(ctx, conversation)

	return job.Undelivered(s.posts.queue(conversation), s.Turns.Episodes(s.handle(), conversation), utcNow())
}

// unfinishedMail returns the mail of a conversation that has calls and no completion. It searches the calls, so it does not matter
// where the mail waits: between two attempts, behind a pause or a cap, or parked.
func (s *seat) unfinishedMail(ctx context.Context, conversation string) []string {
	return slices.DeleteFunc(s.Turns.MailWithCalls(s.handle(), conversation), func(id string) bool {
		_, done, err := s.Worker.Ledger.Completed(ctx, s.handle(), id)
		return done && err == nil // in doubt, the person hears of the call
	})
}
