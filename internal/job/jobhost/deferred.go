package jobhost

import (
	"context"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// Defer has the job wait until a person gives its conversation back.
func (d *dueJob) Defer(ctx context.Context) error {
	_, err := d.change(ctx, func(j job.Record) job.Record { return job.Defer(j, utcNow()) })
	return err
}

// wakeDeferred makes the jobs due again that have waited for a conversation, if the agent has that now. If it fails, the
// next pruning calls it again.
func (s *seat) wakeDeferred(conversation string) {
	jobs := s.jobs()
	if slices.ContainsFunc(takingsOf(jobs, conversation), func(j *job.Record) bool { return job.Taken(*j) || job.Untranscribed(*j) }) {
		return
	}
	for _, j := range jobs {
		if j.Deferred && j.State == events.JobReady && j.Conversation == conversation {
			s.spawn(func(ctx context.Context) {
				_, _ = s.store(ctx, job.Ready(*j, utcNow()), j.Change) // a conflict means that it has changed anyway
				s.startEffects(j.Key)
			})
		}
	}
}

// wakeBeforeMail returns once each job of a conversation that is due has its control mail, which a seat reads before its inbox.
// Kept mail is sent only then, or the agent would answer it as if an approved call still waited.
func (s *seat) wakeBeforeMail(ctx context.Context, conversation string) error {
	jobs := s.jobs()
	if conversation == "" || taking(jobs, conversation) != nil { // the mail is only kept again
		return nil
	}

	if slices.ContainsFunc(takingsOf(jobs, conversation), func(j *job.Record) bool { return job.Untranscribed(*j) }) {
		return errOvertaken
	}

	for _, j := range jobs {
		if j.Conversation != conversation || j.State != events.JobReady || j.Claim != 0 {
			continue
		}
		if j.Deferred {
			s.wakeDeferred(conversation)
			return errOvertaken
		}
		if err := s.Perform(ctx, s.tenure, *j, job.Effect{Kind: job.Wake, N: j.Round}); err != nil {
			return err
		}
	}

	return nil
}
