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

// postOrder sends the posts of each conversation of a seat in order. It has the posts that the tenure has begun and not ended.
// With the records of jobs, they make up a job.Queue.
type postOrder struct {
	seat      *seat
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
func (o *postOrder) add(p begunPost) begunPost {
	o.mu.Lock()
	defer o.mu.Unlock()

	conversation := p.delivery.Conversation
	if first, begun := o.in[conversation][p.ID]; begun {
		return first
	}

	if o.in == nil {
		o.in = map[string]map[string]begunPost{}
	}
	if o.in[conversation] == nil {
		o.in[conversation] = map[string]begunPost{}
	}
	o.in[conversation][p.ID] = p

	return p
}

func (o *postOrder) remove(d turn.Delivery) {
	o.mu.Lock()
	defer o.mu.Unlock()

	delete(o.in[d.Conversation], postID(d))
	if len(o.in[d.Conversation]) == 0 {
		delete(o.in, d.Conversation)
	}
}

func (o *postOrder) of(conversation string) []begunPost {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Collect(maps.Values(o.in[conversation]))
}

func (o *postOrder) queue(conversation string) job.Queue {
	var begun []job.Outgoing
	for _, p := range o.of(conversation) {
		begun = append(begun, p.Outgoing)
	}
	return job.QueueOf(o.seat.jobs(), conversation, begun)
}

// nextTime returns the time of something that is written in a conversation now.
func (o *postOrder) nextTime(conversation string) time.Time {
	return o.queue(conversation).NextTime(utcNow())
}

// enqueue returns d with its place among the posts of its conversation.
func (o *postOrder) enqueue(d turn.Delivery, p job.Outgoing) turn.Delivery {
	d.Written = p.Written
	d.Clear = func() (time.Time, error) {
		q := o.queue(d.Conversation)
		now := utcNow()
		if o.seat.life.Err() != nil { // the jobs may have been missing because the memory is down
			return now, changingHands(o.seat.handle())
		}
		return q.Since(p, now), q.Clear(p, now)
	}
	return o.add(begunPost{p, d}).delivery
}

// dequeue notes the end of a post. If the agent's reply was not delivered, it records that in the history.
func (o *postOrder) dequeue(ctx context.Context, d turn.Delivery, failed error) {
	defer o.remove(d)

	if failed == nil || d.Person != "" || d.Completion.Outcome != events.OutcomeDone {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	if err := o.seat.Turns.NoteUndelivered(ctx, o.seat.tenure, d.Conversation, postID(d)); err != nil {
		o.seat.Log.Warn("undelivered_reply_not_remembered", "seat", o.seat.handle(), "err", err)
	}
}

// Enqueue gives the reply to the inbox mail at seq its place among the posts of its conversation.
func (h *Host) Enqueue(d turn.Delivery, seq uint64) turn.Delivery {
	s := h.of(d.Tenure.Lease.ID)
	if s == nil {
		return d
	}
	return s.posts.enqueueReply(d, seq)
}

// Dequeue notes the end of a post that Enqueue has returned.
func (h *Host) Dequeue(ctx context.Context, d turn.Delivery, failed error) {
	if s := h.of(d.Tenure.Lease.ID); s != nil && d.Clear != nil {
		s.posts.dequeue(ctx, d, failed)
	}
}

func (o *postOrder) enqueueReply(d turn.Delivery, seq uint64) turn.Delivery {
	c := d.Completion
	if d.Conversation == "" || c.Detail == nil { // no turn has written the apology for parked mail
		return d
	}

	p := job.Outgoing{ID: postID(d), To: job.Recipient(d.ReplyTo), Voice: job.AgentReply, Written: o.writtenAt(d), Seq: seq}
	if c.Outcome == events.OutcomeStopped {
		p.Voice = job.AgentStopped
	}

	return o.enqueue(d, p)
}

// writtenAt returns when a turn wrote its reply. A completion says only when the turn began.
func (o *postOrder) writtenAt(d turn.Delivery) time.Time {
	if d.Completion.Epoch == o.seat.tenure.Epoch {
		return o.nextTime(d.Conversation)
	}
	for _, e := range o.seat.Turns.Episodes(o.seat.handle(), d.Conversation) {
		if e.Work() == d.Completion.WorkKey {
			return e.Ended
		}
	}
	return d.Completion.Detail.Began
}

// inherit queues the replies that earlier tenures have left in the inbox. The seat's loop may come to them only much later.
func (o *postOrder) inherit(ctx context.Context) error {
	if o.inherited.Load() {
		return nil
	}

	err := o.seat.Turns.InheritedPosts(ctx, o.seat.handle(), func(d turn.Delivery, seq uint64) { o.enqueueReply(d, seq) })
	if err == nil {
		o.inherited.Store(true)
	}

	return err
}

// offerInboxPosts moves the replies to a conversation's inbox mail on, so that nobody waits for a loop that is paused or busy.
func (o *postOrder) offerInboxPosts(ctx context.Context, conversation string) {
	for _, p := range o.of(conversation) {
		if p.Seq == 0 {
			continue
		}
		if o.seat.erased(events.Mail{Handle: o.seat.handle(), ID: p.ID}) {
			o.remove(p.delivery)
			continue
		}
		if again, failed := o.seat.Worker.Deliver(ctx, p.delivery); again.IsZero() {
			o.dequeue(ctx, p.delivery, failed)
		}
	}
}

// releaseHeld starts the reply that the taking j may have held, once j is over. The seat's loop does not while it is paused.
func (o *postOrder) releaseHeld(j job.Record) {
	over := j.Taking != nil && !job.Taken(j) && !job.Answering(j)
	if over && len(o.of(j.Conversation)) > 0 {
		o.seat.spawn(func(ctx context.Context) { o.offerInboxPosts(ctx, j.Conversation) })
	}
}

// send sends a job's post when its conversation's queue allows, and returns when the post has ended.
func (o *postOrder) send(ctx context.Context, j job.Record, e job.Effect) error {
	if err := o.inherit(ctx); err != nil {
		return err
	}

	return o.seat.post(ctx, o.seat.tenure, j, e, func(ctx context.Context, d turn.Delivery) (time.Time, error) {
		if o.seat.get(j.Key).Conversation == "" { // it was erased meanwhile
			o.remove(d)
			return time.Time{}, job.ErrTaken
		}

		d = o.enqueue(d, job.OutgoingOf(j, e))
		if _, err := d.Clear(); errors.Is(err, job.ErrNotYet) {
			o.offerInboxPosts(ctx, d.Conversation)
		}

		again, failed := o.seat.Worker.Deliver(ctx, d)
		if e.Kind == job.PostReply && o.seat.erasing(d.Chain) { // the erasure has to find it undelivered, and then ends the job
			return time.Now().Add(erasingPoll), nil
		}
		if again.IsZero() {
			o.dequeue(ctx, d, failed)
		}

		return again, failed
	})
}
