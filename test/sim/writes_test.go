package sim_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/test/sim"
)

// writes are what a process's writes say of its turns: a runner is not told on which mail
// its turn was admitted, nor when what it sends goes out.
type writes struct {
	mu       sync.Mutex
	attempts map[tenureOf]map[uint64]int // on the mail that the tenure runs, as it wrote that last; guarded by mu
	admitted map[admission]uint64        // where the mail of the newest attempt is in MAIL; guarded by mu
}

// tenureOf names a tenure within a process.
type tenureOf struct {
	handle string
	epoch  uint64
}

// admission names a mail as the turns of one tenure know it. Its sender may have used the id more than once.
type admission struct {
	tenureOf
	id, conversation string
}

// storedMail is a message of MAIL.
type storedMail struct {
	events.Mail
	stored time.Time
}

func (w *world) mailAt(seq uint64) storedMail {
	m, _ := w.conversations.mail.Load(seq)
	stored, _ := m.(storedMail) // zero for a foreign message
	return stored
}

// deeds are what one turn does.
type deeds struct {
	sim.Deed
	mu   sync.Mutex
	sent map[string]bool // mail, which is written again until it stands; guarded by mu
}

type turnKey struct{}

// sends tells the judge of mail that a turn sends.
func (p *process) sends(ctx context.Context, st events.Stream, w events.Write) {
	d, is := ctx.Value(turnKey{}).(*deeds)
	if st != events.StreamMail || !is {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if id := w.Header.Get(events.HeaderID); !d.sent[id] {
		d.sent[id] = true
		p.did(d.Deed)
	}
}

// did tells the judge of an effect, done now.
func (p *process) did(d sim.Deed) {
	if !p.dead.Load() { // else only what is left of it in this process does it
		d.At = time.Now()
		p.w.judge.Did(d)
	}
}

// wrote takes in a write that stands.
func (p *process) wrote(st events.Stream, w events.Write, seq uint64) {
	msg := events.Message{Stream: st, Seq: seq, Subject: w.Subject, At: time.Now(), Header: w.Header, Data: w.Data}
	switch st {
	case events.StreamMail:
		m, err := events.DecodeMail(p.w.f.Subjects, msg)
		if err == nil && m.Mailbox == events.Inbox && m.Type != job.ApologyDue && !m.AnswersJob() { // the ledger has no other mail (K4)
			p.w.judge.Sent(m.Handle, m.ID, seq, time.Now())
		}
	case events.StreamCursor:
		r, err := events.Decode(p.w.f.Subjects, msg)
		if e, is := r.Event.(events.CursorEvent); err == nil && is {
			p.wire.turns.cursor(e, p.w.mailAt)
		}
	case events.StreamWork:
		if r, err := events.Decode(p.w.f.Subjects, msg); err == nil {
			if e, is := r.Event.(events.ReplyAttempted); is {
				p.attempted(e, seq)
			}
		}
	default: // the judge reads it in the log
	}
}

// cursor finds the mail of a turn by the attempts that have become more.
func (w *writes) cursor(e events.CursorEvent, mailAt func(uint64) storedMail) {
	handle, box, now := e.Cursor()
	if box == events.Reflect {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	// A write whose answer was lost is not seen here. It may have been the tenure's first, or have refunded an attempt of
	// the tenure before. So only the attempts that this tenure runs are compared.
	of := tenureOf{handle, now.Epoch}
	inBox := tenureOf{handle + " " + string(box), now.Epoch}
	before, attempts := w.attempts[inBox], map[uint64]int{}
	for _, o := range now.Open {
		if !o.Running || o.RanAt != now.Epoch {
			continue
		}
		attempts[o.Seq] = o.Attempts
		if o.Attempts > before[o.Seq] {
			m := mailAt(o.Seq)
			w.admitted[admission{of, m.ID, m.Conversation}] = o.Seq
		}
	}
	w.attempts[inBox] = attempts
}

// on returns the positions of a turn's mail, as far as attempts on it were written.
func (w *writes) on(req runner.Request) (seqs []uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, e := range req.Events {
		if e.Type == events.JobFinished { // only the job knows its conversation
			e.Conversation = ""
		}
		if seq, written := w.admitted[admission{tenureOf{req.Seat, req.Epoch}, e.ID, e.Conversation}]; written {
			seqs = append(seqs, seq)
		}
	}
	return seqs
}

// A new holder refunds the attempt that the fence ended, and then makes its own, which has the same number. If the answer to
// the refund is lost, the simulator sees no count rise.
func TestAnAttemptIsSeenAfterARefundWithoutAnAnswer(t *testing.T) {
	w := writes{attempts: map[tenureOf]map[uint64]int{}, admitted: map[admission]uint64{}}
	firstAttemptOf := func(epoch uint64) {
		cursor := events.CursorSnapshot{Epoch: 4, Open: []events.OpenMail{{Seq: 7, Attempts: 1, Running: true, RanAt: epoch}}}
		w.cursor(events.CursorAttempted{CursorBody: events.CursorBody{Handle: "dev", Mailbox: events.Inbox, CursorSnapshot: cursor}},
			func(uint64) storedMail { return storedMail{Mail: events.Mail{ID: "m1"}} })
	}
	req := runner.Request{Seat: "dev", Epoch: 4, Events: []runner.TriggerEvent{{ID: "m1"}}}

	firstAttemptOf(3)
	if got := w.on(req); len(got) > 0 {
		t.Errorf("the attempt of the tenure before counts as this one's: %v", got)
	}
	firstAttemptOf(4)
	if got := w.on(req); !slices.Equal(got, []uint64{7}) {
		t.Errorf("the turn began on %v, want [7]", got)
	}
}
