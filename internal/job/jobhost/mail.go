package jobhost

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/turn"
)

// Any implements turn.Jobs.
func (h *Host) Any(handle string) bool { return len(h.Records.Jobs(handle)) > 0 }

// Take implements turn.Jobs.
func (h *Host) Take(ctx context.Context, seq uint64, mail events.Mail) (taken bool, err error) {
	if mail.AnswersJob() {
		return true, h.of(mail.Handle).collect(ctx, mail)
	}

	jobs := h.Records.Jobs(mail.Handle)
	if slices.ContainsFunc(jobs, func(j *job.Record) bool { return !job.TraitsOf(j.Kind).Hidden && job.Names(j, mail.ID) }) {
		return true, nil
	}
	if len(jobs) == 0 || mail.Conversation == "" {
		return false, nil
	}
	c := h.Company()
	human, ok := c.HumanOf(mail.Sender)
	if !ok {
		return false, nil
	}
	answers := func(j job.Record) bool {
		j.To = approval.Decider(c, j)
		return job.AnsweredBy(j, mail, seq, human, approval.Rights(c, j).Deputies...) && mayReach(c, j, mail.Baggage)
	}
	asking := slices.DeleteFunc(slices.Clone(jobs), func(j *job.Record) bool { return !answers(*j) })
	slices.SortStableFunc(asking, func(a, b *job.Record) int {
		return cmp.Or(cmp.Compare(a.AnswerAfter, b.AnswerAfter), a.Since.Compare(b.Since))
	})
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	s := h.of(mail.Handle)
	digests := h.Worker.Hooks.Digests.Of(ctx, mail)
	for _, oldest := range asking {
		_, err := s.update(ctx, oldest.Key, func(j job.Record) (_ job.Record, _ bool, err error) {
			if taken = job.Names(&j, mail.ID); taken || !answers(j) {
				return j, false, nil
			}
			j.To = approval.Decider(c, j)
			j, err = job.AnswerByMail(j, mail, human, utcNow())
			if taken = err == nil; taken {
				j.Mail[len(j.Mail)-1].Digests = digests
			}
			return j, taken, err
		})
		if errcode.Is(err, errcode.BadArguments) { // it gets a turn like other mail
			s.log(*oldest).Warn("job_answer_refused", "event", mail.ID, "err", err)
			return false, nil
		}
		if err != nil || taken {
			return err == nil, err
		}
	}
	return false, nil
}

// writeTimeout bounds a write for which the seat's loop waits outside a turn.
const writeTimeout = 30 * time.Second

// Continues implements turn.Jobs.
func (h *Host) Continues(mail events.Mail) (events.Baggage, bool) {
	switch j := continuationOf(h.Records.Jobs(mail.Handle), mail.ID); {
	case j == nil:
		return events.Baggage{}, false
	case j.Baggage.Shared: // its conversation may be the one that its question began, which is no customer's
		return j.Baggage, true
	default:
		return h.withScope(*j).Baggage, true
	}
}

// AwaitedAtBackup implements turn.Jobs.
func (h *Host) AwaitedAtBackup(mail events.Mail) bool {
	j := continuationOf(h.Records.Jobs(mail.Handle), mail.ID)
	return j != nil && !j.Restored.IsZero()
}

func continuationOf(jobs []*job.Record, answer string) *job.Record {
	for _, j := range jobs {
		if j.Kind == events.JobContinuation && j.Awaits == answer {
			return j
		}
	}
	return nil
}

// wakeUp is the data of control mail of type events.JobFinished. What the agent reads comes from the record, so
// forged mail can neither approve a call nor change an answer.
type wakeUp struct {
	Job   string `json:"job"`
	Round int    `json:"round"`
}

// Receive implements turn.Jobs.
func (h *Host) Receive(ctx context.Context, seq uint64, mail events.Mail) (turn.DueJob, error) {
	s := h.of(mail.Handle)
	var report sandbox.Report
	var wake wakeUp
	switch {
	case mail.Type == sandbox.ReportType && json.Unmarshal(mail.Data, &report) == nil:
		return nil, s.launcher.Reported(ctx, report)
	case mail.Type == events.JobFinished && json.Unmarshal(mail.Data, &wake) == nil:
		key, _ := events.JobKey(wake.Job)
		if j := s.get(key); job.Accepts(j, wake.Round, seq) {
			return &dueJob{s, j, seq}, nil
		}
		return nil, nil
	}
	return nil, errcode.New(errcode.BadArguments, "this mail of type %q is not a report on a job; send it to the seat's inbox", mail.Type)
}

// dueJob implements turn.DueJob.
type dueJob struct {
	*seat
	j   job.Record // when the message was read
	seq uint64
}

func (d *dueJob) ID() string { return d.j.ID() }

func (d *dueJob) Trigger() (events.Mail, bool) {
	return ResultMail(d.withScope(d.j)), !job.LaunchDue(d.j)
}

// Calls implements turn.DueJob.
func (d *dueJob) Calls() (makes, stores bool) {
	return d.j.Approved && !d.j.Spent, d.j.Spent && d.j.Outcome == ""
}

// Mail implements turn.DueJob.
func (d *dueJob) Mail() (ids []string) {
	for _, m := range d.j.Mail {
		ids = append(ids, m.EventIDs...)
	}

	return ids
}

// withScope returns j with the scope in which it resumes. Its work may have begun in a memory that was not divided yet.
func (d *Deps) withScope(j job.Record) job.Record {
	if j.Baggage.Scope == "" && d.Worker.Scope != nil {
		isRole := func(handle string) bool { _, known := d.Company().Role(handle); return known }
		j.Baggage = j.Baggage.In(d.Worker.Scope(job.Cause(j, isRole)))
	}

	return j
}

// ResultMail returns the mail, without its data, with which the agent of a decided job resumes.
func ResultMail(j job.Record) events.Mail {
	return events.Mail{
		Handle: j.Handle, Mailbox: events.Control, ID: job.FinishedID(j.ID()), Type: events.JobFinished, Time: j.Since,
		Conversation: j.Conversation, Sender: j.Sender, SenderName: j.SenderName, Questions: j.Questions, Baggage: j.Baggage,
	}
}

// change updates the job if this message still continues it, and reports whether it does.
func (d *dueJob) change(ctx context.Context, fn func(job.Record) job.Record) (current bool, err error) {
	position, err := d.update(ctx, d.j.Key, func(j job.Record) (job.Record, bool, error) {
		return fn(j), job.Accepts(j, d.j.Round, d.seq), nil
	})
	return position > 0, err
}

func (d *dueJob) Claim(ctx context.Context) (err error) {
	if d.j.Claim != d.seq {
		_, err = d.change(ctx, func(j job.Record) job.Record { j.Claim = d.seq; return j })
	}
	return err
}

func (d *dueJob) Stick(ctx context.Context, why string) error {
	_, err := d.change(ctx, func(j job.Record) job.Record { return job.Stick(j, why, utcNow()) })
	return err
}

// Launch implements turn.DueJob.
func (d *dueJob) Launch(ctx context.Context) error {
	defer d.occupy(d.j.Key)()
	if _, known := d.Company().Role(d.handle()); !known { // the job waits for the seat's return or retirement
		return fmt.Errorf("the company has no seat %q any more", d.handle())
	}
	next, err := d.launcher.Prepare(ctx, d.j)
	if errors.Is(err, events.ErrNotFound) { // retrying would block the seat's other control mail
		return d.Stick(ctx, err.Error())
	}
	if err != nil {
		return err
	}

	writing, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	var current bool
	err = d.floors.with(writing, d.j.Conversation, 1, func() (err error) {
		current, err = d.change(writing, func(j job.Record) job.Record {
			if taking(d.jobs(), j.Conversation) != nil {
				return job.Defer(j, utcNow())
			}
			return next.Launch(j)
		})
		return err
	})
	if current {
		d.launcher.Start(ctx, d.j.Key, next.Input)
	}

	return err
}
