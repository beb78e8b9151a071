package turn_test

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/turn"
)

// counted counts what an inbox reads.
type counted struct {
	turn.Mail
	reads *atomic.Int64
}

func (c counted) Next(ctx context.Context, handle string, box events.Mailbox, from uint64) (events.Message, error) {
	c.reads.Add(1)
	return c.Mail.Next(ctx, handle, box, from)
}

// brief announces positions only, as fleets do that an older build founded.
type brief struct{ turn.Mail }

func (b brief) Subscribe(ctx context.Context, handle string, box events.Mailbox, wake func(events.Wake)) (func(), error) {
	return b.Mail.Subscribe(ctx, handle, box, func(w events.Wake) { w.Message = nil; wake(w) })
}

// TestReadsForMail: given an inbox that has read all its mail, when more comes, then the inbox reads only the first message
// after a purge and those that came behind others, and nothing to learn that there is no more. Where positions alone are
// announced, it reads each message once.
func TestReadsForMail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, c := range map[string]struct {
			announced func(turn.Mail) turn.Mail
			one, most int64 // reads for five messages one by one, and for three more at once
		}{
			"whole":     {func(m turn.Mail) turn.Mail { return m }, 1, 2},
			"positions": {func(m turn.Mail) turn.Mail { return brief{m} }, 5, 3},
		} {
			f := fleetOf(t)
			d := &desk{f: f, conn: f.Conn.Peer()}
			d.station = stationOf(t, d.conn, f.Boot("n"), "dev", &agent{})
			reads := &atomic.Int64{}
			d.reads(counted{c.announced(broker.NewMailboxes(d.conn)), reads})
			d.hold()
			d.attach()
			d.admit(nil)
			f.Advance(2 * time.Second)
			before := reads.Load()
			for i := range 5 {
				send(t, f, fmt.Sprint("a", i))
				f.Advance(10 * time.Millisecond)
			}
			if n := reads.Load() - before; n != c.one {
				t.Errorf("%s: %d reads for five messages", name, n)
			}
			before = reads.Load()
			send(t, f, "b1", "b2", "b3")
			f.Advance(2 * time.Second)
			if n := reads.Load() - before; n > c.most || len(d.agent.ids()) != 8 {
				t.Errorf("%s: %d reads for three messages, %d turns in all", name, n, len(d.agent.ids()))
			}
			d.kill()
		}
	})
}

// vague announces one message without its position, and of no message the one before it.
type vague struct {
	turn.Mail
	odd string
}

func (v vague) Subscribe(ctx context.Context, handle string, box events.Mailbox, wake func(events.Wake)) (func(), error) {
	return v.Mail.Subscribe(ctx, handle, box, func(w events.Wake) {
		if w.Before = 0; w.Message != nil && w.Message.Header.Get(events.HeaderID) == v.odd {
			w = events.Wake{Subject: w.Subject, Odd: true}
		}
		wake(w)
	})
}

// TestWakeUpThatNamesNoMessageBefore: the server says that there is no message before also if it cannot read that one. An
// inbox that did not hear of it reads it in the log.
func TestWakeUpThatNamesNoMessageBefore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		d := &desk{f: f, conn: f.Conn.Peer()}
		d.station = stationOf(t, d.conn, f.Boot("n"), "dev", a)
		d.reads(vague{broker.NewMailboxes(d.conn), "e2"})
		d.hold()
		d.attach()
		defer d.kill()
		d.admit(nil)
		sent := make(chan struct{})
		a.set(func(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
			<-sent
			return runner.Reply{JSON: []byte(`{}`)}, nil
		})
		send(t, f, "e1", "e2", "e3")
		synctest.Wait()
		close(sent)
		f.Advance(2 * time.Second)
		if got := a.ids(); !slices.Equal(got, []string{"e1", "e2", "e3"}) {
			t.Errorf("it ran %q", got)
		}
	})
}

// TestLostWakeUpsAreLookedFor: mail that came while the connection was broken runs once that is back, not
// at the next heartbeat.
func TestLostWakeUpsAreLookedFor(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		d := sit(t, f, a)
		send(t, f, "e1")
		f.Advance(2 * time.Second)
		d.conn.Faults.CutOff(true)
		send(t, f, "e2")
		f.Advance(100 * time.Millisecond)
		d.conn.Faults.CutOff(false)
		f.Advance(100 * time.Millisecond)
		if got := a.ids(); !slices.Equal(got, []string{"e1", "e2"}) {
			t.Errorf("it ran %q", got)
		}
	})
}

// TestLostWakeUpsAreLookedForAgain: given a broken connection for wake-ups and another for the rest, when the first is back
// sooner, then mail that came meanwhile runs soon after the other is back, not at the next heartbeat.
func TestLostWakeUpsAreLookedForAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		d := &desk{f: f, conn: f.Conn.Peer()}
		d.station = stationOf(t, d.conn, f.Boot("n"), "dev", a)
		wakes, mail := f.Conn.Peer(), broker.NewMailboxes(d.conn)
		mail.Wakes = wakes
		d.reads(mail)
		d.hold()
		d.attach()
		defer d.kill()
		d.admit(nil)
		f.Advance(2 * time.Second)
		d.conn.Faults.CutOff(true)
		wakes.Faults.CutOff(true)
		send(t, f, "e1")
		f.Advance(100 * time.Millisecond)
		wakes.Faults.CutOff(false)
		f.Advance(100 * time.Millisecond)
		d.conn.Faults.CutOff(false)
		f.Advance(2 * time.Second)
		if got := a.ids(); !slices.Equal(got, []string{"e1"}) {
			t.Errorf("it ran %q", got)
		}
	})
}
