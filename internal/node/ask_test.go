package node_test

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
)

// shop is a company whose sales ask the workshop, which asks the store. Each is asked by mail and does not
// know who waits for whom.
type shop struct {
	mu   sync.Mutex
	runs []runner.Request // guarded by mu
	// meanwhile, if not nil, is called by the store before it answers.
	meanwhile func(question string)
}

const shopDoc = `company: {name: Acme}
roles:
  - {handle: sales, runner: {echo: {}}}
  - {handle: workshop, runner: {echo: {}}, placement: {node: b}}
  - {handle: store, runner: {echo: {}}, placement: {node: b}}
`

func (*shop) Traits() runner.Traits { return runner.Traits{} }

// Run implements runner.Runner.
func (s *shop) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	req.Memory() // it reads what it is told
	s.mu.Lock()
	s.runs = append(s.runs, req)
	s.mu.Unlock()
	asks := map[string]string{
		"sales " + events.TaskAssigned:  `{"to":"workshop","question":"How many boats by May?"}`,
		"workshop " + events.A2ARequest: `{"to":"store","question":"How much wood is there?"}`,
	}
	e := req.Events[0]
	if args := asks[req.Seat+" "+e.Type]; args != "" {
		_, err := calls.Call(ctx, "1", "ask", json.RawMessage(args))
		return runner.Reply{JSON: json.RawMessage(`"passed over"`)}, err
	}
	if req.Seat == "store" && s.meanwhile != nil {
		s.meanwhile(e.ID)
	}

	return runner.Reply{JSON: json.RawMessage(map[string]string{"store": `"wood for 2"`, "workshop": `"2 boats"`, "sales": `"sold"`}[req.Seat])}, nil
}

// of lists what a seat was told by mail of that type, a turn each.
func (s *shop) of(seat, typ string) (all []runner.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.runs {
		if r.Seat == seat && r.Events[0].Type == typ {
			all = append(all, r)
		}
	}
	return all
}

// TestQuestionsBetweenSeats: an answer finds its way back through all seats that had to ask themselves, and
// starts one turn of each, which knows the earlier ones: also if the seat that asked has moved, if the node
// that answered is killed before it could record that, and if the company removes the seat that is asked (K6).
func TestQuestionsBetweenSeats(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		happens func(t *testing.T, f *seattest.Fleet, s *shop, a, b *hosted)
		answers int // of the store
	}{
		"nothing": {func(*testing.T, *seattest.Fleet, *shop, *hosted, *hosted) {}, 1},
		"the seat that asked moves": {func(t *testing.T, f *seattest.Fleet, s *shop, a, b *hosted) {
			asked, goOn := make(chan struct{}), make(chan struct{})
			s.meanwhile = func(string) { close(asked); <-goOn }
			mailTo(t, f, "sales", "order")
			<-asked
			a.stop()
			f.Until(func() bool { return b.held() == 3 })
			close(goOn)
		}, 1},
		"the node that answers is killed": {func(t *testing.T, f *seattest.Fleet, s *shop, _, b *hosted) {
			killed := sync.OnceFunc(func() { // once the answer is there, and before it is recorded
				f.Until(func() bool { return len(s.of("workshop", events.A2AMessage)) > 0 })
				b.twin.Kill()
			})
			s.meanwhile = func(question string) {
				b.twin.Conn.Faults.DropWrite(events.StreamWork, f.Subjects.Work("store", question), 1000)
				go killed()
			}
			mailTo(t, f, "sales", "order")
			<-b.twin.Ended()
			boot(t, f, "b", nil, func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return s } })
		}, 2},
		"the seat that is asked is removed": {func(t *testing.T, f *seattest.Fleet, _ *shop, a, _ *hosted) {
			if _, err := f.Op.Pause(t.Context(), "store", false, "stocktaking", "ops"); err != nil {
				t.Fatal(err)
			}
			f.Advance(10 * time.Second) // until its holder has read the pause
			mailTo(t, f, "sales", "order")
			f.Until(func() bool {
				_, err := f.Conn.Stream(events.StreamMail).Last(t.Context(), f.Subjects.Mail("store", events.Inbox))
				return err == nil
			})
			without, _, _ := strings.Cut(shopDoc, "  - {handle: store")
			a.apply(t, []byte(without))
			f.Until(func() bool {
				_, err := a.Deps().Operator.Operate(t.Context(), operation.Act{Actor: "ops", Reason: "sold"}, operation.RetireMailbox{Handle: "store", Now: true})
				return err == nil // no node holds the seat any more
			})
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				f, s := newFleet(t), &shop{}
				start := func(id string) *hosted {
					return boot(t, f, id, []byte(shopDoc), func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return s } })
				}
				a := start("a")
				awaitShares(t, time.Minute, []*hosted{a}, 1)
				b := start("b")
				awaitShares(t, time.Minute, []*hosted{a, b}, 1, 2)
				c.happens(t, f, s, a, b)
				mailTo(t, f, "sales", "order")
				f.Until(func() bool { return len(s.of("sales", events.A2AMessage)) > 0 })
				f.Advance(5 * time.Minute)

				told := s.of("sales", events.A2AMessage)
				if n := len(s.of("store", events.A2ARequest)); len(told) != 1 || len(s.of("workshop", events.A2AMessage)) != 1 || n != c.answers {
					t.Fatalf("sales heard %d answers, the workshop %d, and the store gave %d", len(told), len(s.of("workshop", events.A2AMessage)), n)
				}
				if e := told[0].Events[0]; string(e.Data) != `{"question":"How many boats by May?","reply":"2 boats"}` || e.Sender != "workshop" {
					t.Errorf("sales heard %s from %s", e.Data, e.Sender)
				}
				if !strings.Contains(string(told[0].Memory()), "How many boats by May?") {
					t.Errorf("it does not remember that it asked: %s", told[0].Memory())
				}
				refused := 0
				for _, r := range f.History(events.StreamFleet) {
					if e, is := r.Event.(events.TriggerSkipped); is && e.EventID == s.of("workshop", events.A2AMessage)[0].Events[0].ID && e.Why == events.SkipCompleted {
						refused++
					}
				}
				// The record of a killed node may not have settled the first answer either.
				if refused < c.answers-1 || refused > 2*max(0, c.answers-1) {
					t.Errorf("the workshop refused %d answers", refused)
				}
				if parked := f.History(events.StreamDead); slices.ContainsFunc(parked, func(r events.Recorded) bool { _, is := r.Event.(events.MailParked); return is }) {
					t.Errorf("set aside: %+v", parked)
				}
			})
		})
	}
}
