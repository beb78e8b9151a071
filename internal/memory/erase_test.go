package memory_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/turn"
)

func anyKey(string) bool { return true }

func eraseRows(t *testing.T, f *seattest.Fleet, filter string) {
	t.Helper()
	if n, err := broker.EraseAll(t.Context(), f.Conn.Stream(events.StreamMemories), "acme.memories.dev."+filter); n == 0 || err != nil {
		t.Fatalf("erased %d messages: %v", n, err)
	}
}

func TestRereadFollowsAnErasure(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a, b := deskOf(t, f, "a").up(), deskOf(t, f, "b")
		a.says("remember", args(`{"text":%q}`, friday), `"stored"`)
		a.says("skill", `{"name":"deploy","body":"Ask ops first.","reason":"it broke"}`, `"stored"`)
		a.says("skill", `{"name":"deploy","body":"Ask Zelda first.","reason":"she said so"}`, `"stored"`)
		if err := b.Warm(t.Context(), "dev"); err != nil {
			t.Fatal(err)
		}
		stream := f.Conn.Stream(events.StreamMemories)
		newest, _ := stream.Last(t.Context(), "acme.memories.dev.skill.*")
		stream.Erase(t.Context(), newest.Seq)
		eraseRows(t, f, "note.*")
		f.Advance(time.Second)

		if b.DropWarm(); a.Reread(t.Context(), "dev", a.tenure.Epoch+1, anyKey) == nil {
			t.Error("another tenure's memory was read")
		}
		if err := a.Reread(t.Context(), "dev", a.tenure.Epoch, anyKey); err != nil {
			t.Fatal(err)
		}
		for _, d := range []*desk{a, b} {
			if d == b {
				a.down(component.Voluntary)
				b.up()
			}
			d.says("recall", `{"query":"deploys"}`, "!Friday")
			d.says("skill", `{"name":"deploy"}`, "Ask ops first", "!Zelda")
		}
	})
}

func TestALateCopyRevivesNoErasedRow(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.conn.Faults.LandLate(events.StreamMemories, "acme.memories.dev.skill.*", 1, 20*time.Second)
		a.says("skill", `{"name":"deploy","body":"Ask Zelda first.","reason":"she said so"}`, `"stored"`)
		eraseRows(t, f, "skill.*")
		f.Advance(time.Second)
		if err := a.Reread(t.Context(), "dev", a.tenure.Epoch, anyKey); err != nil {
			t.Fatal(err)
		}
		a.conn.Faults.Settle()
		if n := found(t, f, "Zelda"); n > 0 {
			t.Errorf("%d messages name her", n)
		}
	})
}

func TestReflectionOnAnErasedTurnStoresNothing(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a")
		a.Reflects = func(string) bool { return true }
		a.up().visit("m1", "ada", "c1", `"my parcel goes to Ada Street"`).end(`"sent"`)
		req := runner.Request{Seat: "dev", Epoch: a.tenure.Epoch, WorkKey: "reflection", Events: due(t, f)}
		_, err := a.Reflection(thinker(func(runner.Request) error {
			eraseRows(t, f, "episode.*")
			f.Advance(time.Second)
			if err := a.Reread(t.Context(), "dev", a.tenure.Epoch, anyKey); err != nil {
				return err
			}
			visit{&turn.Turn{Request: req, Run: "r"}, a}.call("remember", `{"text":"parcels go to Ada Street"}`)
			return nil
		})).Run(t.Context(), req, nil)
		if n := found(t, f, "Ada Street"); n > 0 || err != nil {
			t.Errorf("%d messages say it, and the reflection ended with %v", n, err)
		}
	})
}

// slowAnswers stores a note at once, and says so only after the agent has stopped waiting.
type slowAnswers struct{ commands.Log }

func (l slowAnswers) Append(ctx context.Context, st events.Stream, w events.Write) (events.Receipt, error) {
	receipt, err := l.Log.Append(ctx, st, w)
	if strings.Contains(w.Subject, ".note.") {
		<-time.After(2500 * time.Millisecond)
	}
	return receipt, err
}

func TestRereadDropsARowThatWasErasedBeforeItsWriterHeardOfIt(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a")
		a.Shell = commands.New(slowAnswers{seattest.NewLog(a.conn)}, a.conn.Subjects(), a.shell.Self())
		a.up().says("remember", args(`{"text":%q}`, friday), `"pending"`)
		eraseRows(t, f, "note.*")
		if err := a.Reread(t.Context(), "dev", a.tenure.Epoch, anyKey); err != nil {
			t.Fatal(err)
		}
		a.says("recall", `{"query":"deploys"}`, "!Friday")
	})
}
