package conversation

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/timing"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

// Message is mail that no completed turn has read.
type Message struct {
	events.Mail
	At     time.Time     // when it was stored, or parked
	State  outcome.State // Working, Queued or Failed
	Why    string        // its last attempt failed
	Parked uint64        // its position in DEAD; 0 while it is in the inbox
}

// Open is the work that has not ended, by conversation. Its zero value is empty.
type Open struct {
	work map[ID]*work
}

type work struct {
	mail []Message
	kept []events.Mail
	jobs []*job.Summary

	asking *job.Summary // the newest job that has ended with a question on its issue
}

func (o *Open) of(id ID) *work {
	if o.work == nil {
		o.work = map[ID]*work{}
	}
	if o.work[id] == nil {
		o.work[id] = &work{}
	}
	return o.work[id]
}

// AddMail adds waiting or parked mail, if it is of a type that runs a turn.
func (o *Open) AddMail(m Message) {
	if events.Ledgered(m.Type) {
		w := o.of(IDOf(m.Handle, m.Conversation, m.ID))
		w.mail = append(w.mail, m)
	}
}

// Mail returns the waiting and parked mail of a conversation, also that which waits only for the post of its reply.
func (o *Open) Mail(id ID) []Message { return cmp.Or(o.work[id], &work{}).mail }

// AddKept adds mail that a job keeps for a person, oldest first. Add that job too.
func (o *Open) AddKept(m events.Mail) {
	w := o.of(ID{Handle: m.Handle, Key: m.Conversation})
	w.kept = append(w.kept, m)
}

// AddJob adds a job that is open, or that has ended with a question on its issue. Jobs must be added oldest first.
func (o *Open) AddJob(j *job.Summary) {
	id := ID{Handle: j.Handle, Key: j.Thread.Conversation}
	switch {
	case id.Key == "":
	case j.Asks:
		o.of(id).asking = j
	case j.State != events.JobEnded:
		w := o.of(id)
		w.jobs = append(w.jobs, j)
	}
}

// precedence says which state a conversation with several kinds of open work has: the last.
var precedence = []outcome.State{"", outcome.Queued, outcome.Failed, outcome.Waiting, outcome.Working}

func (s *Status) note(state outcome.State, at time.Time) {
	if slices.Index(precedence, state) > slices.Index(precedence, s.State) {
		s.State = state
	}
	if at.After(s.At) {
		s.At = at
	}
}

// status describes a conversation by its open work alone. Its State is empty if that leaves the conversation as its
// newest turn did.
func (w *work) status(v View, id ID) (Status, error) {
	s := Status{ID: id, kept: w.kept}
	var parked time.Time
	for _, m := range w.mail {
		if _, done, err := v.Completion(m.Handle, m.ID); err != nil {
			return s, err
		} else if done { // and not settled yet
			continue
		}
		if s.Unanswered = append(s.Unanswered, m); m.Parked == 0 {
			s.note(m.State, m.At)
		} else if m.At.After(parked) {
			parked = m.At
		}
	}
	slices.SortStableFunc(s.Unanswered, func(a, b Message) int { return a.At.Compare(b.At) })
	var timer *job.Summary // or questions; a wait of days must hide nothing else
	for _, j := range w.jobs {
		if job.GoesOnByItself(j.Kind, j.State) {
			timer = j
			continue
		}
		s.Job = j.ID()
		s.note(outcome.OfJob(j.Kind, j.State), j.Created)
	}
	if i := slices.IndexFunc(w.jobs, (*job.Summary).Taken); i >= 0 { // whatever else is open waits for the person too
		s.Job, s.State, s.At = w.jobs[i].ID(), outcome.Waiting, timing.Later(s.At, w.jobs[i].Taking.At)
	}

	var err error
	if s.State == "" && (!parked.IsZero() || w.asking != nil) {
		err = w.noteLastTurn(v, &s, parked)
	}
	if s.State == "" && timer != nil {
		s.Job = timer.ID()
		s.note(outcome.Working, timer.Created)
	}

	return s, err
}

// noteLastTurn adds to s the parked mail and the question that no later turn has outdated.
func (w *work) noteLastTurn(v View, s *Status, parked time.Time) error {
	c, found, err := lastTurn(v, s.ID)
	switch {
	case err != nil:
	case !parked.IsZero() && (!found || c.At.Before(parked)):
		s.note(outcome.Failed, parked)
	case w.asking != nil:
		var asks bool
		if asks, err = stillAsks(v, s.ID, c, w.asking.ID()); err == nil && asks {
			s.Asking = w.asking.ID()
			s.note(outcome.Waiting, w.asking.Since)
		}
	}

	return err
}

// isOfJob reports whether a turn has replied for a job, or waits for that reply, which a view gets after the job has ended.
func isOfJob(c projections.Completion, id string) bool {
	return c.EventID == job.FinishedID(id) || c.Next == job.FinishedID(id)
}

// complete adds what a conversation's turns and mail say to the status of its open work.
func (x *Index) complete(v View, s Status) (Status, error) {
	last, found, err := x.describe(v, s.ID)
	if err != nil {
		return s, err
	}
	s.Channel = channelOf(s.ID, s.Mail, "", "")
	s.CallFailed = last.CallFailed
	for _, m := range s.unrecorded() {
		last.Title = cmp.Or(titleIn(m), last.Title)
	}
	s.Title, s.Recorded = last.Title, last.Recorded

	if found && s.State == "" {
		last.Unanswered = s.Unanswered
		return last, nil
	}
	if found {
		s.Party, s.LastTurn, s.Summary, s.Question = last.Party, last.LastTurn, last.Summary, last.Question
	}
	for _, m := range s.unrecorded() {
		if m.Type == events.A2AMessage && s.Customer != "" {
			continue
		}
		if p := partyOfMail(s.ID, m); p.fromCustomer() || s.Customer == "" {
			s.Party = p
		}
		if s.fromCustomer() && s.Customer == m.Author() {
			s.Question = Summary(wordsOf(m.Data))
		}
	}
	if n := len(s.Unanswered); n > 0 {
		s.Summary = Summary(wordsOf(s.Unanswered[n-1].Data))
	}
	return s, nil
}

// Get describes one conversation. It reports false if nothing is kept of it. While the index is being built, or cannot be
// read, it answers as FromViews does, if that finds the conversation.
func (x *Index) Get(ctx context.Context, views Views, open Open, id ID) (s Status, found bool, err error) {
	if x == nil {
		return FromViews(ctx, views, open, id)
	}
	err = x.read(ctx, func() (err error) {
		s, err = x.get(ctx, views, open, id)
		return err
	})
	if err != nil && ctx.Err() == nil {
		if s, found, _ := FromViews(ctx, views, open, id); found {
			return s, true, nil
		}
	}
	return s, s.State != "", err
}

// FromViews describes a conversation by its open work and its completions alone, so it may lack its Question.
func FromViews(ctx context.Context, views Views, open Open, id ID) (s Status, found bool, err error) {
	s, err = new(Index).get(ctx, views, open, id)
	return s, err == nil && s.State != "", err
}

func (x *Index) get(ctx context.Context, views Views, open Open, id ID) (s Status, _ error) {
	err := views(ctx, func(v View) (err error) {
		s, err = cmp.Or(open.work[id], &work{}).status(v, id)
		if err == nil {
			s, err = x.complete(v, s)
		}
		return err
	})
	return s, err
}
