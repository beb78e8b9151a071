package node_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/node"
)

const placingDoc = `company: {name: Shop}
roles:
  - {handle: ada, kind: human}
  - {handle: other, runner: {echo: {}}, placement: {node: a}}
  - handle: dev
    placement: {node: a}
    concurrency: 10
    runner: {sandbox: {}}
    sandbox: {command: [work], placement: any, retries: 1, lost_after: 1m, timeout: 1h}
`

// placingDesk is a fleet in which node a holds the seat dev and has no slot. Nodes b and c have one each.
type placingDesk struct {
	*frontDesk
	nodes    map[string]*hosted
	machines map[string]*sandboxtest.Fake
	jobs     map[string]string // ids by task
	party    string            // of the next tasks
	given    func(*node.Given) // changes the next nodes, unless nil

	slow, deaf atomic.Bool // see slowMachine
}

// While the desk is slow, a slowMachine takes a second to count its sandboxes, so that a test can act during a reservation.
// While it is deaf, no start arrives.
type slowMachine struct {
	*sandboxtest.Fake
	slow, deaf *atomic.Bool
}

func (m slowMachine) Running(ctx context.Context) ([]sandbox.Ref, error) {
	if m.slow.Load() {
		retry.Sleep(ctx, time.Second)
	}
	return m.Fake.Running(ctx)
}

func (m slowMachine) Start(ctx context.Context, ref sandbox.Ref, in sandbox.Input) error {
	if m.deaf.Load() {
		return sandboxtest.ErrSilent
	}
	return m.Fake.Start(ctx, ref, in)
}

func atPlacingDesk(t *testing.T, test func(*testing.T, *placingDesk)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		test(t, newPlacingDesk(t, placingDoc, nil))
	})
}

func newPlacingDesk(t *testing.T, doc string, given func(*node.Given)) *placingDesk {
	d := &placingDesk{
		frontDesk: &frontDesk{Fleet: seattest.New(t, 15*time.Second), t: t, doc: doc},
		nodes:     map[string]*hosted{}, machines: map[string]*sandboxtest.Fake{}, jobs: map[string]string{}, given: given,
	}

	d.node = d.join("a", "0")
	d.Until(func() bool { return d.node.held() == 2 })
	d.join("b", "1")
	d.join("c", "1")
	d.Advance(time.Second)

	return d
}

// join starts a node. One that has run before finds its sandboxes again.
func (d *placingDesk) join(id string, slots nodeconfig.OrAuto) *hosted {
	if d.machines[id] == nil {
		d.machines[id] = &sandboxtest.Fake{}
	}

	d.nodes[id] = boot(d.t, d.Fleet, id, []byte(d.doc), func(g *node.Given) {
		g.Runner = nil
		g.SandboxMachine = slowMachine{d.machines[id], &d.slow, &d.deaf}
		g.Config.Seat.Sandboxes = slots
		if d.given != nil {
			d.given(g)
		}
	})

	return d.nodes[id]
}

// revise applies the desk's first company file with one text replaced.
func (d *placingDesk) revise(text, with string) {
	d.t.Helper()
	_, next, err := roster.Pack("company.yaml", []byte(strings.Replace(d.doc, text, with, 1)))
	if err == nil {
		_, err = d.Op.Apply(d.t.Context(), next)
	}
	if err != nil {
		d.t.Fatal(err)
	}

	d.Advance(5 * time.Second)
}

// give sends tasks. Each name is the text, id and conversation of its mail, and names its sender.
func (d *placingDesk) give(tasks ...string) {
	d.t.Helper()
	for _, task := range tasks {
		mail := events.Mail{
			Handle: "dev", Mailbox: events.Inbox, ID: task, Type: events.TaskAssigned,
			Conversation: task, Sender: "chat:" + task, Data: fmt.Appendf(nil, `{"text":%q}`, task), Baggage: events.Baggage{Party: d.party},
		}
		if _, err := d.Op.Send(d.t.Context(), mail); err != nil {
			d.t.Fatal(err)
		}

		d.jobs[task] = strings.TrimSuffix(d.completion(task).Next, ".finished")
		d.Advance(time.Second)
	}
}

func (d *placingDesk) completion(id string) (c events.TurnCompleted) {
	d.t.Helper()
	d.Until(func() (done bool) {
		c, done, _ = d.Op.Completed(d.t.Context(), "dev", id)
		return done
	})

	return c
}

func (d *placingDesk) job(task string) job.Record {
	d.t.Helper()
	j, err := jobstore.Reader{Store: d.Conn}.Get(d.t.Context(), "dev", d.jobs[task])
	if err != nil {
		d.t.Fatal(err)
	}

	return j
}

func (d *placingDesk) exit(task string, status sandbox.Status) {
	for _, machine := range d.machines {
		machine.Exit(d.jobs[task], status)
	}
}

func (d *placingDesk) mutate(format string, args ...any) {
	d.t.Helper()
	d.graphql("mutation {"+fmt.Sprintf(format, args...)+" {... on Refused {message}}}", `:{}`)
}

// expectRunning checks which commands run ten seconds from now. Each is written as NODE:TASK.
func (d *placingDesk) expectRunning(want ...string) {
	d.t.Helper()
	d.Advance(10 * time.Second)

	var got []string
	for node, machine := range d.machines {
		running, _ := machine.Running(d.t.Context())
		for task, id := range d.jobs {
			if slices.ContainsFunc(running, func(ref sandbox.Ref) bool { return ref.Job == id }) {
				got = append(got, node+":"+task)
			}
		}
	}

	slices.Sort(got)
	if !slices.Equal(got, want) {
		d.t.Fatalf("running: %q, want %q", got, want)
	}
}

func (d *placingDesk) expectWhy(task, want string) {
	d.t.Helper()
	if j := d.job(task); j.State != events.JobRunning || !strings.Contains(j.Why, want) {
		d.t.Errorf("%s is %s: %q, want %q", task, j.State, j.Why, want)
	}
}

func (d *placingDesk) expectReply(task, want string) {
	d.t.Helper()
	if got := string(d.completion(job.FinishedID(d.jobs[task])).Reply); !strings.Contains(got, want) {
		d.t.Errorf("the reply to %s is %s, want %s", task, got, want)
	}
}

func (d *placingDesk) lastLaunch(node string) sandboxtest.Launch {
	all := d.machines[node].Launches()
	return all[len(all)-1]
}

func (d *placingDesk) retire() {
	d.revise("handle: dev", "handle: next")
	d.Advance(10 * time.Second)
	if err := (&sandboxFleet{t: d.t, a: d.node.twin}).operate(retireDev); err != nil {
		d.t.Fatal(err)
	}
}
