package memory_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/memory"
)

// TestMemoryForgottenStaysForgotten: a person has a turn forgotten whose former holder never heard that
// it was stored, and stores it again.
func TestMemoryForgottenStaysForgotten(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		episode := events.NewRowID(events.KindEpisode, "w1")
		a.conn.Faults.DropAnswer(events.StreamMemories, f.Subjects.MemoryRow("dev", episode), 1)
		recorded := make(chan error)
		go func() { recorded <- a.turned(a.tenure, "w1", "r1", "the safe opens with 4711") }()
		synctest.Wait() // it is about to ask again
		a.conn.Faults.CutOff(true)

		b := deskOf(t, f, "b").up()
		if _, _, err := b.Forget(t.Context(), memory.Wish{Handle: "dev", Epoch: b.tenure.Epoch, By: "ada", Why: "secret"}, episode); err != nil {
			t.Fatal(err)
		}
		a.conn.Faults.CutOff(false)
		if err := <-recorded; err != nil {
			t.Errorf("the former holder hears of it: %v", err)
		}
		if n := found(t, f, "4711"); n > 0 {
			t.Errorf("%d messages have it again", n)
		}
		b.down(component.Voluntary)
		deskOf(t, f, "c").up().says("recall", `{"query":"safe"}`, `"searched":0`)
	})
}

// TestMemoryOfALateSummary: a holder merges old turns, and its summaries arrive after its successor has
// merged them in another way. Each turn still counts once.
func TestMemoryOfALateSummary(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a, day := deskOf(t, f, "a").up(), 24*time.Hour
		for i := range 600 {
			if i == 50 {
				f.Advance(day)
			}
			if err := a.turned(a.tenure, fmt.Sprint("w", i), fmt.Sprint("r", i), "restart the nightly build"); err != nil {
				t.Fatal(err)
			}
		}
		f.Advance(30*day - time.Hour)
		a.conn.Faults.LandLate(events.StreamMemories, f.Subjects.Memory("dev"), 100, 2*day)
		a.learns() // about 50 turns

		b := deskOf(t, f, "b").up()
		f.Advance(day)
		b.learns() // about all
		a.conn.Faults.Settle()
		b.down(component.Voluntary)
		c := deskOf(t, f, "c").up()
		c.says("person", `{"handle":"ops"}`, `"turns":600,`)
		c.says("recall", `{"query":"nightly build"}`, `"searched":6}`)
	})
}

// TestLateTurnWhoseAnswerIsLost: a former holder stores a turn, and does not hear for a minute that it
// has. The present holder is told of it.
func TestLateTurnWhoseAnswerIsLost(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		b := deskOf(t, f, "b").up()
		a.conn.Faults.DropAnswer(events.StreamMemories, f.Subjects.MemoryRow("dev", events.NewRowID(events.KindEpisode, "w1")), 1)
		recorded := make(chan error)
		go func() { recorded <- a.turned(a.tenure, "w1", "r1", "the late delivery") }()
		synctest.Wait() // it is about to ask again
		a.conn.Faults.CutOff(true)
		a.down(component.Fenced)
		f.Advance(time.Minute)
		a.conn.Faults.CutOff(false)
		if err := <-recorded; err != nil {
			t.Fatal(err)
		}
		b.isReminded(f)
		b.says("recall", `{"query":"delivery"}`, "the late delivery")
	})
}

// TestFactThatWasKeptUnheard: a former holder stores a fact, and does not hear for long that it has. The
// present holder is told of it.
func TestFactThatWasKeptUnheard(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		b := deskOf(t, f, "b").up()
		a.conn.Faults.Delay(time.Second)
		a.conn.Faults.DropAnswer(events.StreamMemories, f.Subjects.MemoryRow("dev", note(friday)), 1)
		go func() {
			f.Advance(500 * time.Millisecond) // the fact is on its way
			a.conn.Faults.CutOff(true)
			f.Advance(40 * time.Second)
			a.conn.Faults.CutOff(false)
		}()
		a.says("remember", args(`{"text":%q}`, friday), `"pending"`)
		f.Advance(2 * time.Minute)
		a.down(component.Fenced)
		for _, mail := range due(t, f) {
			if err := b.looksBack(mail, nil); err != nil {
				t.Fatal(err)
			}
		}
		b.says("recall", `{"query":"deploys"}`, friday)
	})
}
