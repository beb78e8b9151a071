package graph

import (
	"context"
	"errors"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

// What one request reads of open mail, at most. Each message is a read of the log's leader.
const (
	maxOpenWaiting = 1000
	maxOpenParked  = 200
	maxOpenKept    = 500 // mail that jobs keep for people
	maxOpenBytes   = 16 << 20
)

// openReader collects the open work of some seats.
type openReader struct {
	deps    *Deps
	only    *conversation.ID // nil for all conversations
	open    conversation.Open
	takings []*job.Summary // that are open, oldest first
	bytes   int
	partial bool
}

// newestKept is how much of the mail that is kept for a person tells the customer's question. Some may be an operator's.
const newestKept = 3

// openWork reads waiting mail, parked mail and jobs. known is false if it had to leave out mail.
func (q queryResolver) openWork(ctx context.Context, seats func(string) bool, only *conversation.ID) (_ conversation.Open, known bool, _ error) {
	return q.openWorkWith(ctx, seats, only, newestKept)
}

// openWorkWith is openWork with that many of the newest mails that each taking keeps.
func (q queryResolver) openWorkWith(ctx context.Context, seats func(string) bool, only *conversation.ID, kept int) (_ conversation.Open, known bool, _ error) {
	c, _ := q.deps.Company.Company()
	var handles []string
	for _, role := range c.Roles {
		if role.Kind == company.Agent && seats(role.Handle) {
			handles = append(handles, role.Handle)
		}
	}
	r := &openReader{deps: q.deps, only: only}
	hersOnly := callerOf(ctx).role == RoleDecide
	if hersOnly && only == nil { // other conversations would be counted
		handles = nil
	}
	if err := r.readWaiting(ctx, handles); err != nil {
		return r.open, false, err
	}
	if err := r.readParked(ctx, handles); err != nil || q.deps.Jobs == nil {
		return r.open, !r.partial, err
	}
	jobs, err := q.deps.Jobs.Summaries(ctx)
	for _, j := range jobs {
		if j.State == events.JobEnded && !j.Asks {
			continue
		}
		if !seats(j.Handle) || !r.wants(j.Handle, j.Thread.Conversation, "") || (hersOnly && !q.isWithCaller(ctx, j)) {
			continue
		}

		r.open.AddJob(j)
		if j.Taken() && j.Taking.Newest > 0 {
			r.takings = append(r.takings, j)
		}
	}
	if err == nil && kept > 0 {
		err = r.readKept(ctx, kept)
	}
	return r.open, !r.partial, err
}

// readKept reads up to each of the newest mails that wait in a taking, and begins with the newest taking.
func (r *openReader) readKept(ctx context.Context, each int) error {
	left := maxOpenKept
	for _, s := range slices.Backward(r.takings) {
		if left <= 0 || r.bytes > maxOpenBytes {
			r.partial = true
			return nil
		}
		j, err := r.deps.Jobs.Get(ctx, s.Handle, s.ID())
		if err != nil && !errcode.Is(err, errcode.UnknownJob) { // else it was erased
			return err
		}
		waiting := slices.DeleteFunc(slices.Clone(job.Messages(j)), func(m events.JobMessage) bool { return m.IsReply() || m.Done })
		for _, m := range newest(waiting, each) {
			mail, found, err := r.deps.said(ctx, j, m)
			if err != nil {
				return err
			}
			left--
			if found {
				r.bytes += len(mail.Data)
				r.open.AddKept(mail)
			}
		}
	}
	return nil
}

// newest returns the last n items.
func newest[T any](items []T, n int) []T { return items[max(len(items)-n, 0):] }

// said reads a message of a taking. found is false if it was erased.
func (d *Deps) said(ctx context.Context, j job.Record, m events.JobMessage) (_ events.Mail, found bool, _ error) {
	mail, err := d.Jobs.Said(ctx, j, m)
	if errors.Is(err, events.ErrNotFound) {
		return mail, false, nil
	}
	return mail, err == nil, err
}

func (r *openReader) wants(handle, key, mail string) bool {
	return r.only == nil || *r.only == conversation.IDOf(handle, key, mail)
}

func (r *openReader) add(m conversation.Message) {
	if !r.wants(m.Handle, m.Conversation, m.ID) {
		return
	}
	if r.bytes += len(m.Data); r.bytes > maxOpenBytes {
		r.partial = true
		return
	}
	r.open.AddMail(m)
}

func (r *openReader) readWaiting(ctx context.Context, handles []string) error {
	if !r.deps.Ended.IsZero() { // an export has no MAIL
		r.partial = true
		return nil
	}
	if len(handles) > 1 {
		kept, err := r.deps.Mailboxes.Kept(ctx, handles)
		if err != nil {
			return err
		}
		handles = slices.DeleteFunc(slices.Clone(handles), func(h string) bool { return kept[h].Oldest.IsZero() })
		slices.SortStableFunc(handles, func(a, b string) int { return kept[a].Mails - kept[b].Mails })
	}
	left := maxOpenWaiting
	for i, handle := range handles { // the shortest inbox first, so that a long one gets what the others leave
		n, err := r.readInbox(ctx, handle, left/(len(handles)-i))
		if err != nil {
			return err
		}
		left -= n
	}
	return nil
}

// readInbox reads up to limit messages, and returns how many.
func (r *openReader) readInbox(ctx context.Context, handle string, limit int) (n int, _ error) {
	for after := uint64(0); n < limit && r.bytes <= maxOpenBytes; {
		mail, cursor, more, _, err := r.deps.Inboxes.Waiting(ctx, handle, after, min(limit-n, maxWaiting))
		if err != nil {
			return n, err
		}
		for _, w := range mail {
			after = w.Message.Seq
			w.Mail.Baggage.Chain = w.Mail.ChainAt(after)
			m := conversation.Message{Mail: w.Mail, At: w.Message.At, State: outcome.Queued}
			if why := lastErrorOf(cursor, after, nil).Why; why != nil {
				m.State, m.Why = outcome.Failed, *why
			}
			if w.Open.Running && w.Open.Run == "" {
				m.State = outcome.Working
			}
			r.add(m)
		}
		if n += len(mail); !more || len(mail) == 0 {
			return n, nil
		}
	}
	r.partial = true
	return n, nil
}

func (r *openReader) readParked(ctx context.Context, handles []string) error {
	var all []projections.Parked
	err := readingOf(ctx).read(ctx, func(reader projections.Reader) error {
		for _, handle := range handles {
			if n, err := reader.ParkedCount(handle); err != nil {
				return err
			} else if n == 0 {
				continue
			}
			page, err := reader.Parked(handle, false, 0, maxOpenParked)
			if err != nil {
				return err
			}
			all, r.partial = append(all, page.Items...), r.partial || page.More
		}
		return nil
	})
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(p projections.Parked) bool { return !r.wants(p.Handle, p.Conversation, p.EventID) })
	slices.SortFunc(all, func(a, b projections.Parked) int { return b.At.Compare(a.At) })
	r.partial = r.partial || len(all) > maxOpenParked
	for _, p := range all[:min(len(all), maxOpenParked)] {
		record, err := r.deps.Inboxes.Parked(ctx, p.Position)
		if err != nil && !errors.Is(err, events.ErrNotFound) { // else it was erased
			return err
		}
		if e, is := record.Event.(events.MailParked); is {
			// Mail that cannot be decoded has no type, and so no conversation.
			mail, _ := events.DecodeMail(r.deps.Subjects, events.Message{Subject: r.deps.Subjects.Mail(e.Handle, e.Mailbox), Header: e.Header, Data: e.Data})
			mail.Baggage.Chain = mail.ChainAt(e.MailSeq)
			r.add(conversation.Message{Mail: mail, At: p.At, State: outcome.Failed, Why: p.Reason, Parked: p.Position})
		}
	}
	return nil
}
