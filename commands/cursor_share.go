package commands

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// sharing is the state of a mailbox whose cursor several goroutines change at once. The first of them writes, and
// the changes that come meanwhile share the next write (docs/design/turns.md). Mailbox.mu guards it.
type sharing struct {
	noted   []uint64        // read, and maybe not yet seen by the cursor; ascending
	ahead   map[uint64]bool // settled here, and by the next write in the log
	queue   []*change
	writing bool
	rests   time.Time // until then, changes collect for the next write; see timing.Linger
}

// change is what one goroutine asks of a shared cursor.
type change struct {
	step    aggregates.CursorCommand // nil for an attempt
	attempt []uint64
	last    uint64 // the highest position that it names

	turn chan struct{} // one slot: it is done, or its goroutine is to write
	done bool
	err  error
}

// Share lets several goroutines use Cursors and SettleAhead on the mailbox at once, which needs feature level 3.
// From then on, whoever reads the mailbox must call Note for each message before any change names it. No call may be
// under way.
func (m *Mailbox) Share() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.shared = &sharing{ahead: map[uint64]bool{}}
}

// Unshare undoes Share. What was only noted is unread again. No call may be under way.
func (m *Mailbox) Unshare() {
	c := m.Current()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.cursor, m.shared = c, nil
}

// Note tells a shared mailbox that the next message was read. It stays open when the cursor passes it.
func (m *Mailbox) Note(seq uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.shared.noted = append(m.shared.noted, seq)
}

// Current is Cursor without the mail that a shared mailbox has settled ahead of the log. It costs a copy.
func (m *Mailbox) Current() aggregates.Cursor {
	m.mu.Lock()
	c, ahead := m.cursor, m.settledAhead()
	m.mu.Unlock()
	if len(ahead) == 0 {
		return c
	}
	return c.SettledAhead(ahead...)
}

func (m *Mailbox) settledAhead() []uint64 {
	if m.shared == nil {
		return nil
	}
	return slices.Sorted(maps.Keys(m.shared.ahead))
}

// Unsettled returns the state of a message of the mailbox, and whether it is open or unread.
func (m *Mailbox) Unsettled(seq uint64) (o events.OpenMail, unsettled bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.unsettled(seq)
}

func (m *Mailbox) unsettled(seq uint64) (events.OpenMail, bool) {
	if m.shared != nil && m.shared.ahead[seq] {
		return events.OpenMail{}, false
	}
	if seq > m.cursor.Read {
		return events.OpenMail{Seq: seq}, true
	}
	return aggregates.OpenMail(m.cursor.Open, seq)
}

func (m *Mailbox) isShared() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.shared != nil
}

// share has a change written to a shared cursor. seqs are the positions that it names.
func (c *Cursors) share(ctx context.Context, m *Mailbox, ch *change, seqs ...[]uint64) error {
	ch.turn, ch.last = make(chan struct{}, 1), slices.Max(append(slices.Concat(seqs...), 0))
	m.mu.Lock()
	s := m.shared
	s.queue = append(s.queue, ch)
	leads := !s.writing
	s.writing = true
	m.mu.Unlock()
	if !leads && !m.await(ctx, ch) {
		return fmt.Errorf("%w: the cursor of %s is waiting for an earlier write: %w", events.ErrUnavailable, m.Tenure.Lease.ID, context.Cause(ctx))
	}
	if ch.done {
		return ch.err
	}

	m.rest(ctx)
	batch, cmd, ahead := m.nextWrite()
	err := c.advance(ctx, m, batch, cmd)
	m.wrote(ch, batch, ahead, err, err != nil && ctx.Err() != nil)
	return ch.err
}

// await waits until the change is done, or is first in the queue. It reports false if it gave up before either.
func (m *Mailbox) await(ctx context.Context, ch *change) bool {
	select {
	case <-ch.turn:
		return true
	case <-ctx.Done():
	}
	m.mu.Lock()
	s := m.shared
	i := slices.Index(s.queue, ch)
	withdrawn := i >= 0 && len(ch.turn) == 0
	if withdrawn {
		s.queue = slices.Delete(s.queue, i, i+1)
	}
	m.mu.Unlock()
	if !withdrawn {
		<-ch.turn // the write that has it is bounded by its writer's context
	}
	return !withdrawn
}

// rest lets changes collect if the last write has shown that the mailbox is busy.
func (m *Mailbox) rest(ctx context.Context) {
	m.mu.Lock()
	left := time.Until(m.shared.rests)
	m.mu.Unlock()
	if left > 0 {
		retry.Sleep(ctx, left)
	}
}

// running counts the open messages on which an attempt runs.
func running(open []events.OpenMail) (n int) {
	for _, o := range open {
		if o.Running {
			n++
		}
	}
	return n
}

// nextWrite takes all changes that wait, and merges them. ahead is the mail that the write settles besides.
func (m *Mailbox) nextWrite() (batch []*change, cmd aggregates.AdvanceMail, ahead []uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.shared
	batch, s.queue, ahead = s.queue, nil, m.settledAhead()
	cmd.Epoch, cmd.Owner = m.Tenure.Epoch, m.Tenure.Owner
	if len(ahead) > 0 {
		cmd.Steps = append(cmd.Steps, aggregates.SettleMail{Ack: ahead, Done: true})
	}
	var last uint64
	for _, ch := range batch {
		if i := slices.IndexFunc(ch.attempt, func(seq uint64) bool { _, open := m.unsettled(seq); return !open }); i >= 0 {
			ch.err = fmt.Errorf("message %d of %s is settled already", ch.attempt[i], m.Tenure.Lease.ID) // and must not fail the others
			continue
		}
		if last, cmd.Attempt = max(last, ch.last), append(cmd.Attempt, ch.attempt...); ch.step != nil {
			cmd.Steps = append(cmd.Steps, ch.step)
		}
	}
	from, _ := slices.BinarySearch(s.noted, m.cursor.Read+1)
	s.noted = s.noted[from:]
	to, _ := slices.BinarySearch(s.noted, last+1)
	cmd.Seen = slices.Clone(s.noted[:to])
	return batch, cmd, ahead
}

func (c *Cursors) advance(ctx context.Context, m *Mailbox, batch []*change, cmd aggregates.AdvanceMail) (err error) {
	last := make([]uint64, len(batch))
	for i, ch := range batch {
		last[i] = ch.last
	}
	if cmd.Mail, err = c.seen(ctx, m.cursor, last); err != nil {
		return err
	}
	if len(cmd.Attempt) > 0 {
		return c.attempt(ctx, m, cmd)
	}
	_, _, err = c.write(ctx, m, cmd)
	return err
}

// wrote tells the changes of a write how it ended, and passes the writing on. own is the writer's change.
func (m *Mailbox) wrote(own *change, batch []*change, ahead []uint64, err error, gaveUp bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.shared
	if err == nil {
		for _, seq := range ahead {
			delete(s.ahead, seq)
		}
		s.rests = time.Now().Add(timing.Linger(len(batch), running(m.cursor.Open)))
	}
	for _, ch := range batch {
		switch {
		case ch.err != nil:
		case gaveUp && ch != own: // the writer's time was up, not theirs: they may retry
			ch.err = fmt.Errorf("%w: the write that it shared was given up", events.ErrUnknown)
		default:
			ch.err = err
		}
		if ch.done = true; ch != own {
			ch.turn <- struct{}{}
		}
	}
	if s.writing = len(s.queue) > 0; s.writing {
		s.queue[0].turn <- struct{}{}
	}
}
