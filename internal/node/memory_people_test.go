package node_test

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// onNodes is a company with a seat for each node, of the node's name.
func onNodes(ids ...string) []byte {
	doc := "company: {name: Acme}\nroles:\n"
	for _, id := range ids {
		doc += "  - {handle: of-" + id + ", placement: {node: " + id + "}, runner: {echo: {}}}\n"
	}
	return []byte(doc)
}

// agentCalls is a tool call of the seat's agent.
func agentCalls(t *testing.T, h *hosted, seat, name, args string) error {
	t.Helper()
	if err := h.Host().Awake(t.Context(), seat); err != nil { // as the mail of its turn would have done
		t.Fatal(err)
	}

	kit, err := tool.NewKit(tool.Run{ID: "run", Seat: seat, WorkKey: "work"}, h.Tools())
	if err != nil {
		t.Fatal(err)
	}
	_, err = kit.Call(t.Context(), name, json.RawMessage(args))
	return err
}

func mustCall(t *testing.T, h *hosted, seat, name, args string) {
	t.Helper()
	if err := agentCalls(t, h, seat, name, args); err != nil {
		t.Fatalf("%s %s: %v", name, args, err)
	}
}

var everyRow = knowledge.Inquiry{Want: knowledge.WantRows}

// texts lists what rows say, the newest first.
func texts(a knowledge.Answer) string {
	var all []string
	for _, r := range a.Rows {
		text, _ := r.Says()
		all = append(all, text)
	}
	return strings.Join(all, "|")
}

// asksFor asks a node about a seat, and fails unless it answers within two seconds.
func asksFor(t *testing.T, h *hosted, seat string, q knowledge.Inquiry) (knowledge.Answer, error) {
	t.Helper()
	began := time.Now()
	answer, err := h.Deps().Memories.Ask(t.Context(), seat, q)
	if took := time.Since(began); took > 2*time.Second {
		t.Errorf("%s took %v to answer about %s", h.Config.Node.ID, took, seat)
	}
	return answer, err
}

// TestHolderAnswersForMemory: what a seat remembers is asked of its holder through any node, and a
// holder that cannot say so is an error, never an empty list (M5, M6).
func TestHolderAnswersForMemory(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		a, b := boot(t, f, "a", onNodes("a", "b", "gone"), nil), boot(t, f, "b", nil, nil)
		awaitShares(t, time.Minute, []*hosted{a, b}, 1, 1)
		mustCall(t, a, "of-a", "remember", `{"text":"The boiler is serviced in May."}`)
		for _, h := range []*hosted{a, b} {
			got, err := asksFor(t, h, "of-a", everyRow)
			if err != nil || texts(got) != "The boiler is serviced in May." || got.Holder.NodeID() != "a" || got.Epoch != 1 {
				t.Errorf("%s says %+v, %v", h.Config.Node.ID, got, err)
			}
			if got, err := asksFor(t, h, "of-b", everyRow); err != nil || len(got.Rows) > 0 || got.Holder.NodeID() != "b" {
				t.Errorf("%s says of a seat that knows nothing: %+v, %v", h.Config.Node.ID, got, err)
			}
			if _, err := asksFor(t, h, "of-gone", everyRow); !errcode.Is(err, errcode.NoHolder) {
				t.Errorf("%s says of a seat without a holder: %v", h.Config.Node.ID, err)
			}
		}

		a.twin.Conn.Faults.Delay(time.Hour)
		if got, err := asksFor(t, b, "of-a", everyRow); !errcode.Is(err, errcode.HolderUnavailable) {
			t.Errorf("of a silent holder: %+v, %v", got, err)
		}
		a.twin.Conn.Faults.Delay(0)
		a.twin.Kill()
		if got, err := asksFor(t, b, "of-a", everyRow); !errcode.Is(err, errcode.HolderUnavailable) {
			t.Errorf("of a dead holder: %+v, %v", got, err)
		}
	})
}

// TestMemoryOverview: the overview counts what each seat remembers, and names the holder that does not
// answer (M6).
func TestMemoryOverview(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		a, b := boot(t, f, "a", onNodes("a", "b", "gone"), nil), boot(t, f, "b", nil, nil)
		awaitShares(t, time.Minute, []*hosted{a, b}, 1, 1)
		mustCall(t, a, "of-a", "remember", `{"text":"one"}`)
		mustCall(t, b, "of-b", "remember", `{"text":"two"}`)
		overview := func() string {
			got, err := client.Ask[struct{ MemoryOverview json.RawMessage }](t.Context(), a.client(t), `{ memoryOverview {
				edges { node { handle rows { notes } } } silent { node }
			} }`, nil)
			if err != nil {
				t.Fatal(err)
			}
			return string(got.MemoryOverview)
		}
		fleettest.Eventually(t, time.Minute, "a's view has both holders", func() bool {
			return overview() == `{"edges":[{"node":{"handle":"of-a","rows":{"notes":1}}},{"node":{"handle":"of-b","rows":{"notes":1}}},{"node":{"handle":"of-gone","rows":null}}],"silent":[]}`
		})
		b.twin.Kill()
		want := `{"edges":[{"node":{"handle":"of-a","rows":{"notes":1}}},{"node":{"handle":"of-b","rows":null}},{"node":{"handle":"of-gone","rows":null}}],"silent":[{"node":"b"}]}`
		if got := overview(); got != want {
			t.Errorf("with a dead holder: %s\nwant %s", got, want)
		}
	})
}

// TestMemoryIsUnknownUntilItIsRead: a node that has a lease and not yet the memory does not answer
// for it.
func TestMemoryIsUnknownUntilItIsRead(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, opens := newFleet(t), make(chan struct{})
		slow := seattest.Part{Called: "slow", OnUp: func(context.Context, component.Held) error { <-opens; return nil }}
		a := boot(t, f, "a", onNodes("a"), func(g *node.Given) { g.Parts = []component.Part{slow} })
		b := boot(t, f, "b", nil, nil)
		f.Until(func() bool { return len(f.Tenures("of-a")) > 0 })
		for _, h := range []*hosted{a, b} {
			if got, err := asksFor(t, h, "of-a", everyRow); !errcode.Is(err, errcode.HolderUnavailable) {
				t.Errorf("%s says before the memory is there: %+v, %v", h.Config.Node.ID, got, err)
			}
		}
		close(opens)
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		if got, err := asksFor(t, b, "of-a", everyRow); err != nil || len(got.Rows) > 0 {
			t.Errorf("afterwards: %+v, %v", got, err)
		}
	})
}

// TestStoppedHolderDoesNotAnswerForMemory: a node that was stopped for longer than its lease wakes
// with the old memory, and has not heard yet that another has the seat. Asked, it answers with what
// the successor knows.
func TestStoppedHolderDoesNotAnswerForMemory(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		doc := []byte("company: {name: Acme}\nroles:\n  - {handle: writer, runner: {echo: {}}}\n")
		a := boot(t, f, "a", doc, nil)
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		mustCall(t, a, "writer", "remember", `{"text":"old"}`)
		b := boot(t, f, "b", nil, nil)
		f.Advance(time.Second)
		if a.held() != 1 {
			t.Fatal("the seat has moved already")
		}
		a.twin.Conn.Faults.Deafen(true)
		a.twin.Conn.Faults.CutOff(true)
		a.twin.Clock.Pause()
		f.Until(func() bool { return b.held() == 1 })
		mustCall(t, b, "writer", "remember", `{"text":"new"}`)

		a.twin.Conn.Faults.CutOff(false)
		a.twin.Clock.Wake()
		for _, h := range []*hosted{a, b} {
			got, err := asksFor(t, h, "writer", everyRow)
			if err != nil || texts(got) != "new|old" || got.Holder.NodeID() != "b" || got.Epoch != 2 {
				t.Errorf("%s says %q of %s, %v", h.Config.Node.ID, texts(got), got.Holder, err)
			}
		}
		a.twin.Conn.Faults.Deafen(false)
	})
}

// TestMemoryAsOf: memory can be seen as it was, before and after each change.
func TestMemoryAsOf(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		a, b := boot(t, f, "a", onNodes("a"), nil), boot(t, f, "b", nil, nil)
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		var moments []knowledge.When
		for _, call := range [][2]string{
			{"person", `{"handle":"ada","learned":"likes tea"}`}, {"person", `{"handle":"ada","learned":"is in Lisbon"}`}, {"remember", `{"text":"note"}`},
		} {
			mustCall(t, a, "of-a", call[0], call[1])
			now, err := asksFor(t, b, "of-a", everyRow)
			if err != nil {
				t.Fatal(err)
			}
			moments = append(moments, knowledge.When{Position: now.UpTo}, knowledge.When{Time: time.Now()})
			f.Advance(time.Minute)
		}
		for i, want := range []string{"likes tea", "likes tea\nis in Lisbon", "note|likes tea\nis in Lisbon"} {
			for _, at := range moments[2*i : 2*i+2] {
				q := everyRow
				q.At = &at
				if got, err := asksFor(t, b, "of-a", q); err != nil || texts(got) != want {
					t.Errorf("as of %+v: %q, %v; want %q", at, texts(got), err, want)
				}
			}
		}
		q := everyRow
		q.At = &knowledge.When{Position: 1}
		if got, err := asksFor(t, b, "of-a", q); err != nil || len(got.Rows) > 0 {
			t.Errorf("before everything: %+v, %v", got, err)
		}
		for range 12 { // more versions than are kept
			mustCall(t, a, "of-a", "person", `{"handle":"ada","learned":"at `+time.Now().String()+`"}`)
			f.Advance(time.Second)
		}
		q.At = &moments[0]
		if got, err := asksFor(t, b, "of-a", q); !errors.As(err, new(*knowledge.BeforeHistoryError)) {
			t.Errorf("as of a version that is gone: %+v, %v", got, err)
		}
	})
}

// TestMemoryOfARemovedSeat: people who ask for it, or want something of it forgotten, hear that it is kept and what to do.
func TestMemoryOfARemovedSeat(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := boot(t, newFleet(t), "a", onNodes("a", "b"), nil)
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		mustCall(t, a, "of-a", "remember", `{"text":"one"}`)
		a.apply(t, onNodes("b"))
		awaitShares(t, time.Minute, []*hosted{a}, 0)
		synctest.Wait() // until the seat has left
		_, forgot := a.Deps().Operator.Operate(t.Context(), operation.Act{Actor: "ada", Reason: "secret"}, operation.ForgetMemory{Handle: "of-a", Row: knowledge.NoteID("one")})
		_, listed := client.Ask[struct{ Memory json.RawMessage }](t.Context(), a.client(t), `{ memory(handle: "of-a") { totalCount } }`, nil)
		for _, err := range []error{forgot, listed} {
			if err == nil || !strings.Contains(err.Error(), "has no seat \"of-a\"") || !strings.Contains(err.Error(), "put its role back") {
				t.Errorf("the answer is %v", err)
			}
		}
	})
}

// TestForgottenByAPerson: what a person has a seat forget, the agent cannot learn again, and the
// receipt names where copies may be. A dry run changes nothing.
func TestForgottenByAPerson(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		a, b := boot(t, f, "a", onNodes("a"), nil), boot(t, f, "b", nil, nil)
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		const text = "The safe opens with 4711."
		remember := func() error { return agentCalls(t, a, "of-a", "remember", `{"text":"`+text+`"}`) }
		if err := remember(); err != nil {
			t.Fatal(err)
		}
		op := operation.ForgetMemory{Handle: "of-a", Row: knowledge.NoteID(text)}
		forget := func(dry bool) (graph.Done, error) {
			return b.Deps().Operator.Operate(t.Context(), operation.Act{Actor: "ada", Reason: "secret", DryRun: dry}, op)
		}
		if done, err := forget(true); err != nil || !strings.Contains(done.Would, "forget note-") {
			t.Errorf("a dry run: %+v, %v", done, err)
		}
		if got, err := asksFor(t, b, "of-a", everyRow); err != nil || texts(got) != text {
			t.Errorf("after the dry run it remembers %q, %v", texts(got), err)
		}
		done, err := forget(false)
		if err != nil || done.Position == 0 || !strings.Contains(strings.Join(done.Copies, "\n"), "raft logs") {
			t.Fatalf("forgotten: %+v, %v", done, err)
		}
		if err := remember(); err == nil || !strings.Contains(err.Error(), "ada") {
			t.Errorf("the agent learned it again: %v", err)
		}
		if got, err := asksFor(t, b, "of-a", everyRow); err != nil || len(got.Rows) > 0 {
			t.Errorf("it remembers %q, %v", texts(got), err)
		}
		for _, r := range f.History(events.StreamMemories) {
			if e, is := r.Event.(events.NoteKept); is && e.Text == text {
				t.Errorf("position %d still has the text", r.Seq)
			}
		}
		op.Row = knowledge.NoteID("never heard")
		if _, err := forget(false); !errcode.Is(err, errcode.UnknownRow) {
			t.Errorf("a row that there is not: %v", err)
		}
		if _, err := forget(true); !errcode.Is(err, errcode.UnknownRow) || errors.Is(err, commands.ErrDryRun) {
			t.Errorf("a dry run of that: %v", err)
		}
	})
}
