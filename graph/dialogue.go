package graph

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/channel/dialogue"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/projections"
)

// What one list of messages reads at most.
const (
	maxMessages     = 200
	spareTurns      = 10 // beyond one for each message, since the turn on a job's result may say nothing
	maxDialogueJobs = 50
	maxOlderPages   = 4
)

var errLongDialogue = &model.Error{Code: model.TooComplex, Message: "these messages are over 16 MiB; ask for fewer"}

// dialogueReader collects the facts of one conversation.
type dialogueReader struct {
	queryResolver
	id    conversation.ID
	last  int
	bytes atomic.Int64
	facts dialogue.Facts
}

// Messages returns the last messages of a conversation, oldest first.
func (r conversationResolver) Messages(ctx context.Context, c *model.ConversationStatus, last *int) ([]*model.ConversationMessage, error) {
	d := &dialogueReader{queryResolver: queryResolver(r), id: conversation.IDOf(c.Handle, orZero(c.Conversation), orZero(c.EventID)), last: *cmp.Or(last, new(50))}
	if d.last < 1 || d.last > maxMessages {
		return nil, model.Badf("last", "write a number from 1 to %d", maxMessages)
	}
	company, _ := r.deps.Company.Company()
	d.facts.Role, _ = company.Role(c.Handle)
	d.facts.Channel, d.facts.Before = c.Channel, uint64(orZero(c.LastTurn))
	for _, read := range []func(context.Context) error{d.readOpen, d.readJobs, d.readTurns} {
		if err := read(ctx); err != nil {
			return nil, err
		}
	}
	all := dialogue.Compose(d.facts, d.last)
	if err := d.readPosts(ctx, all); err != nil {
		return nil, err
	}
	out := []*model.ConversationMessage{}
	for _, m := range newest(dialogue.Settle(all, r.deps.present()), d.last) {
		out = append(out, &model.ConversationMessage{
			ID: m.ID, Author: model.MessageAuthor(m.Author), From: text(m.From), FromName: text(m.Mail.SenderName), At: m.At, Text: m.Text,
			Attachments: attachmentsOf(m.Mail), Delivery: (*model.Delivery)(text(string(m.Delivery))), Why: text(m.Why),
			WaitsForPerson: m.WaitsForPerson, EventID: text(m.EventID),
		})
	}
	return out, nil
}

func (d *dialogueReader) count(data []byte) error {
	if d.bytes.Add(int64(len(data))) > maxStepBytes {
		return errLongDialogue
	}
	return nil
}

func (d *dialogueReader) readOpen(ctx context.Context) error {
	r, seat := &openReader{deps: d.deps, only: &d.id}, []string{d.id.Handle}
	if d.facts.Role.Handle == "" { // a removed seat has no inbox
		return nil
	}
	err := cmp.Or(r.readWaiting(ctx, seat), r.readParked(ctx, seat))
	d.facts.Partial = r.partial && d.deps.Ended.IsZero() // a replay has no inbox, and answers as its fleet did
	for _, m := range r.open.Mail(d.id) {
		d.facts.Open = append(d.facts.Open, dialogue.OpenMail{Mail: m.Mail, At: m.At, Why: m.Why, Parked: m.Parked > 0})
	}
	return err
}

// readJobs reads the newest jobs, and the newest messages that they keep.
func (d *dialogueReader) readJobs(ctx context.Context) error {
	if d.deps.Jobs == nil || d.id.Key == "" {
		return nil
	}
	all, err := d.deps.Jobs.Summaries(ctx)
	if err != nil {
		return err
	}
	left := d.last
	for _, s := range slices.Backward(all) {
		if s.Handle != d.id.Handle || s.Thread.Conversation != d.id.Key || len(d.facts.Jobs) >= maxDialogueJobs && !s.Taken() {
			continue
		}
		record, err := d.deps.Jobs.Get(ctx, s.Handle, s.ID())
		if err != nil && !errcode.Is(err, errcode.UnknownJob) { // else it was erased
			return err
		}
		j := dialogue.Job{Record: record, Said: map[int]events.Mail{}}
		for _, m := range newest(job.Messages(record), max(left, 0)) {
			mail, found, err := d.deps.said(ctx, record, m)
			if err := cmp.Or(err, d.count(mail.Data)); err != nil {
				return err
			}
			left--
			if found {
				j.Said[m.N] = mail
			}
		}
		d.facts.Jobs = slices.Insert(d.facts.Jobs, 0, j)
	}
	return nil
}

// readTurns reads the newest completed turns, and then those of which only the record is kept.
func (d *dialogueReader) readTurns(ctx context.Context) error {
	completed, err := d.completions(ctx)
	if err != nil {
		return err
	}
	turns := make([]dialogue.Turn, len(completed))
	remembering, cancel := context.WithTimeout(ctx, episodesTimeout)
	defer cancel()
	var reads errgroup.Group
	reads.SetLimit(maxRecordReads)
	for i, c := range completed {
		reads.Go(func() (err error) {
			turns[i], err = d.turn(ctx, remembering, c)
			return err
		})
	}
	if err := reads.Wait(); err != nil {
		return err
	}
	if d.deps.Records != nil {
		turns, err = d.appendOlder(ctx, turns)
	}
	slices.Reverse(turns)
	d.facts.Turns = turns
	return err
}

// appendOlder appends the turns of which only the record is kept, newest first, until there are enough.
func (d *dialogueReader) appendOlder(ctx context.Context, turns []dialogue.Turn) ([]dialogue.Turn, error) {
	enough, before := d.last+spareTurns, uint64(0)
	for page := 0; page < maxOlderPages && len(turns) < enough; page++ {
		older, next, err := conversation.OlderTurns(ctx, d.deps.viewTurns, d.deps.Records, d.id, before, enough-len(turns))
		if err != nil {
			return nil, err
		}
		for _, t := range older {
			turns = append(turns, dialogue.Turn{Completion: t.Completion, Suspended: t.Suspended, Mail: t.Mail})
			if err := d.countTurn(turns[len(turns)-1]); err != nil {
				return nil, err
			}
		}
		if next == 0 {
			break
		}
		before = next
	}
	return turns, nil
}

// completions returns the newest completions, newest first.
func (d *dialogueReader) completions(ctx context.Context) (all []projections.Completion, _ error) {
	err := d.deps.viewTurns(ctx, func(v conversation.View) error {
		if d.id.Key != "" {
			page, err := v.Turns(projections.TurnFilter{Handle: d.id.Handle, Conversation: d.id.Key}, 0, d.last+spareTurns)
			all = page.Items
			return err
		}
		only, found, err := v.Completion(d.id.Handle, d.id.Mail)
		if found && !only.Erased {
			all = append(all, only)
		}
		return err
	})
	return all, err
}

// turn reads a turn's reply and its mail. If no record has the mail, it asks the seat's memory until remembering ends.
func (d *dialogueReader) turn(ctx, remembering context.Context, c projections.Completion) (t dialogue.Turn, err error) {
	if err := d.count(nil); err != nil {
		return t, err
	}
	t.Completion = d.intake.WithReply(ctx, c)
	mailType := cmp.Or(c.Detail, &events.TurnDetail{}).Type
	if !events.Ledgered(mailType) && mailType != "" && len(c.EventIDs) == 1 { // it read no message
		return t, d.countTurn(t)
	}
	if d.deps.Records != nil {
		t.Mail, err = d.recordedMail(ctx, c)
	}
	if len(t.Mail) == 0 && err == nil {
		t.Remembered = orZero(orZero(d.turnMemory(remembering, c)).Mail)
	}
	return t, cmp.Or(err, d.countTurn(t))
}

func (d *dialogueReader) countTurn(t dialogue.Turn) error {
	for _, m := range t.Mail {
		d.bytes.Add(int64(len(m.Data)))
	}
	return d.count(t.Reply)
}

// readPosts reads the outbox's steps of the messages that go out.
func (d *dialogueReader) readPosts(ctx context.Context, all []dialogue.Message) error {
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(maxRecordReads)
	for _, m := range all {
		switch {
		case m.Post == nil:
		case d.deps.Posts == nil:
			m.Post.Lost = true
		default:
			reads.Go(func() error { return d.readPost(ctx, m) })
		}
	}
	return reads.Wait()
}

func (d *dialogueReader) readPost(ctx context.Context, m dialogue.Message) (err error) {
	parts := 1
	if m.MayHaveParts() {
		parts = dialogue.MaxParts
	}
	m.Post.Steps, err = d.deps.postSteps(ctx, d.id.Handle, m.Post.IDs, []string{m.Post.Kind}, parts)
	return err
}

// postSteps returns the newest step of each part of one post. That is the first that it finds of those kinds, for the last
// of the mail that has any.
func (d *Deps) postSteps(ctx context.Context, handle string, mail, kinds []string, maxParts int) (steps []events.Event, _ error) {
	for _, id := range slices.Backward(mail) {
		for _, kind := range kinds {
			for part := range maxParts {
				step, err := d.Posts.LastReplyStep(ctx, events.ReplyBody{Handle: handle, EventID: id, Kind: dialogue.Label(kind, part)})
				if err != nil {
					return nil, err
				}
				if step == nil {
					break
				}
				steps = append(steps, step)
			}
			if len(steps) > 0 {
				return steps, nil
			}
		}
	}
	return nil, nil
}
