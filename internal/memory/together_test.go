package memory_test

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/turn"
)

// together begins n turns of ada, each in a conversation of its own, and has them all do something at once.
func (d *desk) together(n int, do func(v visit)) {
	d.IsRole = func(handle string) bool { return handle == "ada" }
	visits := make([]visit, n)
	for i := range visits {
		visits[i] = d.visit(fmt.Sprint("m", i), "ada", fmt.Sprint("c", i), `"an order"`)
	}
	var turns sync.WaitGroup
	for _, v := range visits {
		turns.Go(func() { do(v) })
	}
	turns.Wait()
}

// orders makes a call that reaches outside.
func (v visit) orders() error {
	ctx := v.d.t.Context()
	c, err := v.d.Calling(ctx, v.Turn, events.OutsideCall{Run: v.Run, Number: 1, Tool: "shop__order", Same: "same", EventIDs: []string{v.Run}, Began: time.Now()}, false)
	if err == nil {
		v.d.Called(ctx, v.Turn, events.CallReturned{OutsideCall: c, Outcome: events.CallMade, Value: []byte(`"` + v.Run + `"`), Ended: time.Now()})
	}
	return err
}

// TestTurnsThatWriteAtOnceLoseNothing: each of the turns stores two records of a call, a note and an episode. They share
// round trips, and the next holder has every row and every count, also if writes or their answers were lost.
func TestTurnsThatWriteAtOnceLoseNothing(t *testing.T) {
	t.Parallel()
	const turns, roundTrip = 300, 10 * time.Millisecond
	for name, fault := range map[string]func(d *desk, rows string){
		"":             func(*desk, string) {},
		"lost answers": func(d *desk, rows string) { d.conn.Faults.DropAnswer(events.StreamMemories, rows, 9) },
		"late writes":  func(d *desk, rows string) { d.conn.Faults.LandLate(events.StreamMemories, rows, 9, time.Second) },
		"no room":      func(d *desk, rows string) { d.conn.Faults.Refuse(events.StreamMemories, rows, 9, events.ErrBusy) },
	} {
		play(t, func(t *testing.T, f *seattest.Fleet) {
			a, began := deskOf(t, f, "a").up(), time.Now()
			a.conn.Faults.Delay(roundTrip)
			a.together(turns, func(v visit) {
				if err := v.orders(); err != nil {
					t.Errorf("%s: %v", name, err)
				}
				if v.Run == "m7" {
					fault(a, f.Subjects.Memory("dev"))
				}
				contains(t, v.call("remember", `{"text":"parcel %s"}`, v.Run), `"state"`)
				v.end(`"sent"`)
			})
			if trips := time.Since(began) / roundTrip; name == "" && trips > 20 {
				t.Errorf("%d turns took %d round trips", turns, trips)
			}
			a.says("person", `{"handle":"ada"}`, args(`"turns":%d,`, turns))
			a.down(component.Voluntary)
			b := deskOf(t, f, "b").up()
			b.says("person", `{"handle":"ada"}`, args(`"turns":%d,`, turns))
			b.says("recall", `{"query":"parcel","kinds":["note"]}`, args(`"searched":%d}`, turns))
			b.together(turns, func(v visit) {
				if len(v.Before) != 1 || string(v.Before[0].Value) != `"`+v.Run+`"` {
					t.Errorf("%s: a rerun of %s hears of %+v", name, v.Run, v.Before)
				}
			})
		})
	}
}

func TestFactsLearnedAtOnceAreAllKept(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.conn.Faults.Delay(time.Millisecond)
		a.together(40, func(v visit) { v.call("person", `{"handle":"ada","learned":"likes %s."}`, v.Run) })
		for i := range 40 {
			a.says("person", `{"handle":"ada"}`, args("likes m%d.", i))
		}
	})
}

func TestFormerHolderRecordsNoGroupOfCalls(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		deskOf(t, f, "b").up()
		a.conn.Faults.Delay(time.Millisecond)
		a.together(20, func(v visit) {
			if err := v.orders(); !errors.Is(err, runner.ErrFenced) {
				t.Errorf("%s may make its call: %v", v.Run, err)
			}
		})
	})
}

// TestManyLateTurnsReachTheHolder: more turns than one reminder can name end on a node that has lost the seat.
func TestManyLateTurnsReachTheHolder(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a, b := deskOf(t, f, "a").up(), deskOf(t, f, "b").up()
		a.together(250, func(v visit) { v.end(`"sent"`) })
		a.down(component.Fenced)
		for _, reminder := range due(t, f) {
			if err := b.looksBack(reminder, nil); err != nil {
				t.Fatal(err)
			}
		}
		b.says("person", `{"handle":"ada"}`, `"turns":250,`)
	})
}

func TestEachTurnNamesItsOwnSkills(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").divided(new(events.ScopeSeat)).up()
		a.says("skill", `{"name":"release","body":"Build, test, then publish.","reason":"new"}`, `"stored"`)
		with := a.visit("with", "ada", "c1", `"publish"`)
		with.call("skill", `{"name":"release"}`)
		a.visit("without", "bo", "c2", `"publish"`).end(`"sent"`)
		with.end(`"sent"`)
		skills := map[string]int{}
		for _, r := range f.History(events.StreamMemories) {
			if e, is := r.Event.(events.EpisodeRecorded); is {
				skills[e.Origin.WorkKey] = len(e.Skills)
			}
		}
		if skills["with"] != 1 || skills["without"] != 0 {
			t.Errorf("the turns name so many skills: %v", skills)
		}
	})
}

// TestTurnBesideAReflectionKeepsItsScope: the turn neither reads nor writes as the reflection, nor uses up its rows.
func TestTurnBesideAReflectionKeepsItsScope(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		mode := events.ScopeSender
		a := deskOf(t, f, "a").divided(&mode)
		a.Reflects = func(string) bool { return true }
		a.up().visit("m1", "ada", "c1", `"my parcel goes to Ada Street"`).end(`"sent"`)
		req := runner.Request{Seat: "dev", Epoch: a.tenure.Epoch, WorkKey: "reflection", Events: due(t, f)}
		reflection := visit{&turn.Turn{Request: req, Run: "r"}, a}
		_, err := a.Reflection(thinker(func(runner.Request) error {
			bo := a.visit("m2", "bo", "c2", `"where is the parcel?"`)
			for i := range 25 {
				contains(t, bo.call("remember", `{"text":"parcel %d goes to Bo Lane"}`, i), `"stored"`)
			}
			contains(t, bo.call("recall", `{"query":"parcel Ada Street"}`), "Bo Lane", "!Ada Street", "!"+string(events.ByReflection))
			contains(t, reflection.call("remember", `{"text":"parcels are urgent"}`), `"stored"`)
			contains(t, reflection.call("recall", `{"query":"parcel"}`), "Ada Street", "!Bo Lane")
			return nil
		})).Run(t.Context(), req, nil)
		if err != nil {
			t.Fatal(err)
		}
		contains(t, a.visit("m3", "ada", "c1", `"parcel"`).Memory(), "parcels are urgent", "!Bo Lane")
	})
}
