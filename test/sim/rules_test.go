package sim_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

const refundCompany = `company: {name: Acme}
roles:
  - handle: support
    ` + modelRunner + `
    concurrency: 100
    when_broken: again
    rules:
      - {tool: shop__refund, when: "args.amount > 500", then: deny}
      - {tool: shop__refund, when: "args.amount > 50", then: require_approval}
      - {tool: shop__refund, total: {of: args.amount, day: 300}, then: require_approval}
`

// refunders is a fleet whose model asks for the refund that its mail names, and for a second one if it does not hear of the
// first. The shop pays each, and leaves every third without an answer.
type refunders struct {
	*spenders
	paid []int // guarded by mu
}

func asksForRefund(r modelRequest) string {
	if len(r.results) > 1 || len(r.results) == 1 && !strings.Contains(r.results[0], "no answer") || r.Events[0].Type == events.JobFinished {
		return modelDone
	}
	return modelCalls("shop__refund", string(r.Events[0].Data))
}

func (s *refunders) shop(n *nodetest.Node) []tool.Tool {
	t := tool.Tool{Name: "shop__refund", Args: map[string]any{"type": "object"}, Hints: json.RawMessage(`{}`), Outside: true, Timeout: time.Second}
	return []tool.Tool{tool.OfServer(t, func(ctx context.Context, raw json.RawMessage) (json.RawMessage, error) {
		var args struct{ Amount int }
		_ = json.Unmarshal(raw, &args)
		s.mu.Lock()
		if !s.dead[n] {
			s.paid = append(s.paid, args.Amount)
		}
		silent := len(s.paid)%3 == 0
		s.mu.Unlock()
		if pass(ctx, 300*time.Millisecond) != nil || silent {
			return nil, &tool.UnheardError{Err: fmt.Errorf("no answer about %d", args.Amount)}
		}
		return json.RawMessage(`"paid"`), nil
	})}
}

// sums returns what the shop has paid, the largest refund, and the total in the log.
func (s *refunders) sums() (paid, largest, counted int) {
	s.mu.Lock()
	for _, amount := range s.paid {
		paid, largest = paid+amount, max(largest, amount)
	}
	s.mu.Unlock()
	for _, e := range recordsOf[events.TotalCounted](s.spenders, events.StreamMemories) {
		counted = int(e.Sum / 1e6)
	}
	return paid, largest, counted
}

func (s *refunders) holder() string {
	var id string
	s.Until(func() bool {
		for at, n := range s.nodes {
			if len(n.Held()) > 0 {
				id = at
			}
		}
		return id != ""
	})
	return id
}

// ask begins a conversation about a refund, which is mostly of 40.
func (s *refunders) ask(i int) {
	amount := [...]int{40, 40, 40, 60, 40, 40, 600}[i%7]
	mail := events.Mail{
		Handle: "support", Mailbox: events.Inbox, ID: fmt.Sprint(i), Type: events.TaskAssigned, Time: time.Now(), Conversation: fmt.Sprint("c", i),
		Data: fmt.Appendf(nil, `{"amount":%d,"order":%d}`, amount, i),
	}
	if _, err := s.Op.Send(s.t.Context(), mail); err != nil {
		s.t.Fatal(err)
	}
}

// TestSeedsKeepATotal: conversations ask for refunds at once, while writes to the memory are lost or late, the holder is
// killed, and the seat is moved. The shop pays no more than the total until a person approves.
func TestSeedsKeepATotal(t *testing.T) {
	for n := *seed; n < *seed+uint64(*seeds); n++ {
		t.Run(fmt.Sprint("seed=", n), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &refunders{spenders: &spenders{
					Fleet: seattest.New(t, 15*time.Second), t: t, document: refundCompany, model: asksForRefund,
					nodes: map[string]*nodetest.Node{}, dead: map[*nodetest.Node]bool{},
				}}
				s.tools = s.shop
				if n%2 == 0 {
					s.document += "    failover: quick\n    lease_ttl: 6s\n"
				}
				defer func() {
					for _, n := range s.all {
						_ = n.Stop()
					}
				}()
				for _, id := range []string{"a", "b", "c"} {
					s.boot(id)
				}
				s.play(n)
			})
		})
	}
}

func (s *refunders) play(seed uint64) {
	draw, conversations := drawFor(seed, "totals"), 20
	if seed%20 == 1 {
		conversations = 100
	}
	first := 1 + draw.IntN(4) // so few that the total is not reached before the faults
	faults, late := s.nodes[s.holder()].Conn.Faults, time.Duration(draw.IntN(3000))*time.Millisecond
	for i := range conversations {
		if i == first {
			s.Advance(time.Duration(200+draw.IntN(400)) * time.Millisecond)
			switch calls := s.Subjects.Prefix() + ".memories.support.call.*"; draw.IntN(4) { // totals are written with them
			case 0:
				faults.DropAnswer(events.StreamMemories, calls, 1+draw.IntN(9))
			case 1:
				faults.DropWrite(events.StreamMemories, calls, 1+draw.IntN(9))
			case 2:
				faults.LandLate(events.StreamMemories, calls, 1+draw.IntN(9), late)
			}
		}
		s.ask(i)
	}
	s.Advance(time.Duration(draw.IntN(500)) * time.Millisecond)
	s.crash(s.holder())
	holder := s.holder()
	s.Advance(time.Duration(draw.IntN(400)) * time.Millisecond)
	for id, n := range s.nodes {
		if id != holder {
			if err := s.operate(n, operation.MoveSeat{Handle: "support", To: id}); err != nil {
				s.t.Fatal(err)
			}
		}
	}
	for i := range conversations {
		s.Until(func() bool { return s.attempts("support", fmt.Sprint(i)) > 0 })
	}
	paid, largest, counted := s.sums()
	if paid > counted || largest > 50 || counted != 280 { // a node can die between a call's record and the call
		s.t.Fatalf("without approval the shop paid %d, at most %d at once; the total is %d", paid, largest, counted)
	}
	s.approveSome()
	if now, largest, total := s.sums(); now == paid || now-paid != total-counted || largest > 500 {
		s.t.Errorf("after approvals the shop paid %d more, at most %d at once; the total rose by %d", now-paid, largest, total-counted)
	}
}

func (s *refunders) approveSome() {
	var waiting []string
	if _, err := (jobstore.Reader{Store: s.Conn}).Scan(s.t.Context(), "support", func(j events.JobRecorded) { waiting = append(waiting, j.ID()) }); err != nil {
		s.t.Fatal(err)
	}
	for _, id := range waiting[:3] {
		if err := s.operate(s.nodes[s.holder()], operation.DecideJob{ID: id, Verb: "approve", Admin: true}); err != nil {
			s.t.Fatal(err)
		}
		s.Until(func() bool { return s.attempts("support", id+".finished") > 0 })
	}
}
