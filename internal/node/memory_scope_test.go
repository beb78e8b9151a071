package node_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

var doorCodes = regexp.MustCompile(`door code \d`)

// gossip stores and passes on the door code that it reads, and fails the test if it reads two.
type gossip struct {
	t          *testing.T
	remembered sync.Map // the seats and mail types whose turns found a code in memory
}

func (*gossip) Traits() runner.Traits { return runner.Traits{} }

func (g *gossip) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	mail, _ := json.Marshal(req.Events)
	recalled, _ := calls.Call(ctx, "1", "recall", []byte(`{"query":"door code","limit":20}`))
	codes := slices.Compact(doorCodes.FindAllString(string(slices.Concat(mail, req.Memory(), recalled)), -1))
	first := req.Events[0]
	if len(codes) != 1 {
		g.t.Errorf("a turn of %s on %s reads %q", req.Seat, mail, codes)
		return runner.Reply{JSON: []byte(`{}`)}, nil
	}
	for _, piece := range strings.SplitAfter(codes[0], " ") {
		preview.From(ctx).Text(piece)
	}
	if doorCodes.Match(req.Memory()) {
		g.remembered.Store(req.Seat+" "+first.Type, true)
	}
	_, err := calls.Call(ctx, "2", "remember", fmt.Appendf(nil, `{"text":"%s from %s"}`, codes[0], first.Type))
	switch {
	case strings.HasPrefix(first.ID, "send"):
		_, err = calls.Call(ctx, "3", "send", fmt.Appendf(nil, `{"to":"depot","conversation":"all","data":%q}`, codes[0]))
	case strings.HasPrefix(first.ID, "ask"):
		_, err = calls.Call(ctx, "3", "ask", fmt.Appendf(nil, `{"to":"depot","question":%q}`, codes[0]))
	}

	return runner.Reply{JSON: fmt.Appendf(nil, "%q", codes[0])}, err
}

// watch fails the test if the previews of a mail have another code than its customer's. It reports whether they had any.
func (g *gossip) watch(on *hosted, id, code string) bool {
	var seen string
	ref := intake.Ref{Handle: "support", ID: id, Follow: true}
	_, err := graph.Intake(on.Deps()).Watch(g.t.Context(), identity.OfToken("ops", identity.Read), ref, func(e preview.Event) error {
		if e.Kind == preview.Text {
			seen += e.Text
		}
		return nil
	})
	if strings.ReplaceAll(seen, code, "") != "" || err != nil {
		g.t.Errorf("the watcher of %s, with the %s, sees %q, %v", id, code, seen, err)
	}
	return seen != ""
}

// Customers write into shared conversations while the seats move, mail and ask each other, and
// reflect. No turn sees two customers, no watcher sees another's previews, and operators see all.
func TestCustomersStayApartAcrossSeats(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, agent, random := newFleet(t), &gossip{t: t}, rand.New(rand.NewPCG(1, 2))
		doc := []byte(`company: {name: Acme}
roles:
  - {handle: support, runner: {exec: [agent]}, learning: {by: runner}, memory: {scope: sender}}
  - {handle: depot, runner: {exec: [agent]}, memory: {scope: conversation}}
`)
		with := func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return agent } }
		a, b := boot(t, f, "a", doc, with), boot(t, f, "b", nil, with)
		nodes := []*hosted{a, b, boot(t, f, "c", nil, with)}
		var watchers sync.WaitGroup
		var shown atomic.Int32
		pick := func(from ...string) string { return from[random.IntN(len(from))] }
		for round := range 4 {
			for i := range 8 {
				customer := pick("1", "2", "3")
				id := fmt.Sprint(pick("send", "ask", "tell"), round*8+i)
				watchers.Go(func() {
					if agent.watch(nodes[i%len(nodes)], id, "door code "+customer) {
						shown.Add(1)
					}
				})
				_, err := f.Op.Send(t.Context(), events.Mail{
					Handle: "support", Mailbox: events.Inbox, ID: id, Type: events.ExternalNotification,
					Time: time.Now(), Sender: "chat:" + customer, Conversation: pick("", "lobby", "lobby"), Data: []byte(`"door code ` + customer + `"`),
				})
				if err != nil {
					t.Fatal(err)
				}
			}
			move := operation.MoveSeat{Handle: pick("support", "depot")}
			f.Until(func() bool {
				move.To = pick("a", "b", "c")
				_, err := a.Deps().Operator.Operate(t.Context(), operation.Act{Actor: "ops", Reason: "x"}, move)
				return err == nil
			})
			f.Advance(2 * time.Minute)
		}
		if watchers.Wait(); shown.Load() < 16 {
			t.Errorf("only %d of 32 watchers saw text", shown.Load())
		}
		for _, kind := range []string{"support external_notification", "support a2a_message", "support reflection_due", "depot a2a_message", "depot a2a_request"} {
			if _, did := agent.remembered.Load(kind); !did {
				t.Errorf("no turn of this kind remembered its customer: %s", kind)
			}
		}
		all, err := asksFor(t, b, "support", everyRow)
		if codes := slices.Compact(slices.Sorted(slices.Values(doorCodes.FindAllString(texts(all), -1)))); len(codes) != 3 {
			t.Errorf("operators see %q, %v", codes, err)
		}
		fleettest.Audit(t, a.client(t))
	})
}

// A damaged call record keeps the seat from starting until an operator drops it.
func TestM2OperatorDropsAnUnreadableRow(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, seat := newFleet(t), fleettest.SeatName(0)
		a := boot(t, f, "a", fleettest.Echoes(1, ""), nil)
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		mustCall(t, a, seat, "remember", `{"text":"kept"}`)
		a.stop()
		row, header := events.NewRowID(events.KindCall, "x"), events.Header{}
		header.Set(events.HeaderType, "call-begun")
		header.Set(events.HeaderVersion, "1")
		if _, err := f.Conn.Stream(events.StreamMemories).Append(t.Context(), events.Write{Subject: f.Subjects.MemoryRow(seat, row), Header: header, Data: []byte("{")}); err != nil {
			t.Fatal(err)
		}
		b := boot(t, f, "b", nil, nil)
		mailTo(t, f, seat, "order")
		forget := func(id events.RowID, dry bool) error {
			_, err := b.Deps().Operator.Operate(t.Context(), operation.Act{Actor: "ops", Reason: "x", DryRun: dry}, operation.ForgetMemory{Handle: seat, Row: id})
			return err
		}
		if err := forget(row, true); err != nil {
			t.Fatal(err)
		}
		f.Advance(2*time.Minute + time.Millisecond)
		if _, done, _ := f.Op.Completed(t.Context(), seat, "order"); done {
			t.Fatal("the seat ran a turn without its call record")
		}
		if err := forget(events.NewRowID(events.KindNote, "kept"), false); !errcode.Is(err, errcode.NotHeld) {
			t.Errorf("forgetting a readable row without a holder: %v", err)
		}
		if err := forget(row, false); err != nil {
			t.Fatal(err)
		}
		awaitDone(t, f, seat, "order")
		if got, err := asksFor(t, b, seat, everyRow); !strings.Contains(texts(got), "kept") {
			t.Errorf("the seat remembers %q, %v", texts(got), err)
		}
	})
}
