package jobhost

import (
	"context"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/tool"
	"github.com/seat-tenure/tenure/turn"
)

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
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()

	mail, runs := s.Turns.StopTaken(ctx, s.handle(), conversation)
	mail = append(mail, s.unfinishedMail(ctx, conversation)...)
	if runs {
		all = append(all, job.UnderWay{Kind: "TURN", Text: "The agent's turn was told to end, and has not ended yet."})
	}
	for _, j := range s.jobs() {
		if j.Conversation != conversation {
			continue
		}
		if u, is := job.UnderWayOf(*j); is {
			all = append(all, u)
		}
		for _, m := range job.Messages(*j) {
			if job.Unanswered(m) {
				mail = append(mail, m.ID)
			}
		}
		if job.Open(*j) {
			mail = append(mail, job.FinishedID(j.ID()))
		}
	}
	for _, c := range s.Turns.CallsFor(s.handle(), mail) {
		switch to := (events.OutsideCall{Tool: c.Tool, Args: c.Args}).Recipient(); {
		case c.Outcome == events.CallUnknown:
			all = append(all, job.UnderWay{Kind: "CALL", Text: fmt.Sprintf("The call of %s has begun, and may still take effect.", c.Tool)})
		case c.Outcome != events.CallMade:
		case to != "":
			all = append(all, job.UnderWay{Kind: "COLLEAGUE", Text: fmt.Sprintf("The agent has written to %s, who may be working on it.", to)})
		default:
			all = append(all, job.UnderWay{Kind: "CALL", Text: fmt.Sprintf("The call of %s was made, and the customer has not been told.", c.Tool)})
		}
	}

	return append(all, s.heldReply(ctx, conversation)...)
}

// heldReply describes the reply that the agent wrote before its conversation was taken, unless that has ended.
func (s *seat) heldReply(ctx context.Context, conversation string) []job.UnderWay {
	if s.inherit(ctx) != nil {
		return []job.UnderWay{{Kind: "REPLY", Text: "It is not known whether the agent's last reply was delivered."}}
	}

	s.offerInboxPosts(ctx, conversation)
	if !s.queue(conversation).Holds(utcNow()) {
		return nil
	}

	return []job.UnderWay{{Kind: "REPLY", Text: "The agent's last reply is not delivered yet. It is sent after the return, unless a person replies."}}
}

// unfinishedMail returns the mail of a conversation that has calls and no completion. It searches the calls, so it does not matter
// where the mail waits: between two attempts, behind a pause or a cap, or parked.
func (s *seat) unfinishedMail(ctx context.Context, conversation string) []string {
	return slices.DeleteFunc(s.Turns.MailWithCalls(s.handle(), conversation), func(id string) bool {
		_, done, err := s.Worker.Ledger.Completed(ctx, s.handle(), id)
		return done && err == nil // in doubt, the person hears of the call
	})
}
