package jobhost

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/turn"
)

const (
	owedPoll = 20 * time.Millisecond
	// erasingPoll is how often a reply that an erasure has stopped looks whether its job has ended.
	erasingPoll = 250 * time.Millisecond
	// tellFor bounds how long an erasure waits for a post to other customers.
	tellFor = 2 * time.Second

	allWrites = 1 << 30 // the size of seat.writes
)

// Erase ends the jobs with some keys of a seat that this node holds at epoch, waits until their sandboxes are deleted,
// and removes them.
func (h *Host) Erase(ctx context.Context, handle string, epoch uint64, erased func(key string) bool) error {
	s := h.of(handle)
	if s == nil || s.tenure.Epoch != epoch {
		return changingHands(handle)
	}
	var keys []string
	for _, j := range s.jobs() {
		if !erased(j.Key) {
			continue
		}
		keys = append(keys, j.Key)
		if err := s.endErased(ctx, j.Key); err != nil {
			return err
		}
	}
	for _, key := range keys {
		for owed := job.Owed(s.get(key)); len(owed) > 0; owed = job.Owed(s.get(key)) {
			if !retry.Sleep(ctx, owedPoll) {
				return fmt.Errorf("%w: %s still has to %s", events.ErrBusy, s.get(key).ID(), owed[0].Kind)
			}
		}
		if err := s.launcher.AwaitFollowers(ctx, key); err != nil { // or steps and a checkpoint could be stored after the erasure
			if s.life.Err() != nil {
				err = changingHands(handle)
			}
			return fmt.Errorf("%w: a launch of %s is still being followed: %w", events.ErrBusy, s.get(key).ID(), err)
		}
		if h.of(handle) != s { // then the job seemed to owe nothing because it is gone from here
			return changingHands(handle)
		}
		if err := s.dropForGood(ctx, key); err != nil {
			return err
		}
	}
	if err := s.writes.Acquire(ctx, allWrites); err != nil {
		return fmt.Errorf("%w: a job is still being stored: %w", events.ErrBusy, err)
	}
	defer s.writes.Release(allWrites)
	return s.dropUnfinished(ctx, s.tenure, s.needs)
}

// erasing reports whether an erasure that is under way has named a chain.
func (d *Deps) erasing(chain string) bool {
	return d.Worker.Erasures != nil && d.Worker.Erasures.ErasingChain(chain)
}

// needs reports whether a job has a part, or would have it if a write landed late.
func (s *seat) needs(key, digest string) bool {
	if job.HasPart(s.get(key), digest) {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.tracked[key]
	return t != nil && t.promised[digest]
}

// dropUnfinished erases the parts of jobs whose holders died before they stored the record, or the version of it that
// names them. Nothing says whose those are, and no tenure before t can store a record any more.
func (d *Deps) dropUnfinished(ctx context.Context, t commands.Tenure, needed func(key, digest string) bool) error {
	inUse := func(_, key, digest string) bool { return needed(key, digest) }
	return d.dropOrphans(ctx, t.Lease.ID, inUse, func(part events.Message) bool {
		r, err := events.Decode(d.Store.Subjects(), part)
		return err == nil && r.Meta.Epoch < t.Epoch
	})
}

// EraseUnheld is Erase and Unsay on a borrowed lease, except that it stores no end of an erased job. shell must write as the
// lease's owner.
func (h *Host) EraseUnheld(ctx context.Context, shell *commands.Shell, t commands.Tenure, erased, hers func(string) bool) error {
	x, err := (&Retirer{host: h, shell: shell}).open(ctx, t)
	if err != nil {
		return err
	}
	jobs, stored := map[string]job.Record{}, map[string]job.Record{}
	_, err = h.reader().Scan(ctx, t.Lease.ID, func(j job.Record) {
		stored[j.Key] = j
		if erased(j.Key) {
			jobs[j.Key] = j
		}
	})
	if err == nil {
		err = h.dropUnfinished(ctx, t, func(key, digest string) bool { return job.HasPart(stored[key], digest) })
	}
	for _, j := range jobs {
		if err == nil {
			err = x.erase(ctx, j, stored)
		}
	}
	if err != nil {
		return err
	}

	maps.DeleteFunc(stored, func(key string, _ job.Record) bool { return erased(key) })

	return x.unsay(ctx, stored, hers)
}

// erase ends and removes one of the stored jobs.
func (x *retiring) erase(ctx context.Context, j job.Record, stored map[string]job.Record) error {
	for _, later := range stored { // see endPrevious
		if job.SuspendedOn(j, later) {
			j = job.Succeed(j, later.ID(), utcNow())
		}
	}

	next, err := x.takeForOthers(ctx, j, stored)
	if err != nil {
		return err
	}
	if err := x.deps.tellOthers(ctx, x.tenure, j, next); err != nil {
		return err
	}

	j, _ = job.Erase(job.Moved(j, next), utcNow())
	for len(job.Owed(j)) > 0 {
		e := job.Owed(j)[0]
		if j, _, err = x.deps.after(j, e, x.deps.Perform(ctx, x.tenure, j, e)); err != nil {
			return err
		}
	}

	// The erasure itself finds only the versions that have her mail, and would revive an earlier one.
	return eraseJob(ctx, x.deps.Store, j.Handle, j.Key)
}

// Erase ends a job whose resume may not run, because it is in an erased customer's work.
func (d *dueJob) Erase(ctx context.Context) error {
	d.track(d.j.Key, func(t *tracked) { t.resumes = false }) // or it would wait for its own attempt
	return d.endErased(ctx, d.j.Key)
}

// endErased ends a job that has an erased customer's mail. It cannot go on for others: nothing says which part of its
// context or of its request is hers.
func (s *seat) endErased(ctx context.Context, key string) error {
	if err := s.takeForOthers(ctx, key); err != nil {
		return err
	}
	return s.endMoved(ctx, key)
}

// endMoved is endErased for a job whose successor is stored, if it needs one.
func (s *seat) endMoved(ctx context.Context, key string) error {
	if err := s.tellOthers(ctx, s.tenure, s.get(key), s.get(job.SuccessorKey(key))); err != nil {
		return err
	}
	_, err := s.update(ctx, key, func(j job.Record) (job.Record, bool, error) {
		next, changed := job.Erase(job.Moved(j, s.get(job.SuccessorKey(key))), utcNow())
		moved := len(job.Owed(next)) < len(job.Owed(j))
		return next, changed || moved, nil
	})
	return err
}

// tellOthers tells those who wait for an erased job on behalf of other customers, unless its successor will answer them. It is
// safe to repeat.
func (d *Deps) tellOthers(ctx context.Context, t commands.Tenure, j, successor job.Record) error {
	if job.HasWork(successor) {
		return nil
	}

	for _, q := range j.Questions.Owed {
		if err := d.answerOther(ctx, j, q); err != nil {
			return fmt.Errorf("answer %s: %w", q.From, err)
		}
	}
	return d.postToOthers(ctx, t, j)
}

// answerOther tells a seat that its question gets no reply, unless the question is erased too. The job knows only one
// chain, so the context that the seat has kept for the answer says whose question it is.
func (d *Deps) answerOther(ctx context.Context, j job.Record, q events.OpenQuestion) error {
	erasures := d.Worker.Erasures
	if j.Closed || erasures == nil || erasures.HasMail(j.Handle, q.ID) {
		return nil
	}
	key, ofJob := events.JobKey(q.Job)
	if !ofJob {
		key = events.RowKey(events.AnswerID(j.Handle, q.ID))
	}
	asker, err := d.reader().Newest(ctx, q.From, key)
	if errors.Is(err, events.ErrNotFound) {
		return nil
	}
	if err != nil || erasures.HasChain(asker.Baggage.Chain) {
		return err
	}
	one := events.Questions{Asked: j.Questions.Asked, Owed: []events.OpenQuestion{q}}
	return turn.Answer(j.Handle, one, asker.Baggage, events.TurnCompleted{Why: job.WhyShared + "; some of it may have been done"},
		func(m events.Mail, _ events.OpenQuestion) error { return d.Worker.Send(ctx, m) })
}

// postToOthers posts that an open job is cancelled, if several customers wait for it at one address, as in a chat's
// thread. An address that reaches one of them alone may be that of the erased customer, and gets nothing.
func (d *Deps) postToOthers(ctx context.Context, t commands.Tenure, j job.Record) error {
	if !job.Awaited(j) || j.Baggage.ReplyTo == "" { // nobody waits for an escalation once a person's reply is delivered
		return nil
	}
	senders, err := d.sendersOf(ctx, j)
	if err != nil || len(senders) < 2 || slices.Contains(senders, identity.Recipient(j.Baggage.ReplyTo)) {
		return err
	}
	j = job.End(j, events.JobCancelled, job.WhyMayBeDone, utcNow())
	j.Baggage.Chain = "" // nothing is posted in an erased chain

	m := job.Apology(j.Handle, job.FinishedID(j.ID()), j.Conversation, "", j.Baggage)
	posting, cancel := context.WithTimeout(ctx, tellFor)
	defer cancel()
	// An open job has no reply to load, so this fails only when time is up.
	err = d.post(posting, t, j, job.Effect{Kind: job.Post, ID: m.ID}, d.Worker.Deliver)
	if err == nil || ctx.Err() != nil {
		return context.Cause(ctx)
	}

	// The job is about to go, so the inbox takes the post over. It has the same id there, and is sent once.
	m.Time = utcNow()
	_, err = d.Shell.Send(ctx, m) // Worker.Send refuses a removed seat

	return err
}

// sendersOf lists who has written the mail that a job keeps. It leaves out seats, and the mail of a conversation that
// is erased whole.
func (d *Deps) sendersOf(ctx context.Context, j job.Record) (senders []string, _ error) {
	c, erasures := d.Company(), d.Worker.Erasures
	for _, v := range job.Contexts(&j) {
		var kept joiners // the job's own context has its mail under the same key
		data, err := d.reader().Load(ctx, j, *v)
		if err != nil && !errors.Is(err, events.ErrNotFound) {
			return nil, err
		}
		_ = json.Unmarshal(data, &kept) // a context that is lost or damaged must not keep the job from being erased
		for _, e := range kept.Events {
			role, known := c.Role(e.Sender)
			skip := e.Sender == "" || known && role.Kind == company.Agent || erasures != nil && erasures.HasMail(j.Handle, e.ID)
			if !skip && !slices.Contains(senders, e.Sender) {
				senders = append(senders, e.Sender)
			}
		}
	}
	return senders, nil
}
