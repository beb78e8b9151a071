package memory_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// rehearsed is a turn of dev on a scratch memory.
type rehearsed struct {
	*memory.Scratch
	t    *testing.T
	turn *turn.Turn
}

func rehearsedAt(t *testing.T, began time.Time) rehearsed {
	r := rehearsed{Scratch: memory.NewScratch(company.Role{Handle: "dev"}, knowledge.Job{Company: "Acme"}), t: t}
	r.turn = &turn.Turn{Request: runner.Request{Seat: "dev", WorkKey: "w", Events: []runner.TriggerEvent{{ID: "e", Sender: "ops", Conversation: "c1"}}}, Run: "run", Began: began}
	return r
}

// rewound returns an open turn with the memory as it was at a time.
func (d *desk) rewound(at time.Time) rehearsed {
	d.t.Helper()
	r := rehearsedAt(d.t, at)
	if complete, err := d.Rewind(d.t.Context(), r.Scratch, r.turn, knowledge.When{Time: at}); !complete || err != nil {
		d.t.Fatalf("it is complete: %t, %v", complete, err)
	}
	r.Open(r.turn)
	return r
}

// says is desk.says.
func (r rehearsed) says(name, args string, parts ...string) {
	r.t.Helper()
	kit, _ := tool.NewKit(r.turn.Caller(), r.Tools())
	value, err := kit.Call(r.t.Context(), name, json.RawMessage(args))
	answer := fmt.Sprint(string(value), err)
	for _, p := range parts {
		if text, unwanted := strings.CutPrefix(p, "!"); strings.Contains(answer, text) == unwanted {
			r.t.Errorf("%s %s: want %q in %s", name, args, p, answer)
		}
	}
}

func TestScratchHasThePastAndChangesOnlyItself(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.says("remember", `{"text":"The boat is green","days":1}`, `"stored"`)
		then := time.Now()
		<-time.After(time.Second)
		a.says("remember", `{"text":"The boat has sunk"}`, `"stored"`)
		<-time.After(48 * time.Hour)
		written := len(f.History(events.StreamMemories))

		r := a.rewound(then)
		r.says("recall", `{"query":"boat"}`, "green", "!sunk")
		r.says("remember", `{"text":"The boat is green","days":1}`, `"known"`)
		r.says("remember", `{"text":" "}`, "refused")
		knew := r.turn.Knew
		r.Open(r.turn)
		if r.turn.Knew != knew {
			t.Errorf("calls that change nothing have moved it from position %d to %d", knew, r.turn.Knew)
		}
		r.says("remember", `{"text":"The boat is sold"}`, `"stored"`)
		r.says("forget", args(`{"id":%q,"why":"wrong"}`, note("The boat is green")), `"stored"`)
		r.says("recall", `{"query":"boat"}`, "sold", "!green")
		if err := r.Record(t.Context(), commands.Tenure{}, *r.turn, events.TurnCompleted{Outcome: events.OutcomeDone}); err != nil {
			t.Fatal(err)
		}
		if _, turns := r.Conversation(r.turn); len(turns) != 1 || !turns[0].Ended.Equal(then) {
			t.Errorf("its conversation has %+v", turns)
		}

		a.says("recall", `{"query":"boat"}`, "sunk", "!sold")
		if more := len(f.History(events.StreamMemories)) - written; more != 0 {
			t.Errorf("the log has %d more rows", more)
		}
	})
}

func TestScratchGetsOnlyTheScopeOfItsTurn(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.says("remember", `{"text":"The boat is green"}`, `"stored"`)
		for scope, want := range map[string]bool{"": true, "sender:web:kim": false} {
			r := rehearsedAt(t, time.Now())
			r.turn.Baggage.Scope = scope
			if _, err := a.Rewind(t.Context(), r.Scratch, r.turn, knowledge.When{Time: time.Now()}); err != nil || r.Has(note("The boat is green")) != want {
				t.Errorf("in scope %q, want the note: %t; %v", scope, want, err)
			}
		}
	})
}

func TestScratchIsNotFilledFromAMemoryThatCannotBeRead(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a, r := deskOf(t, f, "a"), rehearsedAt(t, time.Now())
		_, kept, forgotten := a.Episode("dev", "w")
		if _, err := a.Rewind(t.Context(), r.Scratch, r.turn, knowledge.When{Time: time.Now()}); err == nil || kept || forgotten {
			t.Errorf("of a seat that is not here: %v; its turn is kept: %t, forgotten: %t", err, kept, forgotten)
		}
		a.up().says("person", `{"handle":"ops","learned":"Has a cat"}`, `"stored"`)
		then := time.Now()
		<-time.After(time.Second)
		a.says("person", `{"handle":"ops","learned":"Has a dog"}`, `"stored"`)
		a.conn.Faults.CutOff(true)
		if _, err := a.Rewind(t.Context(), r.Scratch, r.turn, knowledge.When{Time: then}); err == nil {
			t.Error("it was rewound without the log")
		}
	})
}

func TestEpisodeSaysThatATurnWasForgotten(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		if err := a.turned(a.tenure, "w1", "r1", "restart the build"); err != nil {
			t.Fatal(err)
		}
		for _, gone := range []bool{false, true} {
			if _, kept, forgotten := a.Episode("dev", "w1"); kept == gone || forgotten != gone {
				t.Errorf("kept: %t, forgotten: %t; want it forgotten: %t", kept, forgotten, gone)
			}
			a.says("forget", args(`{"id":%q,"why":"wrong"}`, events.NewRowID(events.KindEpisode, "w1")), `"state"`)
		}
	})
}

func TestScratchStartsNoWriter(t *testing.T) {
	t.Parallel()
	if err := rehearsedAt(t, time.Now()).Submit(); err == nil {
		t.Error("it has queued a change for the event log")
	}
}

func TestScratchKeepsATotal(t *testing.T) {
	t.Parallel()
	r := rehearsedAt(t, time.Now())
	call := refundOf(r.turn, 1)
	for range 7 {
		if _, err := r.Calling(t.Context(), r.turn, call, false); err != nil {
			t.Fatal(err)
		}
		r.Called(t.Context(), r.turn, events.CallReturned{OutsideCall: call, Outcome: events.CallMade})
	}
	if _, err := r.Calling(t.Context(), r.turn, call, false); !errors.Is(err, rules.ErrTotalReached) {
		t.Errorf("past the limit: %v", err)
	}
	r.Called(t.Context(), r.turn, events.CallReturned{OutsideCall: call, Outcome: events.CallRefused})
	if sum := r.Total(totalKey).Sum; sum != 240 {
		t.Errorf("after a refund the total is %d", sum)
	}
}

func TestScratchTellsThePlaceUntilATurnIsDone(t *testing.T) {
	t.Parallel()
	r := rehearsedAt(t, time.Now())
	for i, outcome := range []events.TurnOutcome{events.OutcomeFailed, events.OutcomeDone, events.OutcomeDone} {
		r.turn.WorkKey = fmt.Sprint("w", i)
		r.Open(r.turn)
		if told := strings.Contains(string(r.turn.Remembers()), "Acme"); told != (i < 2) {
			t.Errorf("turn %d was told its place: %t", i, told)
		}
		if err := r.Record(t.Context(), commands.Tenure{}, *r.turn, events.TurnCompleted{Outcome: outcome}); err != nil {
			t.Fatal(err)
		}
	}
}
