package memory_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
)

// opening is what a turn begins with whose mail says text.
func (d *desk) opening(text string) string {
	data, _ := json.Marshal(text)
	t := turn.Turn{Request: runner.Request{Seat: "dev", Events: []runner.TriggerEvent{{Data: data, Conversation: "c1", Sender: "ops"}}}, Began: time.Now()}
	d.Open(&t)
	return string(t.Memory())
}

// TestMemoryForgets: nothing of a row that was forgotten can be read from the log, though the node
// was killed half-way.
func TestMemoryForgets(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.says("remember", args(`{"text":%q,"days":3}`, friday), `"stored"`)
		a.says("remember", args(`{"text":%q}`, friday), `"stored"`) // longer
		a.says("remember", args(`{"text":%q,"days":9}`, friday), `"known"`)
		before := found(t, f, friday)
		a.says("forget", args(`{"id":%q,"why":"wrong"}`, note(friday)), `"stored"`)
		if left := found(t, f, friday); before != 2 || left != 0 {
			t.Errorf("%d versions before, %d are left", before, left)
		}
		// The agent may learn it again.
		a.says("remember", args(`{"text":%q}`, friday), `"stored"`)
	})
}

// TestMemoryForgetsThroughAnOutage: the broker goes away between the two steps of forgetting, and the
// text is erased once it is back.
func TestMemoryForgetsThroughAnOutage(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.says("remember", args(`{"text":%q}`, friday), `"stored"`)
		a.conn.Faults.Delay(time.Second)
		go func() {
			f.Advance(500 * time.Millisecond) // the tombstone is on its way
			a.conn.Faults.CutOff(true)
			f.Advance(10 * time.Second)
			a.conn.Faults.CutOff(false)
		}()
		a.says("forget", args(`{"id":%q,"why":"wrong"}`, note(friday)), `"pending"`)
		f.Advance(time.Minute)
		if left := found(t, f, friday); left != 0 {
			t.Errorf("%d versions of the forgotten row are left", left)
		}
	})
}

// TestMemoryForgetsUnheard: that a row is forgotten was stored, and for long the node does not hear of
// it. The text is erased all the same.
func TestMemoryForgetsUnheard(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.says("remember", args(`{"text":%q}`, friday), `"stored"`)
		a.conn.Faults.Delay(time.Second)
		a.conn.Faults.DropAnswer(events.StreamMemories, f.Subjects.MemoryRow("dev", note(friday)), 1)
		go func() {
			f.Advance(500 * time.Millisecond) // the tombstone is on its way
			a.conn.Faults.CutOff(true)
			f.Advance(40 * time.Second)
			a.conn.Faults.CutOff(false)
		}()
		a.says("forget", args(`{"id":%q,"why":"wrong"}`, note(friday)), `"pending"`)
		f.Advance(2 * time.Minute)
		if left := found(t, f, friday); left != 0 {
			t.Errorf("%d versions of the forgotten row are left", left)
		}
	})
}

// found counts the messages of the seat's memory that contain text.
func found(t *testing.T, f *seattest.Fleet, text string) (n int) {
	t.Helper()
	for r, err := range broker.FactsOf(f.Conn, events.StreamMemories).After(t.Context(), f.Subjects.Memory("dev"), 0) {
		if err != nil {
			t.Fatal(err)
		}
		if b, _ := json.Marshal(r.Event); strings.Contains(string(b), text) {
			n++
		}
	}
	return n
}

// TestMemoryWithoutABroker: changes wait, are stored when it is back, and are refused past a bound.
func TestMemoryWithoutABroker(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.conn.Faults.CutOff(true)
		refused := 0
		for i := range 110 {
			if _, why := a.call("remember", fmt.Sprintf(`{"text":"fact %d"}`, i)); why != "" {
				refused++
			}
		}
		if refused != 10 {
			t.Errorf("%d of 110 changes were refused, want 10", refused)
		}
		a.conn.Faults.CutOff(false)
		f.Advance(time.Minute)
		a.says("recall", `{"query":"fact","limit":20}`, `"searched":100`)
		a.down(component.Voluntary)
		deskOf(t, f, "b").up().says("recall", `{"query":"fact"}`, `"searched":100`)
	})
}

// TestMemoryRefusals: an agent hears what to do instead.
func TestMemoryRefusals(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		for _, c := range []struct{ tool, args, want string }{
			{"remember", `{"text":" "}`, "write one fact"},
			{"remember", args(`{"text":%q}`, strings.Repeat("x", 2001)), "limit of 2000"},
			{"remember", `{"text":"x","days":-1}`, "not a number of days"},
			{"remember", `{"text":"x","days":99999999}`, "leave it out for always"},
			{"remember", args(`{"text":"x","about":[%q]}`, strings.Repeat("x", 2001)), "about: 2001 characters"},
			{"forget", args(`{"id":%q,"why":%q}`, note("x"), strings.Repeat("x", 2001)), "why: 2001 characters"},
			{"skill", args(`{"name":"dance","body":"x","reason":%q}`, strings.Repeat("x", 2001)), "reason: 2001 characters"},
			{"person", args(`{"platform":"mail","id":%q}`, strings.Repeat("x", 2001)), "id: 2005 characters"},
			{"forget", `{"id":"note-1","why":"x"}`, "recall shows ids"},
			{"person", `{"handle":"ops","learned":" "}`, "write one fact"},
			{"skill", `{"name":"dance","body":" ","reason":"x"}`, "write the whole text"},
			{"remember", `{"text":"x","about":"ops"}`, "about: this is a string; write a list"},
			{"remember", `{"text":"x","days":1.5}`, "days: this is a number 1.5; write a whole number"},
			{"forget", `{"id":"vector-0a1b2c3d4e5f60718293a4b5c6d7e8f9","why":"x"}`, "recall shows ids"},
			{"recall", `{}`, "query: write words"},
			{"recall", `{"query":"x","since":"yesterday"}`, `"yesterday" is not a time; write one such as`},
			{"recall", `{"query":"x","kinds":["facts"]}`, `"facts" is not one of`},
			{"recall", `{"query":"x","outcome":"success"}`, `"success" is not one of`},
			{"forget", args(`{"id":%q,"why":"x"}`, note("never told")), "there is no row"},
			{"person", `{"handle":"ops","platform":"mail","id":"1"}`, "a handle, or platform and id"},
			{"skill", `{"name":"dance"}`, `no skill "dance"`},
			{"skill", `{"name":"dance","body":"x"}`, "say why"},
			{"conversation", `{"limit":51}`, "1 to 50"},
			{"recall", `{"query":"x","limit":21}`, "1 to 20"},
		} {
			answer, refused := a.call(c.tool, c.args)
			if !strings.HasPrefix(refused, c.tool+" refused: ") || !strings.Contains(refused, c.want) {
				t.Errorf("%s %.40s: %q %q", c.tool, c.args, answer, refused)
			}
		}
	})
}

// TestMemoryOfATurnWithoutABroker: the turn goes on after a while, and says what was lost.
func TestMemoryOfATurnWithoutABroker(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.conn.Faults.CutOff(true)
		go func() {
			f.Advance(5 * time.Second)
			a.conn.Faults.CutOff(false)
		}()
		if err := a.turned(a.tenure, "w1", "r1", "restart the build"); err != nil {
			t.Errorf("the broker was away for 5 s: %v", err)
		}
		a.says("conversation", `{}`, "restart the build")
	})
}

// TestMemoryOfATurnInALongOutage: the broker is away for longer than a turn waits, and the turn is
// remembered all the same, once, also if it was stored unheard.
func TestMemoryOfATurnInALongOutage(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.conn.Faults.Delay(time.Second)
		for _, work := range []string{"w1", "w2"} {
			a.conn.Faults.DropAnswer(events.StreamMemories, f.Subjects.MemoryRow("dev", events.NewRowID(events.KindEpisode, "w1")), 1)
			go func() {
				f.Advance(500 * time.Millisecond)
				a.conn.Faults.CutOff(true)
			}()
			if err := a.turnedWithin(12*time.Second, a.tenure, work, work, "restart the build"); err != nil {
				t.Error(err)
			}
		}
		a.says("conversation", `{}`, "!restart")
		a.conn.Faults.CutOff(false)
		f.Advance(time.Minute)
		a.says("person", `{"handle":"ops"}`, `"turns":2`)
		a.down(component.Voluntary)
		deskOf(t, f, "b").up().says("person", `{"handle":"ops"}`, `"turns":2`)
	})
}

// TestMemoryCountsWhatTurnsBeginWith: a fact that matches a turn's mail was of use, though the agent did
// not search for it. Else it would be the first to go when the seat has too many.
func TestMemoryCountsWhatTurnsBeginWith(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.says("remember", args(`{"text":%q}`, friday), `"stored"`)
		a.says("remember", args(`{"text":%q}`, monday), `"stored"`)
		if opened := a.opening("when are deploys?"); !strings.Contains(opened, friday) || !strings.Contains(opened, monday) {
			t.Fatalf("a turn begins with %s", opened)
		}
		a.down(component.Voluntary)
		r, found, err := f.Op.Row(t.Context(), "dev", events.NewRowID(events.KindUse, string(events.KindUse)))
		if err != nil || !found {
			t.Fatalf("the log has no counts: %v", err)
		}
		if used := r.Event.(events.RowsUsed).Rows; len(used) != 1 || used[note(friday)].Times != 1 {
			t.Errorf("the log counts %v, want %s once", used, note(friday))
		}
	})
}

// TestMemoryToldAgain: while the broker is away, an agent has a fact forgotten and then keeps it again,
// and has another one forgotten that it has just kept. What it did last counts.
func TestMemoryToldAgain(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.says("remember", args(`{"text":%q}`, friday), `"stored"`)
		a.conn.Faults.CutOff(true)
		a.says("forget", args(`{"id":%q,"why":"wrong"}`, note(friday)), `"pending"`)
		a.says("remember", args(`{"text":%q}`, friday), `"pending"`)
		a.says("remember", args(`{"text":%q}`, monday), `"pending"`)
		a.says("forget", args(`{"id":%q,"why":"wrong"}`, note(monday)), `"pending"`)
		a.conn.Faults.CutOff(false)
		f.Advance(time.Minute)
		a.says("recall", `{"query":"deploys"}`, friday)
		a.says("recall", `{"query":"report"}`, `"searched":1`)
	})
}

// TestMemoryKeepsRoomForItsAgent: in a long outage, what the node itself has to write takes no room
// from the agent's changes.
func TestMemoryKeepsRoomForItsAgent(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up().runs()
		a.says("remember", args(`{"text":%q}`, friday), `"stored"`)
		a.conn.Faults.CutOff(true)
		for range 120 {
			a.says("recall", `{"query":"deploys"}`, friday) // this is counted
			f.Advance(time.Minute)
		}
		a.says("remember", args(`{"text":%q}`, monday), `"pending"`)
		a.conn.Faults.CutOff(false)
		f.Advance(2 * time.Minute)
		for _, r := range f.History(events.StreamMemories) {
			if e, is := r.Event.(events.RowsUsed); is && e.Rows[note(friday)].Times == 120 {
				return
			}
		}
		t.Error("it is not stored how often the fact was recalled")
	})
}

// TestMemoryFinishesForgetting: the next holder erases what a killed one had no time to, though the
// broker goes away meanwhile.
func TestMemoryFinishesForgetting(t *testing.T) {
	t.Parallel()
	interrupted := false
	for try := 0; try < 50 && !interrupted; try++ { // seldom the erasure comes before the outage
		play(t, func(t *testing.T, f *seattest.Fleet) {
			a, b := deskOf(t, f, "a").up(), deskOf(t, f, "b")
			a.says("remember", args(`{"text":%q}`, friday), `"stored"`)
			a.conn.Faults.Delay(time.Second)
			go func() {
				f.Advance(500 * time.Millisecond) // the tombstone is on its way
				a.conn.Faults.CutOff(true)
			}()
			a.says("forget", args(`{"id":%q,"why":"wrong"}`, note(friday)), `"pending"`)
			a.down(component.Fenced)
			b.up()
			b.conn.Faults.CutOff(true)
			f.Advance(10 * time.Second)
			interrupted = found(t, f, friday) == 1
			b.conn.Faults.CutOff(false)
			f.Advance(time.Minute)
			if left := found(t, f, friday); left != 0 {
				t.Errorf("%d versions of the forgotten row are left", left)
			}
		})
	}
	if !interrupted {
		t.Error("the outage never came before the erasure")
	}
}

// TestM8CrashLosesOneCycle: what was used is written each 30 seconds, so a crash loses what came since.
func TestM8CrashLosesOneCycle(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up().runs()
		a.says("skill", `{"name":"deploy","body":"Ask ops first.","reason":"it broke once"}`, `"stored"`)
		a.says("skill", `{"name":"deploy"}`, "Ask ops first.")
		f.Advance(31 * time.Second)
		a.says("skill", `{"name":"deploy"}`, "Ask ops first.")
		a.conn.Faults.CutOff(true)
		r, found, err := f.Op.Row(t.Context(), "dev", events.NewRowID(events.KindUse, string(events.KindUse)))
		if err != nil || !found {
			t.Fatalf("the log has no counts: %v", err)
		}
		if n := r.Event.(events.RowsUsed).Rows[events.NewRowID(events.KindSkill, "deploy")].Times; n != 1 {
			t.Errorf("the log has %d uses, want the one of the first cycle", n)
		}
	})
}

// TestMemoryRefusesPeople: what cannot be done is a refusal, which says why.
func TestMemoryRefusesPeople(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.says("skill", `{"name":"dance","body":"Left, right.","reason":"x"}`, "stored")
		wish := memory.Wish{Handle: "dev", Epoch: a.tenure.Epoch, By: "ada", Why: "x"}
		if _, _, err := a.Forget(t.Context(), wish, events.NewRowID(events.KindSkill, "dance")); err != nil {
			t.Fatal(err)
		}
		if _, err := a.PinSkill(t.Context(), wish, "dance", true); !errcode.Is(err, errcode.UnknownRow) || !strings.Contains(err.Error(), "forgotten") {
			t.Errorf("pinned: %v", err)
		}
		if _, err := a.PinSkill(t.Context(), wish, "sing", true); !errcode.Is(err, errcode.UnknownRow) || !strings.Contains(err.Error(), `no skill "sing"`) {
			t.Errorf("pinned: %v", err)
		}
		if _, err := a.TeachSkill(t.Context(), wish, "dance", "", "Left, right."); !errcode.Is(err, errcode.NotLearned) || !strings.Contains(err.Error(), "ada") {
			t.Errorf("taught: %v", err)
		}
	})
}

// TestNothingWritesAfterTheNode: when a node ends, so does a change that still waits for the broker, also of
// a seat that could not be released.
func TestNothingWritesAfterTheNode(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.conn.Faults.CutOff(true)
		a.says("remember", args(`{"text":%q}`, friday), `"pending"`)
		a.Close()
		a.conn.Faults.CutOff(false)
		f.Advance(time.Minute)
		if n := found(t, f, friday); n != 0 {
			t.Errorf("%d messages say what was to be kept after the node had ended", n)
		}
	})
}
