package node_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// offers keeps which skills the agents of seats were offered last.
type offers struct{ bySeat sync.Map }

func (*offers) Traits() runner.Traits { return runner.Traits{} }

func (o *offers) Run(_ context.Context, req runner.Request, _ runner.Calls) (runner.Reply, error) {
	var memory struct{ Skills json.RawMessage }
	err := json.Unmarshal(req.Memory(), &memory)
	o.bySeat.Store(req.Seat, string(memory.Skills))
	return runner.Reply{JSON: json.RawMessage(`{}`)}, err
}

// TestSkillReachesOtherSeats: three seats on two nodes have learned the same skill, so it is proposed. A
// person teaches it to a fourth seat, whose agent is offered it in its next turn. Of the seats of a silent
// node nothing is said, and the answer tells how many they are.
func TestSkillReachesOtherSeats(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, offered := newFleet(t), &offers{}
		doc := "company: {name: Acme}\nroles:\n"
		for _, seat := range []string{"a1", "a2", "b1", "b2", "c1"} {
			doc += fmt.Sprintf("  - {handle: %s, placement: {node: %.1s}, runner: {echo: {}}}\n", seat, seat)
		}
		listens := func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return offered } }
		a, b, c := boot(t, f, "a", []byte(doc), listens), boot(t, f, "b", nil, listens), boot(t, f, "c", nil, listens)
		awaitShares(t, time.Minute, []*hosted{a, b, c}, 2, 2, 1)
		const learned = `{"name":"deploy","body":"Ask ops.\nThen deploy.","reason":"it broke once"}`
		mustCall(t, a, "a1", "skill", learned)
		mustCall(t, a, "a2", "skill", learned)
		mustCall(t, c, "c1", "skill", learned)
		cl := a.client(t)
		shared := func() string {
			got, err := client.Ask[struct{ SharedSkills json.RawMessage }](t.Context(), cl, `{ sharedSkills { skills { name seats } silent { node } unknown } }`, nil)
			if err != nil {
				t.Fatal(err)
			}
			return string(got.SharedSkills)
		}
		fleettest.Eventually(t, time.Minute, "the skill is proposed", func() bool {
			return shared() == `{"skills":[{"name":"deploy","seats":["a1","a2","c1"]}],"silent":[],"unknown":0}`
		})

		c.twin.Conn.Faults.Delay(time.Hour)
		if got, want := shared(), `{"skills":[],"silent":[{"node":"c"}],"unknown":1}`; got != want {
			t.Errorf("with a silent node: %s, want %s", got, want)
		}
		c.twin.Conn.Faults.Delay(0)

		teach := map[string]any{"handle": "b1", "name": "deploy", "body": "Ask ops.\nThen deploy.", "reason": "the same for all"}
		if would, err := cl.Would(t.Context(), "teachSkill", teach); err != nil || !strings.Contains(would.Would, `b1: offer the skill "deploy"`) {
			t.Errorf("a dry run: %+v, %v", would, err)
		}
		works := func(id, seat, want string) {
			t.Helper()
			offered.bySeat.Delete(seat)
			mail := events.Mail{Handle: seat, Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(), Sender: "ada", Data: []byte(`"Deploy, please."`)}
			if _, err := f.Op.Send(t.Context(), mail); err != nil {
				t.Fatal(err)
			}
			f.Until(func() bool { _, worked := offered.bySeat.Load(seat); return worked })
			if got, _ := offered.bySeat.Load(seat); got != want {
				t.Errorf("the agent of %s is offered %s, want %s", seat, got, want)
			}
		}
		works("e1", "b1", "")
		if _, err := cl.Operate(t.Context(), "teachSkill", teach); err != nil {
			t.Fatal(err)
		}
		works("e2", "b1", `[{"name":"deploy","summary":"Ask ops. …"}]`)
		works("e3", "b2", "")
		if got, want := shared(), `{"skills":[{"name":"deploy","seats":["a1","a2","b1","c1"]}],"silent":[],"unknown":0}`; got != want {
			t.Errorf("once it is taught: %s, want %s", got, want)
		}
	})
}

// TestSharedSkillsOfFullSeats: a node names the skills of all its seats, though each has as many as it can,
// with the longest names: together they are too long for one answer.
func TestSharedSkillsOfFullSeats(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const seats, skills = 30, 50
		f := newFleet(t)
		doc := "company: {name: Acme}\nroles:\n"
		for i := range seats {
			doc += fmt.Sprintf("  - {handle: s%d, placement: {node: b}, runner: {echo: {}}}\n", i)
		}
		a, b := boot(t, f, "a", []byte(doc), nil), boot(t, f, "b", nil, nil)
		awaitShares(t, time.Minute, []*hosted{a, b}, 0, seats)
		for i := range seats {
			for k := range skills {
				mustCall(t, b, fmt.Sprint("s", i), "skill", fmt.Sprintf(`{"name":"%02d%s","body":"x","reason":"x"}`, k, strings.Repeat("<", 98)))
			}
		}
		got, err := client.Ask[struct{ SharedSkills json.RawMessage }](t.Context(), a.client(t), `{ sharedSkills(first: 1) { skills { seatCount } totalCount silent { why } unknown } }`, nil)
		if want := `{"skills":[{"seatCount":30}],"totalCount":50,"silent":[],"unknown":0}`; err != nil || string(got.SharedSkills) != want {
			t.Errorf("got %s, %v; want %s", got.SharedSkills, err, want)
		}
	})
}
