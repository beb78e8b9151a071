package jobhost

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/job/coding"
	"github.com/seat-tenure/tenure/internal/lib/logsafe"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/turn"
)

const (
	maxStops   = 4 // of one seat at a time; each may run a provider
	minBackoff = 250 * time.Millisecond
	maxBackoff = 15 * time.Second
)

// reconcile starts all that follows from the record of a job.
func (s *seat) reconcile(key string) {
	s.launcher.Follow(key)
	s.startEffects(key)

	j := s.get(key)
	s.launcher.WakePlacer(j)
	if j.Taking != nil || j.Deferred {
		s.posts.releaseHeld(j)
		s.wakeDeferred(j.Conversation)
	}
}

// startEffects starts the effects that a job owes. Each has its own goroutine, so that a provider that hangs
// delays no resume and no answer.
func (s *seat) startEffects(key string) {
	if s.get(key).Kind == "" {
		return
	}
	var fresh []job.Effect
	changed := false
	s.track(key, func(t *tracked) {
		now := holds(s.jobs())
		changed, s.holds = !maps.Equal(now, s.holds), now
		if t.busy == 0 {
			owed := job.Due(s.get(key))
			fresh = slices.DeleteFunc(slices.Clone(owed), func(e job.Effect) bool { return slices.Contains(t.started, e) })
			t.started = owed
		}
	})
	if changed {
		s.Changed(s.handle())
	}
	for _, e := range fresh {
		s.spawn(func(ctx context.Context) { s.insist(ctx, key, e) })
	}
}

// occupy keeps a job's effects from starting until release is called. So a stop never overtakes a start.
func (s *seat) occupy(key string) (release func()) {
	s.track(key, func(t *tracked) {
		owed := job.Owed(s.get(key)) // an effect that is done may be owed anew, under the same name
		t.busy, t.started = t.busy+1, slices.DeleteFunc(t.started, func(e job.Effect) bool { return !slices.Contains(owed, e) })
	})
	return func() {
		s.track(key, func(t *tracked) { t.busy-- })
		s.reconcile(key)
	}
}

func (s *seat) occupied(key string) (is bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.tracked[key] != nil && s.tracked[key].busy > 0
}

// spawn runs fn beside the seat once that is established. Down cancels it and waits for it.
func (s *seat) spawn(fn func(context.Context)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.life.Err() != nil {
		return
	}
	s.effects.Go(func() {
		select {
		case <-s.life.Done():
		case <-s.established:
			fn(s.life)
		}
	})
}

// insist repeats an effect until it is recorded as performed, is no longer owed, or the tenure ends.
func (s *seat) insist(ctx context.Context, key string, e job.Effect) {
	for pauses, first := retry.Backoff(minBackoff, maxBackoff), true; ; first = false {
		j := s.get(key)
		if !slices.Contains(job.Due(j), e) {
			return
		}
		err := s.perform(ctx, j, e)
		if err == nil || errors.Is(err, errGivenUp) {
			err = s.performed(ctx, j, e, err)
		}
		if err == nil || errors.Is(err, runner.ErrFenced) || !retry.Sleep(ctx, pauses.NextBackOff()) {
			return
		}
		if first && !errors.Is(err, errOvertaken) {
			s.log(j).Warn("job_effect_delayed", "effect", e.Kind, "err", logsafe.Own(s.log(j), err))
		}
	}
}

// performed records an effect that was performed from the record then. After an error it is performed again.
func (s *seat) performed(ctx context.Context, then job.Record, e job.Effect, result error) error {
	if e.Kind == job.Resend {
		return s.resent(ctx, then, e)
	}

	// First the other takings, so that a crash in between repeats it.
	if e.Kind == job.PostReply && result == nil && job.Message(then, e.N).Answers {
		if err := s.answerEarlier(ctx, then, job.AnswerOf(job.Message(s.get(then.Key), e.N))); err != nil {
			return err
		}
	}

	_, err := s.update(ctx, then.Key, func(j job.Record) (job.Record, bool, error) { return s.after(j, e, result) })

	return err
}

// perform is Perform with a bound on the stops under way, with posts in order, and with the results of jobs ahead of kept mail.
func (s *seat) perform(ctx context.Context, j job.Record, e job.Effect) error {
	if e.Kind == job.Post || e.Kind == job.PostReply {
		return s.posts.send(ctx, j, e)
	}

	if e.Kind == job.Publish { // an ended job does not owe it, so Perform never meets it
		return s.launcher.Publish(ctx, j)
	}

	if e.Kind == job.AskSeats { // likewise
		return s.askSeats(ctx, j)
	}

	if e.Kind == job.Resend {
		if err := s.wakeBeforeMail(ctx, j.Conversation); err != nil {
			return err
		}
	}

	if e.Kind == job.Stop {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case s.slots <- struct{}{}:
			defer func() { <-s.slots }()
		}
	}
	return s.Perform(ctx, s.tenure, j, e)
}

// Perform makes one try at an effect that the stored record j owes. The seat need not be up.
func (d *Deps) Perform(ctx context.Context, t commands.Tenure, j job.Record, e job.Effect) error {
	switch e.Kind {
	case job.Complete:
		c := completion(t, j.Mail[e.N].EventIDs, j.Mail[e.N].Attempts)
		c.Reply, c.Next = job.Reply(j.ID()), job.FinishedID(j.ID())
		c.Detail = detail(j, "")
		c.DigestsByID = j.Mail[e.N].Digests
		if e.N == 0 && j.Previous == "" { // the node died before it recorded the turn that began the job
			if c.Detail.Root = j.Baggage.Hops == 0; j.Sender != "" {
				c.Detail.From = []string{j.Sender}
			}
		}
		return d.Worker.Ledger.Complete(ctx, t, c)
	case job.Wake:
		data, _ := json.Marshal(wakeUp{j.ID(), e.N}) // a string and a number always encode
		_, err := d.Shell.Send(ctx, events.Mail{
			Handle: j.Handle, Mailbox: events.Control, ID: job.FinishedID(j.ID()), Type: events.JobFinished,
			Time: utcNow(), Source: string(t.Owner), Data: data,
		})
		d.Changed(j.Handle)
		return err
	case job.GiveUp:
		m := job.OverdueMail(j)
		m.Time = utcNow()

		return d.Worker.Send(ctx, m)
	case job.Close:
		return d.close(ctx, t, j)
	case job.Post, job.PostReply:
		return d.post(ctx, t, j, e, d.Worker.Deliver)
	case job.Transcribe, job.Resend:
		return d.performMessage(ctx, t, j, e)
	default:
		if err := d.Coding.BeforeStop(ctx, t, erasures{d}, j, e.Sandbox); err != nil {
			return err
		}
		return d.Coding.Sandboxes.Stop(ctx, coding.Ref(j, e.Sandbox))
	}
}

func completion(t commands.Tenure, ids []string, attempts int) events.TurnCompleted {
	return events.TurnCompleted{
		Handle: t.Lease.ID, EventIDs: ids, WorkKey: turn.WorkKey(ids), Epoch: t.Epoch, Owner: t.Owner,
		Outcome: events.OutcomeDone, Attempts: attempts,
	}
}

// detail keeps a completion that no turn wrote in the job's chain and conversation.
func detail(j job.Record, mailType string) *events.TurnDetail {
	return &events.TurnDetail{Chains: []string{j.Baggage.Chain}, Conversation: j.Conversation, Type: mailType}
}

// result returns what became of the job's work, as the completion of the mail id.
func (d *Deps) result(ctx context.Context, t commands.Tenure, j job.Record, id string) (c events.TurnCompleted, err error) {
	c = completion(t, []string{id}, j.Attempts)
	c.Why, c.Next, c.Detail = j.Failure, j.Awaits, detail(j, events.JobFinished)
	if j.Next != "" {
		c.Next = job.FinishedID(j.Next)
	}
	switch {
	case j.End == events.JobCancelled:
		c.Outcome = events.OutcomeStopped
	case j.End != events.JobCompleted && j.State != events.JobWaiting:
		c.Outcome, c.Why = events.OutcomeFailed, cmp.Or(c.Why, string(j.End))
	}
	c.Reply, err = d.reader().Load(ctx, j, j.Reply)
	return c, err
}

// close tells the seats that asked, and the ledger, how the job ended, and erases what the agent would resume from.
func (d *Deps) close(ctx context.Context, t commands.Tenure, j job.Record) error {
	c, err := d.result(ctx, t, j, job.FinishedID(j.ID()))
	if err != nil {
		return err
	}
	if j.End == events.JobCompleted && c.Next == "" {
		c.Detail.Run = d.runOf(j.Handle, j)
	}

	err = turn.Answer(j.Handle, j.Questions, j.Baggage, c, func(m events.Mail, q events.OpenQuestion) error {
		err := d.Worker.Send(ctx, m)
		if err != nil {
			d.Log.Warn("question_not_answered", "seat", j.Handle, "epoch", t.Epoch, "question", q.ID, "asker", q.From, "err", err)
		}
		return err
	})
	if err = cmp.Or(err, context.Cause(ctx)); err == nil {
		err = d.Worker.Ledger.Complete(ctx, t, c)
	}
	for _, v := range job.Contexts(&j) {
		for _, digest := range v.Parts {
			if err == nil {
				err = erase(ctx, d.Store, d.Store.Subjects().JobPart(j.Handle, j.Key, digest))
			}
		}
	}
	if err != nil || job.KeepsCheckpoint(j) {
		return err
	}

	return d.Coding.DropCheckpoint(ctx, j)
}
