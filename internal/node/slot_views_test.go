package node_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// fullSlots is a fleet of two nodes with one slot each. Node a holds the seat dev, which has two running jobs and one queued.
type fullSlots struct {
	*seattest.Fleet
	a, b *hosted
	ofB  sandboxtest.Fake
}

func newFullSlots(t *testing.T, turnsADay int) *fullSlots {
	t.Helper()
	f := &fullSlots{Fleet: newFleet(t)}
	on := func(machine *sandboxtest.Fake) func(*node.Given) {
		return func(g *node.Given) {
			g.Runner = nil
			g.SandboxMachine = machine
			g.Config.Seat.Sandboxes = "1"
		}
	}

	doc := fmt.Appendf(nil, `company: {name: Acme}
roles:
  - {handle: dev, concurrency: 9, budget: {turns: {day: %d}}, runner: {sandbox: {}}, sandbox: {command: [c], placement: any, retries: 1}}
`, turnsADay)
	f.a = boot(t, f.Fleet, "a", doc, on(&sandboxtest.Fake{}))
	awaitShares(t, time.Minute, []*hosted{f.a}, 1)
	f.b = boot(t, f.Fleet, "b", nil, on(&f.ofB))
	f.Advance(10 * time.Second)

	for i := range 3 {
		f.assign(t, i)
	}

	return f
}

func (f *fullSlots) assign(t *testing.T, n int) {
	t.Helper()
	id := fmt.Sprint("m", n)
	mail := events.Mail{Handle: "dev", Mailbox: events.Inbox, ID: id, Conversation: id, Type: events.TaskAssigned, Time: time.Now(), Data: []byte(`{"text":"Work."}`)}
	if _, err := f.Op.Send(t.Context(), mail); err != nil {
		t.Fatal(err)
	}
	f.Advance(2 * time.Second)
}

func (h *hosted) answersWith(t *testing.T, query, want string) {
	t.Helper()
	got, err := client.Ask[json.RawMessage](t.Context(), h.client(t), query, nil)
	if err != nil || !strings.Contains(string(got), want) {
		t.Errorf("got %s, %v\nwant %s", got, err, want)
	}
}

// hasSlotGauges takes the waiting jobs, the slots and the used slots, with -1 for a series that is absent.
func (h *hosted) hasSlotGauges(t *testing.T, want string) {
	t.Helper()
	got := fmt.Sprint(h.gauge(t, "tenure_sandbox_jobs_waiting"), h.gauge(t, "tenure_sandbox_slots"), h.gauge(t, "tenure_sandbox_slots_used"))
	if got != want {
		t.Errorf("waiting, slots and used are %s, want %s", got, want)
	}
}

const slotsQuery = `{fleet {sandboxes {queued hosts {node closed slots free jobs {handle}}}}}`

func TestSlotViews(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFullSlots(t, 100)
		const full = `"closed":null,"slots":1,"free":0,"jobs":[{"handle":"dev"}]`
		f.b.answersWith(t, slotsQuery, `{"queued":1,"hosts":[{"node":"a",`+full+`},{"node":"b",`+full+`}]}`)
		f.b.answersWith(t, `{jobs {edges {node {queued placed why}}}}`, `{"queued":true,"placed":true,"why":"waits for room: a, b: all slots are in use"}`)
		f.b.answersWith(t, `{explainTurn(handle: "dev", eventId: "m2") {turns {job {queued}}}}`, `"queued":true`)
		f.a.hasSlotGauges(t, "1 1 1")
		f.b.hasSlotGauges(t, "0 1 1")

		f.ofB.Silence(true)
		f.a.answersWith(t, slotsQuery, `{"node":"b","closed":null,"slots":null,"free":null,"jobs":null}`)
		f.b.hasSlotGauges(t, "0 -1 -1")
		f.ofB.Silence(false)

		// A closed node still names its sandbox.
		if _, err := f.b.Operator().Operate(t.Context(), operation.Act{Actor: "ada", Reason: "test"}, operation.CordonNode{Node: "b", On: true}); err != nil {
			t.Fatal(err)
		}
		f.Advance(time.Second)
		f.a.answersWith(t, slotsQuery, `{"node":"b","closed":"cordoned","slots":1,"free":0,"jobs":[{"handle":"dev"}]}`)

		// A job that is queued again is no longer on that node, whose empty slot is not free.
		ref := f.ofB.Live()[0]
		job := fmt.Sprintf(`{job(id: %q) {queued launch node}}`, ref.Job)
		f.a.answersWith(t, job, `{"queued":false,"launch":1,"node":"b"}`)
		if err := f.ofB.Stop(t.Context(), ref); err != nil {
			t.Fatal(err)
		}

		f.Advance(time.Minute)
		f.a.answersWith(t, job, `{"queued":true,"launch":1,"node":null}`)
		f.a.answersWith(t, slotsQuery, `{"node":"b","closed":"cordoned","slots":1,"free":0,"jobs":[]}`)
		f.a.hasSlotGauges(t, "2 1 1")
	})
}

func TestSlotViewsOfAPausedSeat(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFullSlots(t, 100)
		if _, err := f.Op.Pause(t.Context(), "dev", false, "test", "ada"); err != nil {
			t.Fatal(err)
		}

		f.Advance(5 * time.Second)
		f.a.hasSlotGauges(t, "0 1 1")
		f.a.answersWith(t, slotsQuery, `"queued":1`)
	})
}

func TestSlotViewsOfACappedSeat(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFullSlots(t, 6) // a launch counts as a turn
		f.a.hasSlotGauges(t, "1 1 1")

		f.assign(t, 3) // its turn fills the cap, so its job is not queued yet
		f.Advance(5 * time.Second)
		f.a.hasSlotGauges(t, "0 1 1")
		f.a.answersWith(t, slotsQuery, `"queued":1`)
	})
}

func TestSlotViewsWithoutPlacement(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := boot(t, newFleet(t), "a", fleettest.Echoes(1, ""), nil)
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		a.answersWith(t, slotsQuery, `"sandboxes":null`)
		a.hasSlotGauges(t, "-1 -1 -1")
	})
}
