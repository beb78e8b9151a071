package sim_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/test/sim"
)

const (
	ttl   = 15 * time.Second
	alpha = events.Incarnation("a:00000001")
	beta  = events.Incarnation("b:00000002")
)

// court is a judge who is told a short history: alpha has dev under epoch 1, and
// an attempt of it on mail 1 is recorded; times are seconds.
type court struct {
	*sim.Judge
	start time.Time
}

func newCourt() court {
	c := court{sim.NewJudge(ttl), time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)}
	c.claim(0, 1, alpha)
	c.cursor(1, 1, alpha, events.OpenMail{Seq: 1, Attempts: 1, Running: true})
	return c
}

func (c court) at(sec float64) time.Time {
	return c.start.Add(time.Duration(sec * float64(time.Second)))
}

func (c court) log(sec float64, st events.Stream, e events.Event) {
	c.Logged(events.Recorded{Stream: st, Event: e}, c.at(sec))
}

func (c court) claim(sec float64, epoch uint64, owner events.Incarnation) {
	c.log(sec, events.StreamFleet, events.LeaseClaimed{Lease: events.SeatLease("dev"), Epoch: epoch, Owner: owner})
}

// takeOver has beta claim dev over a lapsed lease.
func (c court) takeOver(sec float64, epoch uint64) {
	c.log(sec, events.StreamFleet, events.LeaseClaimed{Lease: events.SeatLease("dev"), Epoch: epoch, Owner: beta, Over: &events.Over{}})
}

func (c court) establish(sec float64, epoch uint64, owner events.Incarnation, asleep bool) {
	c.log(sec, events.StreamFleet, events.SeatEstablished{Handle: "dev", Epoch: epoch, Owner: owner, Asleep: asleep})
}

func (c court) cursor(sec float64, epoch uint64, owner events.Incarnation, open ...events.OpenMail) {
	c.log(sec, events.StreamCursor, events.CursorAttempted{CursorBody: events.CursorBody{
		Handle: "dev", Mailbox: events.Inbox, CursorSnapshot: events.CursorSnapshot{Epoch: epoch, Owner: owner, Open: open},
	}})
}

func (c court) deed(sec float64, epoch uint64, owner events.Incarnation, start bool) sim.Deed {
	d := sim.Deed{Seat: "dev", Epoch: epoch, Owner: owner, Mails: []string{"m1"}, Seqs: []uint64{1}, Start: start, At: c.at(sec)}
	c.Did(d)
	return d
}

// noted is a row of dev's memory.
var noted = events.NoteKept{RowBody: events.RowBody{Handle: "dev", Key: events.RowKey("fact")}, Text: "fact"}

func parkedAfter(attempts int) events.MailParked {
	return events.MailParked{
		Handle: "dev", EventID: "m1", Reason: "it fails", Attempts: attempts,
		Header: events.Header{events.HeaderType: {events.TaskAssigned}},
	}
}

func (c court) remember(sec float64, seq, epoch uint64, e events.Event) {
	c.Logged(events.Recorded{Stream: events.StreamMemories, Seq: seq, Meta: events.Meta{Epoch: epoch}, Event: e}, c.at(sec))
}

// knows tells the judge what a turn knew of that row, or stored.
func (c court) knows(sec float64, epoch uint64, stored bool, text string) {
	c.Remembers(sim.Knew{Seat: "dev", Epoch: epoch, Rows: map[events.RowID]string{events.IDOf(noted): text}, Stored: stored, At: c.at(sec)})
}

// TestJudge proves of each thing that a Judge asks that it notices when it is not
// kept, and of what is allowed that it is let pass.
func TestJudge(t *testing.T) {
	for name, story := range map[string]struct {
		tell func(c court)
		want string // in the first fault; "" for none
	}{
		"a seat sleeps after its taker was awake": {func(c court) {
			c.takeOver(20, 2)
			c.establish(21, 2, beta, false)
			c.claim(22, 3, alpha)
			c.establish(23, 3, alpha, true)
		}, ""},
		"a seat sleeps after only its former holder was awake": {func(c court) {
			c.takeOver(20, 2)
			c.establish(21, 1, alpha, false)
			c.establish(22, 2, beta, true)
		}, "is not fenced"},
		"a turn": {func(c court) {
			c.Sent("dev", "m1", 1, c.at(0))
			c.Ended(c.deed(1, 1, alpha, true))
			c.deed(2, 1, alpha, false)
			c.log(3, events.StreamWork, events.TurnCompleted{Handle: "dev", EventID: "m1"})
		}, ""},
		"after a later claim": {func(c court) {
			c.deed(1, 1, alpha, true)
			c.claim(5, 2, beta)
			c.deed(6, 1, alpha, false)
		}, "epoch 2 of b:00000002 was claimed"},
		"after a later claim, asleep meanwhile": {func(c court) {
			c.deed(1, 1, alpha, true)
			c.claim(5, 2, beta)
			c.Napped(alpha, c.at(5.5))
			c.deed(6, 1, alpha, false)
		}, ""},
		"after it slept, under an earlier tenure": {func(c court) {
			c.Napped(beta, c.at(1))
			c.claim(5, 2, beta)
			c.claim(6, 3, alpha)
			c.deed(7, 2, beta, false)
		}, "epoch 3 of a:00000001 was claimed"},
		"after its time": {func(c court) {
			c.log(4, events.StreamFleet, events.LeaseRenewed{Lease: events.SeatLease("dev"), Epoch: 1, Owner: alpha})
			c.deed(18.9, 1, alpha, false)
			c.deed(19, 1, alpha, false)
		}, "its bought time was over"},
		"after its own release": {func(c court) {
			c.log(4, events.StreamFleet, events.LeaseReleased{Lease: events.SeatLease("dev"), Epoch: 1, Owner: alpha})
			c.deed(5, 1, alpha, false)
		}, "gave the seat back"},
		"of no tenure": {func(c court) { c.deed(1, 1, beta, false) }, "no such tenure"},
		"without a record": {func(c court) {
			c.claim(5, 2, beta)
			c.deed(6, 2, beta, true)
		}, "has no attempt of that tenure"},
		"twice on one record": {func(c court) {
			c.Ended(c.deed(1, 1, alpha, true))
			c.deed(2, 1, alpha, true)
		}, "for the 2. time, on 1 records"},
		"two at a time": {func(c court) {
			c.deed(1, 1, alpha, true)
			c.cursor(2, 1, alpha, events.OpenMail{Seq: 1, Attempts: 2, Running: true})
			c.deed(3, 1, alpha, true)
		}, "while that one had not ended"},
		"once more, unsaid": {func(c court) {
			c.Ended(c.deed(1, 1, alpha, true))
			c.claim(5, 2, beta)
			c.cursor(6, 2, beta, events.OpenMail{Seq: 1, Attempts: 2, Running: true})
			c.deed(7, 2, beta, true)
		}, "the log does not say so"},
		"what is done": {func(c court) {
			c.log(1, events.StreamWork, events.TurnCompleted{Handle: "dev", EventID: "m1"})
			c.deed(2, 1, alpha, true)
		}, "the completion of m1 is in the ledger"},
		"what is done since, asleep meanwhile": {func(c court) {
			c.claim(20, 2, beta)
			c.log(21, events.StreamWork, events.TurnCompleted{Handle: "dev", EventID: "m1"})
			c.Napped(alpha, c.at(22))
			c.deed(23, 1, alpha, true)
		}, ""},
		"what was done already, asleep once": {func(c court) {
			c.log(0.5, events.StreamWork, events.TurnCompleted{Handle: "dev", EventID: "m1"})
			c.Napped(alpha, c.at(2))
			c.deed(3, 1, alpha, true)
		}, "the completion of m1 is in the ledger"},
		"what is done, the ledger away": {func(c court) {
			c.log(1, events.StreamWork, events.TurnCompleted{Handle: "dev", EventID: "m1"})
			c.Excuse(sim.Unread, "dev", "m1")
			c.deed(2, 1, alpha, true)
		}, ""},
		"an epoch that does not rise": {func(c court) { c.claim(5, 1, beta) }, "after epoch 1"},
		"a cursor that goes back": {func(c court) {
			c.cursor(2, 2, beta)
			c.cursor(3, 1, alpha)
		}, "went back from epoch 2 to 1"},
		"done twice": {func(c court) {
			c.log(1, events.StreamWork, events.TurnCompleted{Handle: "dev", EventID: "m1"})
			c.log(2, events.StreamWork, events.TurnCompleted{Handle: "dev", EventID: "m1"})
		}, "was recorded twice"},
		"parked for no reason": {func(c court) {
			c.log(1, events.StreamDead, events.MailParked{Handle: "dev", EventID: "m1"})
		}, "without a reason"},
		"lost": {func(c court) { c.Sent("dev", "m7", 7, c.at(0)) }, "gone from MAIL"},
		"told to be unwritten": {func(c court) {
			c.Sent("dev", "m7", 7, c.at(0))
			c.Excuse(sim.Unwritten, "dev", "m7")
		}, ""},
		"parked": {func(c court) {
			c.Sent("dev", "m7", 7, c.at(0))
			c.log(1, events.StreamDead, events.MailParked{Handle: "dev", EventID: "m7", Reason: "it cannot be read"})
		}, ""},
		"done by no turn": {func(c court) {
			c.Sent("dev", "m1", 1, c.at(0))
			c.log(1, events.StreamWork, events.TurnCompleted{Handle: "dev", EventID: "m1", Outcome: events.OutcomeDone})
		}, "no turn was given it"},
		"stopped before its turn": {func(c court) {
			c.Sent("dev", "m1", 1, c.at(0))
			c.log(1, events.StreamWork, events.TurnCompleted{Handle: "dev", EventID: "m1", Outcome: events.OutcomeStopped})
		}, ""},
		"parked too early": {func(c court) { c.log(1, events.StreamDead, parkedAfter(24)) }, "after 24 attempts of 25"},
		"parked in time":   {func(c court) { c.log(1, events.StreamDead, parkedAfter(25)) }, ""},
		"a memory that follows": {func(c court) {
			c.remember(1, 1, 1, events.MemoryOpened{Handle: "dev", Epoch: 1})
			c.remember(2, 2, 1, noted)
			c.knows(2, 1, true, "fact")
			c.remember(3, 3, 1, events.EpisodeRecorded{RowBody: events.RowBody{Handle: "dev", Key: events.RowKey("w")}})
			c.log(3, events.StreamWork, events.TurnCompleted{Handle: "dev", EventID: "m1", WorkKey: "w"})
			c.remember(4, 4, 2, events.MemoryOpened{Handle: "dev", Epoch: 2})
			c.knows(5, 2, false, "fact")
		}, ""},
		"a memory that is read late": {func(c court) { c.knows(1, 1, false, "") }, "had not taken the memory over"},
		"a fact that is lost": {func(c court) {
			c.remember(1, 1, 1, noted)
			c.remember(2, 2, 2, events.MemoryOpened{Handle: "dev", Epoch: 2})
			c.knows(3, 2, false, "")
		}, `knew ""`},
		"a fact that was forgotten": {func(c court) {
			c.remember(1, 1, 1, noted)
			c.remember(2, 2, 1, events.RowForgotten{RowBody: noted.RowBody, Kind: events.KindNote})
			c.remember(3, 3, 2, events.MemoryOpened{Handle: "dev", Epoch: 2})
			c.knows(4, 2, false, "fact")
		}, `knew "fact"`},
		"a fact that was never stored": {func(c court) { c.knows(1, 1, true, "fact") }, "the log does not have it"},
		"work that is remembered twice": {func(c court) {
			for range 2 {
				c.remember(1, 1, 1, events.EpisodeRecorded{RowBody: events.RowBody{Handle: "dev", Key: "k"}})
			}
		}, "a second time"},
		"work that is not remembered": {func(c court) {
			c.log(1, events.StreamWork, events.TurnCompleted{Handle: "dev", EventID: "m1", WorkKey: "w"})
		}, "does not remember it"},
		"work that has moved to a successor": {func(c court) {
			from := events.JobRecorded{Handle: "dev", Key: events.RowKey("k"), Change: "1", State: events.JobEnded, Closed: true}
			next := job.FinishedID(job.Record{Key: job.SuccessorKey(from.Key)}.ID())
			c.log(1, events.StreamMemories, from)
			c.log(2, events.StreamWork, events.TurnCompleted{Handle: "dev", EventID: job.FinishedID(from.ID()), WorkKey: "w", Attempts: 1, Next: next})
		}, ""},
		"work that is reported forgotten": {func(c court) {
			c.Excuse(sim.Forgotten, "dev", "m1")
			c.log(1, events.StreamWork, events.TurnCompleted{Handle: "dev", EventID: "m1", WorkKey: "w"})
		}, ""},
	} {
		t.Run(strings.ReplaceAll(name, " ", "-"), func(t *testing.T) {
			c := newCourt()
			story.tell(c)
			faults := c.Finish(func(uint64) bool { return false })
			switch {
			case story.want == "" && len(faults) > 0:
				t.Errorf("it found %q", faults)
			case story.want != "" && (len(faults) == 0 || !strings.Contains(faults[0], story.want)):
				t.Errorf("it found %q, want %q", faults, story.want)
			}
		})
	}
}
