package jobhost

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/turn"
)

// takingsOf lists the takings of a conversation: first one that a person has, then the newest.
func takingsOf(jobs []*job.Record, conversation string) (found []*job.Record) {
	for _, j := range jobs {
		if j.Taking != nil && j.Conversation == conversation && conversation != "" {
			found = append(found, j)
		}
	}
	slices.SortFunc(found, func(a, b *job.Record) int {
		if job.Taken(*a) == job.Taken(*b) {
			return b.Created.Compare(a.Created)
		}
		if job.Taken(*a) {
			return -1
		}
		return 1
	})
	return found
}

// Keep stores mail in the taking that claims it, and reports whether there is one.
func (h *Host) Keep(ctx context.Context, a job.Arrival) (kept bool, _ error) {
	all := takingsOf(h.Records.Jobs(a.Mail.Handle), a.Mail.Conversation)
	s := h.of(a.Mail.Handle)
	if len(all) == 0 || s == nil {
		return false, nil
	}
	all, err := s.rewind(ctx, all, a)
	if err != nil {
		return false, err
	}
	m, err := jobstore.MessageOf(s.Store.Subjects(), a.Mail, cmp.Or(job.KeptBefore(all, a.Mail.ID).At, a.At)) // a copy keeps its time
	if err != nil {                                                                                           // so that it is parked
		return false, fmt.Errorf("%w: %w", job.ErrFull, err)
	}
	m.Seq, m.Place, m.Size, m.Acted = a.Seq, job.FirstPlace(all, m.ID), len(m.Body.Bytes), a.Acted
	claimant := job.Claimant(all, m, a.Stopped)
	if claimant == nil {
		return false, nil
	}
	_, err = s.update(ctx, claimant.Key, func(j job.Record) (job.Record, bool, error) {
		kept = j.Conversation != ""
		if !kept { // it has just expired, or was erased
			return j, false, nil
		}
		return job.Keep(j, m)
	})
	return kept && err == nil, err
}

// KeptFrom returns the owner of the mail with that id, if a taking has kept it.
func (h *Host) KeptFrom(ctx context.Context, handle, id string) (_ mailid.Owner, kept bool, _ error) {
	return h.reader().KeptIn(ctx, h.Records.Jobs(handle), id)
}

// rewind returns the takings of a mail's conversation, once those that would claim it by its position are known to mean this MAIL.
func (s *seat) rewind(ctx context.Context, all []*job.Record, a job.Arrival) ([]*job.Record, error) {
	if !slices.ContainsFunc(all, func(j *job.Record) bool { return a.Seq <= job.Reach(*j) }) {
		return all, nil
	}
	end, err := s.reader().MailEnd(ctx)
	for _, j := range all {
		if err == nil && job.Reach(*j) > end { // as it was before end was read: a newer position may lie behind that
			_, err = s.update(ctx, j.Key, func(j job.Record) (job.Record, bool, error) {
				j, changed := job.Rewind(j, end)
				return j, changed, nil
			})
		}
	}
	return takingsOf(s.jobs(), a.Mail.Conversation), err
}

// performMessage makes one try at an effect that a message of j owes.
func (d *Deps) performMessage(ctx context.Context, t commands.Tenure, j job.Record, e job.Effect) error {
	kept := job.Message(j, e.N)
	m, err := d.reader().Said(ctx, j, kept)
	if errors.Is(err, events.ErrNotFound) { // an erasure has removed it
		return turn.Discard(ctx, d.Worker.Ledger, t, []string{kept.ID})
	}
	if err != nil {
		return err
	}
	if e.Kind == job.Resend {
		m.Restored = kept.At.Before(j.Restored)
		return d.resend(ctx, t, m)
	}
	if err := d.answerWaiters(ctx, t, j, kept, m); err != nil {
		return err
	}

	return d.Worker.Transcribe(ctx, t, turn.PersonTurn{
		Mail: m, At: kept.At, Person: cmp.Or(kept.By, j.To), AnsweredBy: kept.AnsweredBy,
		Retired: j.End == events.JobSeatRemoved, Undelivered: kept.Failed,
	})
}

// resend puts kept mail into the inbox again. It has no completion yet, so it runs under its own id, which its files, the
// calls of a stopped turn and whoever waits for it all go by. The ledger stops a second copy.
func (d *Deps) resend(ctx context.Context, t commands.Tenure, m events.Mail) error {
	if d.erased(m) {
		return turn.Discard(ctx, d.Worker.Ledger, t, []string{m.ID})
	}
	_, err := d.Shell.Send(ctx, m)
	return err
}

var errOvertaken = errors.New("an earlier message has to go first")

// resent records that kept mail is in the inbox again.
func (s *seat) resent(ctx context.Context, then job.Record, e job.Effect) error {
	position, err := s.reader().MailEnd(ctx)
	if err != nil {
		return err
	}
	_, err = s.update(ctx, then.Key, func(j job.Record) (job.Record, bool, error) {
		j, done := job.Resent(j, then, e, position)
		if !done {
			return j, false, errOvertaken
		}
		return j, true, nil
	})
	return err
}

func (d *Deps) erased(m events.Mail) bool {
	e := d.Worker.Erasures
	return e != nil && (e.HasMail(m.Handle, m.ID) || e.HasChain(m.Baggage.Chain))
}

// answerWaiters gives a person's reply to the seats that wait for the answer to some mail. Her first delivered reply also ends the
// work of the turn that escalated.
func (d *Deps) answerWaiters(ctx context.Context, t commands.Tenure, j job.Record, kept events.JobMessage, m events.Mail) error {
	if d.erased(m) {
		return nil
	}
	send := func(m events.Mail, _ events.OpenQuestion) error { return d.Worker.Send(ctx, m) }
	if job.Unanswered(kept) && j.End == events.JobSeatRemoved {
		return turn.Answer(j.Handle, m.Answers(), m.Baggage, events.TurnCompleted{Why: events.NoAnswerFrom(j.Handle)}, send)
	}
	if !kept.IsReply() {
		said, _ := json.Marshal(map[string]string{"text": cmp.Or(kept.By, j.To) + ", a person, has taken this conversation over."}) // strings always encode
		return turn.Answer(j.Handle, m.Answers(), m.Baggage, events.TurnCompleted{Reply: said}, send)
	}

	if len(j.Mail) == 0 || j.Taking.Answer.ID == "" || kept.Failed {
		return nil
	}
	if err := turn.Answer(j.Handle, j.Questions, j.Baggage, events.TurnCompleted{Reply: m.Data}, send); err != nil {
		return err
	}
	c := completion(t, []string{job.FinishedID(j.ID())}, 1)
	c.Next, c.Detail = m.ID, detail(j, events.JobFinished)
	c.Detail.Person = kept.By
	return d.Worker.Ledger.Complete(ctx, t, c) // it is write-once, so later replies change nothing
}
