package commands_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// found are seats as a pass may find them, with what a claim by b comes to.
var found = map[string]struct {
	before func(a *process, handle string)
	hint   func(now aggregates.Lease) *aggregates.Lease // of the claimant
	want   string
	epoch  uint64
}{
	"free":                  {func(*process, string) {}, known, "", 1},
	"free, not known":       {func(*process, string) {}, unknown, "", 1},
	"released":              {func(a *process, s string) { a.giveBack(s) }, known, "", 2},
	"released, not known":   {func(a *process, s string) { a.giveBack(s) }, unknown, "", 2},
	"held":                  {func(a *process, s string) { a.claim(s) }, unknown, "held", 1},
	"claimed since":         {func(a *process, s string) { a.claim(s) }, wasFree, "held", 1},
	"claimed and free":      {func(a *process, s string) { a.giveBack(s) }, wasFree, "", 2},
	"lapsed":                {func(a *process, s string) { a.claim(s); a.lapse() }, unknown, "", 2},
	"lapsed, and a hint":    {func(a *process, s string) { a.claim(s); a.lapse() }, wasFree, "", 2},
	"given back in between": {func(a *process, s string) { a.giveBack(s); a.giveBack(s) }, wasFree, "", 3},
}

func known(now aggregates.Lease) *aggregates.Lease { return &now }
func unknown(aggregates.Lease) *aggregates.Lease   { return nil }
func wasFree(aggregates.Lease) *aggregates.Lease   { return &aggregates.Lease{} }

// TestClaimEachIsClaim proves that of leases that are asked for together each is
// won or refused as it would be alone, whatever the others are, with lost answers
// and without, and that what is told of a tenure is what the log has of it.
func TestClaimEachIsClaim(t *testing.T) {
	for _, lost := range []int{0, 1, 3} {
		t.Run(fmt.Sprintf("%d answers lost", lost), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := seattest.New(t, ttl)
				a, b := boot(t, f, "a"), boot(t, f, "b")
				names := slices.Sorted(maps.Keys(found))
				slices.SortStableFunc(names, func(x, y string) int { // what lapses does so first
					return lapsesFirst(x) - lapsesFirst(y)
				})
				var asked []commands.Claiming
				var which []string
				for i := range 5 * len(names) { // enough for hints to be read
					name, handle := names[i/5], fmt.Sprintf("s%02d", i)
					found[name].before(a, handle)
					claim := b.ask()
					claim.Seen = found[name].hint(a.standing(handle))
					asked, which = append(asked, commands.Claiming{Lease: events.SeatLease(handle), Claim: claim}), append(which, name)
				}
				b.conn.Faults.DropAnswer(events.StreamFleet, ">", lost)
				for i, got := range b.ClaimEach(t.Context(), asked, b.clock.UnseenFor) {
					want, handle := found[which[i]], asked[i].Lease.ID
					if kind(got.Err) != want.want {
						t.Errorf("%s (%s): got %v, want %q", handle, which[i], got.Err, want.want)
						continue
					}
					now := a.standing(handle)
					if now.Epoch != want.epoch {
						t.Errorf("%s (%s): the log has epoch %d, want %d", handle, which[i], now.Epoch, want.epoch)
					}
					if tn := got.Tenure; got.Err == nil && (tn.Epoch != now.Epoch || tn.Owner != b.Self() || tn.Last != now.Last || tn.Claimed != now.Last) {
						t.Errorf("%s (%s): b was told %+v, the log has %+v", handle, which[i], tn, now)
					}
				}
			})
		})
	}
}

func lapsesFirst(name string) int {
	if name == "lapsed" || name == "lapsed, and a hint" {
		return 0
	}
	return 1
}

// staleLog gives the same hints each time, and counts the reads of the leader.
type staleLog struct {
	*broker.Log
	hints map[string]events.Message
	reads atomic.Int64
}

func (l *staleLog) Hints(context.Context, events.Stream, []string) map[string]events.Message {
	return l.hints
}

func (l *staleLog) Last(ctx context.Context, st events.Stream, filter string) (events.Message, error) {
	if strings.Contains(filter, ".lease.") {
		l.reads.Add(1)
	}
	return l.Log.Last(ctx, st, filter)
}

// TestClaimEachFromAStaleReplica: released leases are claimed without asking the leader, and an outdated release
// wins no seat that is held.
func TestClaimEachFromAStaleReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		a, b := boot(t, f, "a"), boot(t, f, "b")
		var asked []commands.Claiming
		var subjects []string
		for i := range 20 {
			lease := events.SeatLease(fmt.Sprintf("s%02d", i))
			a.giveBack(lease.ID)
			asked, subjects = append(asked, commands.Claiming{Lease: lease, Claim: b.ask()}), append(subjects, f.Subjects.Tenure(lease))
		}
		log := &staleLog{Log: broker.NewLog(b.conn)}
		log.hints = log.Log.Hints(t.Context(), events.StreamFleet, subjects)
		a.claim("s00")
		for i, got := range commands.New(log, f.Subjects, b.Self()).ClaimEach(t.Context(), asked, b.clock.UnseenFor) {
			if i == 0 && kind(got.Err) != "held" || i > 0 && (got.Err != nil || got.Tenure.Epoch != 2) {
				t.Errorf("claim %d: got %+v", i, got)
			}
		}
		if n := log.reads.Load(); n != 1 {
			t.Errorf("the leader was asked for %d leases, want only the held one", n)
		}
	})
}

// TestClaimEachUnknown proves that of claims whose batch was sent and never
// answered each is unknown, none won and none refused, and that they are found in
// the claimant's name when they land.
func TestClaimEachUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		b := boot(t, f, "b")
		var asked []commands.Claiming
		for i := range 5 {
			claim := b.ask()
			claim.Seen = &aggregates.Lease{}
			asked = append(asked, commands.Claiming{Lease: events.SeatLease(fmt.Sprintf("s%02d", i)), Claim: claim})
		}
		b.conn.Faults.LandLate(events.StreamFleet, ">", 1, time.Minute)
		b.conn.Faults.DropWrite(events.StreamFleet, ">", 1000)
		for i, got := range b.ClaimEach(t.Context(), asked, b.clock.UnseenFor) {
			if kind(got.Err) != "unknown" {
				t.Errorf("claim %d: got %v, want unknown", i, got.Err)
			}
		}
		late := b.conn.Faults
		b.reconnect()
		late.Settle()
		for _, c := range asked {
			if l := b.standing(c.Lease.ID); l.Owner != b.Self() {
				t.Errorf("%s landed as %+v", c.Lease, l)
			}
		}
	})
}

// TestTakeOverEachIsTakeOver proves that seats that are taken over together are
// taken over as each would be alone: a seat whose cursor has a later tenure, or
// none at all, is refused alone, and what is told of the cursors is what they are.
func TestTakeOverEachIsTakeOver(t *testing.T) {
	for name, c := range map[string]struct {
		seats int
		fault func(b *process)
	}{
		"one":              {1, func(*process) {}},
		"some":             {7, func(*process) {}},
		"several batches":  {230, func(*process) {}},
		"an answer lost":   {7, func(b *process) { b.conn.Faults.DropAnswer(events.StreamCursor, ">", 1) }},
		"the write lost":   {7, func(b *process) { b.conn.Faults.DropWrite(events.StreamCursor, ">", 1) }},
		"two answers lost": {230, func(b *process) { b.conn.Faults.DropAnswer(events.StreamCursor, ">", 2) }},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := seattest.New(t, ttl)
				a, b := boot(t, f, "a"), boot(t, f, "b")
				var handles []string
				for i := range c.seats {
					handles = append(handles, fmt.Sprintf("s%03d", i))
				}
				f.Seats(handles...)
				var ts []commands.Tenure
				for i, handle := range handles {
					held := b.claim(handle)
					if i%7 == 3 { // b is slow: it has lost the seat to a
						a.takeOver(commands.Tenure{Lease: held.Lease, Owner: a.Self(), Epoch: held.Epoch + 1, Claimed: held.Claimed + 1})
					}
					ts = append(ts, held)
				}
				if c.seats > 1 {
					ts = append(ts, b.claim("nobody")) // has no mailbox
				}
				c.fault(b)
				for i, got := range b.cursors.TakeOverEach(t.Context(), ts) {
					want := ""
					switch {
					case i == c.seats:
						want = "no cursor"
					case i%7 == 3:
						want = "fenced"
					}
					if kind(got.Err) != want {
						t.Errorf("%s: got %v, want %q", ts[i].Lease, got.Err, want)
						continue
					}
					if got.Err == nil {
						isTheirs(t, f, got.Mailboxes, ts[i])
					}
				}
			})
		})
	}
}

// isTheirs requires the mailboxes to be what the log has, and the tenure's.
func isTheirs(t *testing.T, f *seattest.Fleet, m commands.Mailboxes, of commands.Tenure) {
	t.Helper()
	if len(m) != len(events.Mailboxes) || m[events.Inbox].Tenure != of {
		t.Errorf("%s: told %+v", of.Lease, m)
	}
	for _, box := range events.Mailboxes {
		msg, err := f.Conn.Stream(events.StreamCursor).Last(t.Context(), f.Subjects.Cursor(of.Lease.ID, box))
		if err != nil {
			t.Fatal(err)
		}
		if c := m[box].Cursor(); c.Last != msg.Seq || c.Owner != of.Owner || c.Epoch != of.Epoch {
			t.Errorf("%s, %s: told %+v, the log has it at %d", of.Lease, box, c, msg.Seq)
		}
	}
}

// TestTakeOverEachMeetsAnother proves that where another's write to one seat's
// cursor comes in between, the seats beside it are taken over all the same.
func TestTakeOverEachMeetsAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats("s1", "s2", "s3")
		a, b := boot(t, f, "a"), boot(t, f, "b")
		mine := a.takeOver(a.claim("s2"))
		b.lapse()
		ts := []commands.Tenure{b.claim("s1"), b.claim("s2"), b.claim("s3")}
		seqs := mail(t, f, "s2", 1)
		var between error
		shell := commands.New(&overtaken{Log: seattest.NewLog(b.conn), by: func() {
			between = a.cursors.Attempt(t.Context(), mine[events.Inbox], seqs)
		}}, f.Subjects, b.Self())
		for i, got := range shell.Cursors(broker.NewMailboxes(b.conn)).TakeOverEach(t.Context(), ts) {
			if got.Err != nil {
				t.Errorf("%s: %v", ts[i].Lease, got.Err)
				continue
			}
			isTheirs(t, f, got.Mailboxes, ts[i])
		}
		if between != nil {
			t.Errorf("the attempt in between: %v: this test proves nothing", between)
		}
		if err := a.cursors.Attempt(t.Context(), mine[events.Inbox], seqs); kind(err) != "fenced" {
			t.Errorf("the old holder's next attempt: %v, want fenced", err)
		}
	})
}

// overtaken lets another write right before the first batch.
type overtaken struct {
	commands.Log
	once sync.Once
	by   func()
}

func (o *overtaken) AppendBatch(ctx context.Context, st events.Stream, ws []events.Write) (events.Receipt, error) {
	o.once.Do(o.by)
	return o.Log.AppendBatch(ctx, st, ws)
}

// mailCounted counts the checks, and knows another MAIL for cursors that read so far.
type mailCounted struct {
	commands.MailIdentity
	checks atomic.Int64
	wrong  uint64
}

func (m *mailCounted) Check(ctx context.Context, known events.StreamIdentity, upTo uint64) error {
	m.checks.Add(1)
	if m.wrong > 0 && upTo >= m.wrong {
		return &broker.IdentityError{Stream: events.StreamMail, Reason: broker.Shorter, Want: known}
	}
	return m.MailIdentity.Check(ctx, known, upTo)
}

// TestTakeOverEachAsksForMailOnce proves that a batch does not ask for each cursor
// whether MAIL is still the same, and that a cursor which read further than those for
// which that was asked is asked for itself.
func TestTakeOverEachAsksForMailOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		b := boot(t, f, "b")
		var handles []string
		for i := range 90 {
			handles = append(handles, fmt.Sprintf("s%03d", i))
		}
		f.Seats(handles...)
		var ts []commands.Tenure
		for _, handle := range handles {
			ts = append(ts, b.claim(handle))
		}
		seq := mail(t, f, "s050", 1)[0]
		ahead := b.takeOver(ts[50])
		if err := b.cursors.Settle(t.Context(), ahead[events.Inbox], commands.Settlement{Ack: []uint64{seq}}); err != nil {
			t.Fatal(err)
		}
		counted := &mailCounted{MailIdentity: broker.NewMailboxes(b.conn), wrong: seq}
		for i, got := range b.Cursors(counted).TakeOverEach(t.Context(), ts) {
			if want := map[bool]string{true: "another stream"}[i == 50]; kind(got.Err) != want {
				t.Errorf("%s: got %v, want %q", ts[i].Lease, got.Err, want)
			}
		}
		if n := counted.checks.Load(); n > 90 {
			t.Errorf("MAIL was checked %d times for %d seats of 3 cursors", n, len(ts))
		}
	})
}
