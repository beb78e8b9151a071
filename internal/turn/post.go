package turn

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
)

// post is a reply that is yet to be delivered. Its mail stays open meanwhile, so a successor delivers it if
// this node does not.
type post struct {
	Delivery
	seqs  []uint64
	due   time.Time
	taken bool // a person has its conversation, whose later mail must reach her meanwhile
}

// outbox holds the posts of a mailbox.
type outbox struct {
	posts   []*post
	blocked map[uint64]*post // the posts' own mail, and later mail of their conversations

	jobFailure atomic.Pointer[string] // why a job's post was given up, until the cursor has that
}

// Undelivered makes the failure of a job's post the seat's last error. It does not block.
func (x *Inboxes) Undelivered(handle string, failed error) {
	if b := x.of(handle); b != nil {
		b.main.jobFailure.Store(new(failed.Error()))
		poke(b.wake)
	}
}

// posts reports whether the completion of the mail is to be delivered.
func (w *Worker) posts(mail events.Mail, c events.TurnCompleted) bool {
	return w.Deliver != nil && mail.Mailbox == events.Inbox && mail.Baggage.ReplyTo != "" && c.Next == "" && !c.Erased && !w.underSecondKey(mail, c)
}

// enqueue adds the reply to a trigger. The triggers of one turn share a post.
func (b *mailbox) enqueue(t trigger, d Delivery) {
	b.gate.endStall(t.seq)

	i := slices.IndexFunc(b.posts, func(p *post) bool { return slices.Equal(p.Completion.EventIDs, d.Completion.EventIDs) })
	if i < 0 {
		d = b.address(d, t.mail)
		if b.worker.Jobs != nil {
			d = b.worker.Jobs.Enqueue(d, t.seq)
		}
		i, b.posts = len(b.posts), append(b.posts, &post{Delivery: d, due: time.Now()})
	}
	b.posts[i].seqs = append(b.posts[i].seqs, t.seq)
	b.block(b.posts[i], t.seq)
}

// address returns d as the reply to mail.
func (b *mailbox) address(d Delivery, mail events.Mail) Delivery {
	d.Tenure = b.m.Tenure
	d.ReplyTo = mail.Baggage.ReplyTo
	d.For = mail.Baggage.ReplyFor
	d.Conversation = mail.Conversation
	d.Chain = mail.Baggage.Chain

	d.OwedSince = mail.Time
	if detail := d.Completion.Detail; detail != nil && !detail.Began.IsZero() { // a turn after a restore has new words, however old its mail is
		d.OwedSince = detail.Began
	}

	return d
}

// withheld returns the mail of the posts if a person has their conversation, and else nil.
func (o *outbox) withheld() (seqs []uint64) {
	for _, p := range o.posts {
		if !p.taken {
			return nil
		}
		seqs = append(seqs, p.seqs...)
	}
	return seqs
}

func (o *outbox) block(p *post, seqs ...uint64) {
	if o.blocked == nil {
		o.blocked = map[uint64]*post{}
	}
	for _, seq := range seqs {
		o.blocked[seq] = p
	}
}

// behindPost makes the triggers wait if their conversation has a reply to deliver, and reports whether it has.
func (o *outbox) behindPost(todo []trigger) bool {
	i := slices.IndexFunc(o.posts, func(p *post) bool { return p.Conversation != "" && p.Conversation == todo[0].mail.Conversation })
	if i >= 0 {
		o.posts[i].taken = false // no taking has kept the triggers
		o.block(o.posts[i], seqsOf(todo)...)
	}
	return i >= 0
}

// nextPost returns the post that is due first, or nil.
func (o *outbox) nextPost() *post {
	if len(o.posts) == 0 {
		return nil
	}
	return slices.MinFunc(o.posts, func(a, b *post) int { return a.due.Compare(b.due) })
}

// deliver tries the post that is due first, and settles its mail unless it is to be retried.
func (b *mailbox) deliver(ctx context.Context) disposition {
	if why := b.jobFailure.Load(); why != nil {
		v := b.worker.record(ctx, b.m, commands.Settlement{Why: *why, Undelivered: true}, acked)
		if v == acked {
			b.jobFailure.CompareAndSwap(why, nil)
		}
		return v
	}
	w, p := b.worker, b.nextPost()
	retry, failed := w.Deliver(ctx, p.Delivery)
	if failed == nil && !retry.IsZero() {
		p.due = retry
		p.taken = w.taken(b.seat(), p.Conversation)
		if p.taken {
			maps.DeleteFunc(b.blocked, func(seq uint64, q *post) bool { return q == p && !slices.Contains(p.seqs, seq) })
		}
		return held
	}

	if w.Jobs != nil {
		w.Jobs.Dequeue(ctx, p.Delivery, failed)
	}
	if errors.Is(failed, job.ErrTaken) { // that is no failure of the seat
		failed = nil
	}

	v := acked
	if failed != nil { // the cursor keeps it as the seat's last error
		v = w.record(ctx, b.m, commands.Settlement{Nak: p.seqs, Why: failed.Error(), Undelivered: true}, acked)
	}
	if v == acked {
		v = w.record(ctx, b.m, commands.Settlement{Ack: p.seqs, Done: failed == nil && p.Completion.Outcome == events.OutcomeDone}, acked)
	}
	if v == acked {
		b.posts = slices.DeleteFunc(b.posts, func(q *post) bool { return q == p })
		maps.DeleteFunc(b.blocked, func(_ uint64, q *post) bool { return q == p })
		b.noteSettled(len(p.seqs))
	}
	return v
}
