package jobhost

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/turn"
)

// begunPosts has the posts that a tenure has begun and not ended. With the records of jobs, they make up a job.Queue. The zero
// value is ready for use.
type begunPosts struct {
	inherited atomic.Bool // it has those that earlier tenures left in the inbox

	mu sync.Mutex
	in map[string]map[string]begunPost // by conversation and id; guarded by mu
}

type begunPost struct {
	job.Outgoing
	delivery turn.Delivery
}

func postID(d turn.Delivery) string { return d.Completion.EventIDs[len(d.Completion.EventIDs)-1] }

// add returns p, or the post with its id that has begun already.
func (b *begunPosts) add(p begunPost) begunPost {
	b.mu.Lock()
	defer b.mu.Unlock()

	conversation := p.delivery.Conversation
	if first, begun := b.in[conversation][p.ID]; begun {
		return first
	}

	if b.in == nil {
		b.in = map[string]map[string]begunPost{}
	}
	if b.in[conversation] == nil {
		b.in[conversation] = map[string]begunPost{}
	}
	b.in[conversation][p.ID] = p

	return p
}

func (b *begunPosts) remove(d turn.Delivery) {
	b.mu.Lock()
	defer b.mu.Unlock()

	delete(b.in[d.Conversation], postID(d))
	if len(b.in[d.Conversation]) == 0 {
		delete(b.in, d.Conversation)
	}
}

func (b *begunPosts) of(conversation string) []begunPost {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Collect(maps.Values(b.in[conversation]))
}

func (s *seat) queue(conversation string) job.Queue {
	var begun []job.Outgoing
	for _, p := range s.posts.of(conversation) {
		begun = append(begun, p.Outgoing)
	}
	return job.QueueOf(s.jobs(), conversation, begun)
}

// nextTime returns the time of something that is written in a conversation now.
func (s *seat) nextTime(conversation string) time.Time {
	return s.queue(conversation).NextTime(utcNow())
}

// enqueue returns d with its place among the posts of its conversation.
func (s *seat) enqueue(d turn.Delivery, p job.Outgoing) turn.Delivery {
	d.Written = p.Written
	d.Clear = func() (time.Time, error) {
		q := s.queue(d.Conversation)
		now := utcNow()
		if s.life.Err() != nil { // the jobs may have been missing because the memory is down
			return now, changingHands(s.handle())
		}
		return q.Since(p, now), q.Clear(p, now)
	}
	return s.posts.add(begunPost{p, d}).delivery
}

// dequeue notes the end of a post. If the agent's reply was not delivered, it records that in the history.
func (s *seat) dequeue(ctx context.Context, d turn.Delivery, failed error) {
	defer s.posts.remove(d)

	if failed == nil || d.Person != "" || d.Completion.Outcome != events.OutcomeDone {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	if err := s.Turns.NoteUndelivered(ctx, s.tenure, d.Conversation, postID(d)); err != nil {
		s.Log.Warn("undelivered_reply_not_remembered", "seat", s.handle(), "err", err)
	}
}

// Enqueue gives the reply to the inbox mail at seq its place among the posts of its conversation.
func (h *Host) Enqueue(d turn.Delivery, seq uint64) turn.Delivery {
	s := h.of(d.Tenure.Lease.ID)
	if s == nil {
		return d
	}
	return s.enqueueReply(d, seq)
}

// Dequeue notes the end of a post that Enqueue has returned.
func (h *Host) Dequeue(ctx context.Context, d turn.Delivery, failed error) {
	if s := h.of(d.Tenure.Lease.ID); s != nil && d.Clear != nil {
		s.dequeue(ctx, d, failed)
	}
}

func (s *seat) enqueueReply(d turn.Delivery, seq uint64) turn.Delivery {
	c := d.Completion
	if d.Conversation == "" || c.Detail == nil { // no turn has written the apology for parked mail
		return d
	}

	p := job.Outgoing{ID: postID(d), To: job.Recipient(d.ReplyTo), Voice: job.AgentReply, Written: s.writtenAt(d), Seq: seq}
	if c.Outcome == events.OutcomeStopped {
		p.Voice = job.AgentStopped
	}

	return s.enqueue(d, p)
}

// writtenAt returns when a turn wrote its reply. A completion says only when the turn began.
func (s *seat) writtenAt(d turn.Delivery) time.Time {
	if d.Completion.Epoch == s.tenure.Epoch {
		return s.nextTime(d.Conversation)
	}
	for _, e := range s.Turns.Episodes(s.handle(), d.Conversation) {
		if e.Work() == d.Completion.WorkKey {
			return e.Ended
		}
	}
	return d.Completion.Detail.Began
}

// inherit queues the replies that earlier tenures have left in the inbox. The seat's loop may come to them only much later.
func (s *seat) inherit(ctx context.Context) error {
	if s.posts.inherited.Load() {
		return nil
	}

	err := s.Turns.InheritedPosts(ctx, s.handle(), func(d turn.Delivery, seq uint64) { s.enqueueReply(d, seq) })
	if err == nil {
		s.posts.inherited.Store(true)
	}

	return err
}

// offerInboxPosts moves the replies to a conversation's inbox mail on, so that nobody waits for a loop that is paused or busy.
func (s *seat) offerInboxPosts(ctx context.Context, conversation string) {
	for _, p := range s.posts.of(conversation) {
		if p.Seq == 0 {
			continue
		}
		if s.erased(events.Mail{Handle: s.handle(), ID: p.ID}) {
			s.posts.remove(p.delivery)
			continue
		}
		if again, failed := s.Worker.Deliver(ctx, p.delivery); again.IsZero() {
			s.dequeue(ctx, p.delivery, failed)
		}
	}
}

// releaseHeld starts the reply that the taking j may have held, once j is over. The seat's loop does not while it is paused.
func (s *seat) releaseHeld(j job.Record) {
	over := j.Taking != nil && !job.Taken(j) && !job.Answering(j)
	if over && len(s.posts.of(j.Conversation)) > 0 {
		s.spawn(func(ctx context.Context) { s.offerInboxPosts(ctx, j.Conversation) })
	}
}

// postInOrder sends a job's post when its conversation's queue allows, and returns when the post has ended.
func (s *seat) postInOrder(ctx context.Context, j job.Record, e job.Effect) error {
	if err := s.inherit(ctx); err != nil {
		return err
	}

	return s.post(ctx, s.tenure, j, e, func(ctx context.Context, d turn.Delivery) (time.Time, error) {
		if s.get(j.Key).Conversation == "" { // it was erased meanwhile
			s.posts.remove(d)
			return time.Time{}, job.ErrTaken
		}

		d = s.enqueue(d, job.OutgoingOf(j, e))
		if _, err := d.Clear(); errors.Is(err, job.ErrNotYet) {
			s.offerInboxPosts(ctx, d.Conversation)
		}

		again, failed := s.Worker.Deliver(ctx, d)
		if e.Kind == job.PostReply && s.erasing(d.Chain) { // the erasure has to find it undelivered, and then ends the job
			return time.Now().Add(erasingPoll), nil
		}
		if again.IsZero() {
			s.dequeue(ctx, d, failed)
		}

		return again, failed
	})
}
