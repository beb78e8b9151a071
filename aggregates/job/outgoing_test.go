package job_test

import (
	"errors"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func TestWhenAPostMayLeave(t *testing.T) {
	reply := job.Outgoing{ID: "m", Voice: job.AgentReply, Written: now.Add(-time.Second), Seq: 5}
	old := job.Outgoing{ID: "m", Voice: job.AgentReply, Written: now.Add(-job.HoldFor), Seq: 5}
	later := func(v job.Voice) job.Outgoing {
		return job.Outgoing{ID: "later", Voice: v, Written: now.Add(time.Second)}
	}
	taken := takenBy("ada")

	for name, c := range map[string]struct {
		j    job.Record
		p    job.Outgoing
		want error
	}{
		"held":                              {taken, reply, job.ErrNotYet},
		"held for too long":                 {taken, old, job.ErrTaken},
		"returned":                          {returned(taken), reply, nil},
		"while a person's reply is sent":    {returned(replying(taken, 5)), reply, job.ErrNotYet},
		"once that has arrived":             {returned(replied(taken, 5)), reply, job.ErrTaken},
		"or was refused":                    {returned(refused(replying(taken, 5))), reply, nil},
		"for mail after her reply":          {returned(replied(taken, 4)), reply, nil},
		"a job's, after her reply":          {returned(replied(taken, 5)), later(job.AgentReply), nil},
		"a job's, behind an earlier one":    {returned(taken), later(job.AgentReply), job.ErrNotYet},
		"a notice of the agent's":           {taken, later(job.AgentNotice), job.ErrTaken},
		"an apology for cancelled work":     {taken, later(job.AgentStopped), job.ErrNotYet},
		"unless she has replied":            {replied(taken, 5), later(job.AgentStopped), job.ErrTaken},
		"that a person will answer":         {taken, later(job.EscalationNotice), nil},
		"a note behind a reply that's held": {taken, later(job.PersonReply), job.ErrNotYet},
	} {
		q := job.QueueOf([]*job.Record{&c.j}, "c", []job.Outgoing{reply})
		if got := q.Clear(c.p, now); !errors.Is(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestASlowClockDoesNotReorderPosts(t *testing.T) {
	for _, j := range []job.Record{replied(takenBy("ada"), 1), replying(takenBy("ada"), 1)} {
		j.Created = now.Add(-time.Hour)
		if next := job.QueueOf([]*job.Record{&j}, "c", nil).NextTime(now.Add(-time.Minute)); !next.After(now) {
			t.Errorf("the next post is written at %s, and the last at %s", next, now)
		}
	}
}

func TestATakingDoesNotUseUpAReplysTime(t *testing.T) {
	reply := job.Outgoing{ID: "m", Voice: job.AgentReply, Written: now, Seq: 5}
	monday := now.Add(72 * time.Hour)
	for _, j := range []job.Record{takenBy("ada"), job.Return(takenBy("ada"), "", monday)} {
		if since := job.QueueOf([]*job.Record{&j}, "c", nil).Since(reply, monday); !since.Equal(monday) {
			t.Errorf("with a taking that is %s, it counts from %s", j.State, since)
		}
	}
}

func TestARetirementPostsInOrder(t *testing.T) {
	reply := returned(replying(takenBy("ada"), 0))
	apology := job.End(job.Record{Key: "other", Conversation: "c", Baggage: reply.Baggage}, events.JobSeatRemoved, "", now.Add(time.Second))

	groups := job.InPostingOrder([]job.Record{apology, {Conversation: "c"}, reply})
	if len(groups) != 2 || len(groups[1]) != 2 || groups[1][0].Key != reply.Key {
		t.Errorf("the groups are %+v", groups)
	}
}

func TestAReplyPassesWhatIsHeldForAnotherRecipient(t *testing.T) {
	reply := job.Outgoing{ID: "reply", To: "lee", Voice: job.PersonReply, Written: now.Add(2 * time.Second)}
	q := job.QueueOf([]*job.Record{new(takenBy("ada"))}, "c", []job.Outgoing{
		{ID: "m", To: "kim", Voice: job.AgentReply, Written: now, Seq: 1},
		{ID: "note", To: "kim", Voice: job.PersonReply, Written: now.Add(time.Second)},
	})
	if err := q.Clear(reply, now); err != nil {
		t.Error(err)
	}
}

func TestAReplyThatWasMovedIsNotDeliveredYet(t *testing.T) {
	j := returned(replying(takenBy("ada"), 5))
	next := job.Successor(j, job.Customer{}, job.Messages(j)...)
	q := job.QueueOf([]*job.Record{new(job.Moved(j, next)), &next}, "c", nil)
	if err := q.Clear(job.Outgoing{ID: "m", Voice: job.AgentReply, Written: now, Seq: 5}, now); !errors.Is(err, job.ErrNotYet) {
		t.Errorf("the agent's reply: %v", err)
	}
}

func TestAnEndedJobLeadsToTheSuccessorThatHasItsWork(t *testing.T) {
	j := job.Record{Key: "j", Kind: events.JobConversation, State: events.JobEnded}
	next := job.Record{Key: job.SuccessorKey(j.Key), Mail: []events.JobMail{{EventIDs: []string{"m"}}}}
	if got := job.Moved(j, next).Next; got != next.ID() {
		t.Errorf("it leads to %q, want %s", got, next.ID())
	}
}
