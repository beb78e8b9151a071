package turn

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/lane"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
)

// maxCached bounds the bytes of the messages that a seat's lanes keep. The others are read again for their turns.
const maxCached = 8 << 20

// readSlice is how long mail is sorted before turns may start. Each message costs a round trip to the broker.
const readSlice = 250 * time.Millisecond

// reader is the state of a mailbox that the loop reads into lanes.
type reader struct {
	position uint64   // all mail up to here is in a lane, in unsorted, or settled
	unsorted []uint64 // open, and in no lane yet; ascending
	sorted   int      // messages in lanes
	cutOff   uint64   // the last message whose attempt was unfinished when the lanes opened
	working  func(seq uint64) bool
}

func (l *lanes) openReader(box *mailbox) {
	c := box.cursor()
	r := &reader{position: c.Read, working: l.table.Working}
	for _, o := range c.Open {
		if r.unsorted = append(r.unsorted, o.Seq); lane.Unfinished(o) {
			r.cutOff = o.Seq
		}
		if o.Run != "" {
			l.heldBy[heldMail{box, o.Run}] = true
		}
	}
	box.reader, box.heldBy = r, ""
	box.m.Share()
	box.keepAll(true)
}

// closeReader makes the mailbox serve one turn at a time again. What the cursor has not seen is read again.
func (b *mailbox) closeReader() {
	b.m.Unshare()
	b.keepAll(false)
	b.reader, b.head, b.level, b.worked = nil, nil, level{}, ""
	b.look()
	b.reschedule(batch{}, acked)
}

// nextUnsorted returns the index of the first open message to read, and when; -1 if there is none.
func (b *mailbox) nextUnsorted(now time.Time) (index int, due time.Time) {
	index = -1
	for i, seq := range b.reader.unsorted {
		if _, lacked := b.missing[seq]; !lacked || !b.due[seq].After(now) {
			return i, now
		}
		if index < 0 || b.due[seq].Before(due) {
			index, due = i, b.due[seq]
		}
	}
	return index, due
}

// recovering reports whether a batch that was cut off may be in its lane only in part. It must run again whole (W1).
func (b *mailbox) recovering() bool {
	i := slices.IndexFunc(b.reader.unsorted, func(seq uint64) bool { _, lacked := b.missing[seq]; return !lacked })
	return i >= 0 && b.reader.unsorted[i] <= b.reader.cutOff
}

// state describes a mailbox to the scheduler.
func (l *lanes) state(b *mailbox, now time.Time) boxState {
	b.refresh(b.reader.position)
	s := boxState{Control: b.m.Box == events.Control, Tidy: b.tidyAt, Backoff: b.backoff}
	s.Unknown = b.woken || !b.none(b.reader.position) && !b.atBound()
	_, s.Due = b.nextUnsorted(now)
	if _, s.Stale = l.stale(b); b.jobFailure.Load() != nil {
		s.Post = now
	}
	return s
}

// read sorts some mail into lanes. It stops in between, so that a backlog does not keep turns from starting.
func (l *lanes) read(ctx context.Context, b *mailbox) disposition {
	for n, began := 0, time.Now(); n < maxLook && time.Since(began) < readSlice; n++ {
		msg, err := b.nextToSort(ctx)
		if errors.Is(err, errLacked) {
			continue
		}
		if v := b.afterRead(ctx, err); v != proceed {
			return v
		}
		if v := l.sort(ctx, b, msg); v != proceed {
			b.reader.unsort(msg.Seq)
			return v
		}
	}
	return proceed
}

func (r *reader) unsort(seq uint64) {
	i, _ := slices.BinarySearch(r.unsorted, seq)
	r.unsorted = slices.Insert(r.unsorted, i, seq)
}

// errLacked says that the log lacks an open message, and that others may be read meanwhile.
var errLacked = errors.New("the message is missing")

// nextToSort reads open mail that is in no lane, or else unread mail.
func (b *mailbox) nextToSort(ctx context.Context) (events.Message, error) {
	r, now := b.reader, time.Now()
	i, due := b.nextUnsorted(now)
	if i < 0 || due.After(now) {
		msg, err := b.unread(ctx)
		if b.head = nil; err == nil {
			r.position = msg.Seq
			b.m.Note(msg.Seq)
		}
		return msg, err
	}
	seq := r.unsorted[i]
	var msg events.Message
	err := errNothing
	if _, open := b.m.Unsettled(seq); open {
		msg, err = b.open(ctx, seq)
	}
	if _, open := b.m.Unsettled(seq); err == nil || !open {
		copy(r.unsorted[1:], r.unsorted[:i]) // those before it are few
		r.unsorted = r.unsorted[1:]
	}
	if errors.Is(err, errNothing) {
		err = errLacked
	}
	return msg, err
}

// sort puts a message into its lane, unless it is settled.
func (l *lanes) sort(ctx context.Context, b *mailbox, msg events.Message) disposition {
	m := &lane.Mail{Due: time.Now()}
	var open bool
	if m.OpenMail, open = b.m.Unsettled(msg.Seq); !open { // an operator has dropped it
		return proceed
	}
	if due, known := b.due[msg.Seq]; known {
		m.Due = due
		delete(b.due, msg.Seq)
	}
	mail, err := b.worker.decode(msg)
	if b.m.Box == events.Control {
		due, v := l.receive(ctx, b, msg)
		if due == nil {
			return v
		}
		mail, _ = due.Trigger()
		m.Job = due.ID()
	} else if err != nil { // it is parked in a lane of its own
		mail = events.Mail{}
	}
	m.ID, m.Chain, m.Answer = mail.ID, mail.Baggage.Chain, mail.Type == events.A2AMessage
	m.Claim = l.claims.Add(mail.ID, mailid.Of(mail))
	if size := sizeOf(&msg); l.cached+size <= maxCached {
		m.Message, l.cached = &msg, l.cached+size
	}
	b.reader.sorted++

	key := lane.KeyOf(mail.Conversation, msg.Seq)
	if m.Job == "" {
		l.table.Hasten(key, func(oldest *lane.Mail) time.Time { return b.hasten(oldest.OpenMail, oldest.Due) })
	}
	l.table.Add(key, m)

	return proceed
}

// sizeOf estimates the memory that a message takes.
func sizeOf(msg *events.Message) int {
	const envelope = 1 << 10
	if msg == nil {
		return 0
	}
	return len(msg.Data) + envelope
}

// receive records what control mail reports. That needs no place, and may free one. It returns the job if that is
// due for a launch or a resume.
func (l *lanes) receive(ctx context.Context, b *mailbox, msg events.Message) (DueJob, disposition) {
	if !b.gate.enterPaused() {
		return nil, held
	}
	defer b.gate.leave()
	switch due, v := b.worker.receive(ctx, b, msg); v {
	case acked:
		b.noteSettledInLane()
		return nil, proceed
	case proceed:
		if err := insist(ctx, due.Claim); err != nil {
			return nil, b.worker.jobFailed(b, err)
		}
		return due, proceed
	default:
		return nil, v
	}
}

// refresh brings a message of the table up to date, and reports whether it stays there.
func (l *lanes) refresh(m *lane.Mail) bool {
	b := l.boxOf(m)
	o, open := b.m.Unsettled(m.Seq)
	if !open {
		l.forget(m)
		b.noteSettledInLane()
		return false
	}
	if m.OpenMail = o; o.Run != "" {
		l.heldBy[heldMail{b, o.Run}] = true
	}
	return true
}

func (l *lanes) forget(m *lane.Mail) {
	if !m.Claim.Foreign() {
		l.claims.Remove(m.ID)
	}
	l.cached -= sizeOf(m.Message)
	l.boxOf(m).reader.sorted--
	delete(l.boxOf(m).early, m.Seq)
}
