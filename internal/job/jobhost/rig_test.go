package jobhost_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

// No node runs the seat bank, so its mailbox is a witness of what dev sends.
const rigCompany = `company: {name: Acme}
roles:
  - {handle: ada, kind: human}
  - {handle: bob, kind: human}
  - {handle: bank, runner: {echo: {}}, placement: {node: nowhere}}
  - handle: dev
    runner: {exec: [scripted]}
    supervisor: ada
    approve: [send]
    sandbox: {command: [work], provider: [fake], keep: 5m, timeout: 20m, lost_after: 10m}
`

// sharedCompany lets the mail of several senders share a turn or a job.
const sharedCompany = rigCompany + "    memory: {scope: seat}\n"

// Calls for the agent of a rig. It makes the first in the turn on its mail, and one more after each resume.
const (
	callSandbox = `run_sandbox {"brief":"build"}`
	callAsk     = `ask {"to":"ada","question":"Which day?"}`
	callPay     = `send {"to":"bank","data":{"eur":1,"eur":9007199254740993}}`
)

// rig is a fleet of whole nodes in a synctest bubble.
type rig struct {
	*seattest.Fleet
	t     *testing.T
	boxes sandboxtest.Fake
	nodes []*rigNode

	model atomic.Bool      // the agent counts as a language model
	parts []component.Part // that the seats of new nodes have besides their own
	tools []tool.Tool      // that new nodes have besides their own

	mu    sync.Mutex
	turns []runner.Request
	hook  func(context.Context, runner.Request, runner.Calls) error // runs first in each turn
}

func withRig(t *testing.T, ttl time.Duration, test func(*rig)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := &rig{Fleet: seattest.New(t, ttl), t: t}
		leveltest.Raise(t, r.Conn)
		r.apply(rigCompany)
		defer func() {
			for _, n := range r.nodes {
				n.kill()
				<-n.Ended()
				if t.Failed() {
					t.Log(n.Log)
				}
			}
		}()
		test(r)
	})
}

// withSharedRig is withRig for sharedCompany.
func withSharedRig(t *testing.T, test func(*rig)) {
	t.Helper()
	withRig(t, 15*time.Second, func(r *rig) {
		r.apply(sharedCompany)
		test(r)
	})
}

// onOneNode runs a test once a node holds dev.
func onOneNode(t *testing.T, test func(*rig)) {
	t.Helper()
	withRig(t, 15*time.Second, func(r *rig) { r.takeOver(); test(r) })
}

func (r *rig) must(_ any, err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) apply(doc string) {
	r.t.Helper()
	_, next, err := roster.Pack("company.yaml", []byte(doc))
	r.must(nil, err)
	r.must(r.Op.Apply(r.t.Context(), next))
}

// Advance also waits for what the nodes do at the new time. Their sweeps and heartbeats fall on the same instants, so a
// test would otherwise race with them.
func (r *rig) Advance(d time.Duration) {
	r.Fleet.Advance(d)
	synctest.Wait()
}

func (r *rig) until(what string, ok func() bool) {
	r.t.Helper()
	err := poll.For(r.t.Context(), 200*r.TTL, max(time.Second, r.TTL/15), func() error {
		synctest.Wait()
		if !ok() {
			return errors.New("it has not happened that " + what)
		}
		return nil
	})
	if err != nil {
		r.t.Fatalf("%v; ran %q; jobs: %+v", err, r.ran(), r.jobs())
	}
}

// rigNode is a node whose writes a test can intercept. Once it is killed, its provider and agent do nothing either.
type rigNode struct {
	*nodetest.Node
	sandbox.Provider
	r    *rig
	dead atomic.Bool
	// around, if not nil, makes each single write by calling store.
	around func(n *rigNode, w events.Write, store func())
}

func (r *rig) boot(around func(*rigNode, events.Write, func())) *rigNode {
	n := &rigNode{r: r, Provider: &r.boxes, around: around}
	nodetest.Start(r.t.Context(), r.Fleet, fmt.Sprint("n", len(r.nodes)), func(node *nodetest.Node, g *node.Given) {
		n.Node, g.Store, g.Sandboxes = node, rigStore{g.Store, n}, n
		g.Config.Node.Roles = append(g.Config.Node.Roles, "data")
		g.Parts, g.Tools = r.parts, r.tools
		g.Runner = func(company.Role) runner.Runner { return n }
	})
	r.nodes = append(r.nodes, n)
	return n
}

// takeOver kills all nodes, and waits until a new one holds dev.
func (r *rig) takeOver() {
	for _, n := range r.nodes {
		n.kill()
	}
	r.holds(r.boot(nil))
}

func (r *rig) holds(n *rigNode) {
	r.until("a node holds dev", func() bool { return slices.Contains(n.Held(), "dev") })
}

func (r *rig) node() *rigNode { return r.nodes[len(r.nodes)-1] }

func (n *rigNode) kill() { n.dead.Store(true); n.Kill() }

func (n *rigNode) Traits() runner.Traits { return runner.Traits{UsesModel: n.r.model.Load()} }

var errKilled = errors.New("the node is dead")

func (n *rigNode) Start(ctx context.Context, ref sandbox.Ref, in sandbox.Input) error {
	if n.dead.Load() {
		return errKilled
	}
	return n.Provider.Start(ctx, ref, in)
}

func (n *rigNode) Stop(ctx context.Context, ref sandbox.Ref) error {
	if n.dead.Load() {
		return errKilled
	}
	return n.Provider.Stop(ctx, ref)
}

// sayDone ends a plan with a reply that a chat can show.
const sayDone = "done"

// Run is the agent. Its mail, and then its state, lists the calls that are left. Without any it replies with the
// data of its event.
func (n *rigNode) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	if n.dead.Load() {
		return runner.Reply{}, errKilled
	}
	n.r.mu.Lock()
	n.r.turns = append(n.r.turns, req)
	hook := n.r.hook
	n.r.mu.Unlock()
	if hook != nil {
		if err := hook(ctx, req, calls); err != nil {
			return runner.Reply{}, err
		}
	}
	var plan []string
	if _ = json.Unmarshal(req.Events[0].Data, &plan); req.Resume != nil {
		_ = json.Unmarshal(req.Resume.State, &plan)
	}
	if len(plan) == 0 {
		return runner.Reply{JSON: req.Events[0].Data}, nil
	}
	if plan[0] == sayDone {
		return runner.Reply{JSON: asJSON("Done.")}, nil
	}
	if err := makeCall(ctx, calls, plan[0]); errors.Is(err, runner.ErrFenced) {
		return runner.Reply{}, err
	} else if err != nil && !strings.HasPrefix(err.Error(), "approval required: job-") {
		return runner.Reply{JSON: asJSON(err.Error())}, nil
	}

	return runner.Reply{JSON: asJSON(plan[1:]), Messages: json.RawMessage(`[{"role":"user"}]`)}, nil
}

func makeCall(ctx context.Context, calls runner.Calls, call string) error {
	name, args, _ := strings.Cut(call, " ")
	_, err := calls.Call(ctx, "1", name, json.RawMessage(args))
	return err
}

func asJSON(v any) json.RawMessage { data, _ := json.Marshal(v); return data }

type rigStore struct {
	broker.Store
	n *rigNode
}

func (s rigStore) Stream(st events.Stream) broker.Stream { return rigStream{s.Store.Stream(st), s.n} }

type rigStream struct {
	broker.Stream
	n *rigNode
}

func (s rigStream) Append(ctx context.Context, w events.Write) (seq uint64, err error) {
	if s.n.around == nil {
		return s.Stream.Append(ctx, w)
	}
	s.n.around(s.n, w, func() { seq, err = s.Stream.Append(context.WithoutCancel(ctx), w) })
	return seq, err
}

func (r *rig) onTurn(hook func(context.Context, runner.Request, runner.Calls) error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hook = hook
}

func (r *rig) requests() []runner.Request {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.turns)
}

// ran lists the mail that the agent got. A resume appears as its original mail with a +.
func (r *rig) ran() (ids []string) {
	for _, req := range r.requests() {
		for _, e := range req.Events {
			if req.Resume != nil {
				e.ID = req.Resume.Events[0].ID + "+"
			}
			ids = append(ids, e.ID)
		}
	}
	return ids
}

func (r *rig) wantRan(want ...string) {
	r.t.Helper()
	r.Advance(r.TTL)
	if got := r.ran(); !slices.Equal(got, want) {
		r.t.Fatalf("the agent ran %q, want %q", got, want)
	}
}

func (r *rig) post(m events.Mail) {
	r.t.Helper()
	m.Handle, m.Mailbox, m.Type, m.Time = "dev", cmp.Or(m.Mailbox, events.Inbox), cmp.Or(m.Type, events.TaskAssigned), time.Now()
	r.must(r.Op.Send(r.t.Context(), m))
	synctest.Wait()
}

// ask sends dev a question from bank, on which its agent makes these calls.
func (r *rig) ask(id string, plan ...string) {
	r.post(events.Mail{ID: id, Type: events.A2ARequest, Source: "bank", Conversation: "c", Data: asJSON(plan)})
}

// suspend is ask, and returns the job.
func (r *rig) suspend(id string, plan ...string) string {
	r.t.Helper()
	r.ask(id, plan...)
	var reply struct{ Job string }
	r.must(nil, json.Unmarshal(r.completion(id).Reply, &reply))
	return reply.Job
}

func (r *rig) completion(id string) (c events.TurnCompleted) {
	r.t.Helper()
	r.until(id+" completes", func() (ok bool) { c, ok, _ = r.Op.Completed(r.t.Context(), "dev", id); return ok })
	return c
}

// wantResume waits until the job's resume has completed, and checks what the agent was told.
func (r *rig) wantResume(id string, parts ...string) {
	r.t.Helper()
	got := string(r.completion(job.FinishedID(id)).Reply)
	for _, want := range parts {
		if !strings.Contains(got, want) {
			r.t.Errorf("resumed with %.300s, want %.300s in it", got, want)
		}
	}
}

func (r *rig) job(id string) job.Record {
	r.t.Helper()
	j, err := jobstore.Reader{Store: r.Conn}.Get(r.t.Context(), "dev", id)
	r.must(nil, err)
	return j
}

func (r *rig) reaches(id string, state events.JobState) job.Record {
	r.t.Helper()
	r.until("the job is "+string(state), func() bool { return r.job(id).State == state })
	return r.job(id)
}

func (r *rig) jobs() (all []job.Record) {
	r.must(jobstore.Reader{Store: r.Conn}.Scan(r.t.Context(), "dev", func(j job.Record) { all = append(all, j) }))
	return all
}

func (r *rig) operate(op operation.Operation) (graph.Done, error) {
	up := r.node().Up()
	if up == nil {
		return graph.Done{}, errKilled
	}
	return up.Operator().Operate(r.t.Context(), operation.Act{Actor: "ada", Reason: "test"}, op)
}

func (r *rig) decide(id string, verb job.Verb) (graph.Done, error) {
	return r.operate(operation.DecideJob{ID: id, Verb: string(verb), Text: "Monday"})
}

// atBank returns every copy of what dev has sent to bank.
func (r *rig) atBank() (answers, others []events.Mail) {
	for seq := uint64(1); ; seq++ {
		msg, err := r.Conn.Stream(events.StreamMail).Next(r.t.Context(), r.Subjects.Mail("bank", events.Inbox), seq)
		if err != nil {
			return answers, others
		}
		m, _ := events.DecodeMail(r.Subjects, msg)
		if seq = msg.Seq; m.Type == events.A2AMessage && m.Conversation == "c" {
			answers = append(answers, m)
		} else {
			others = append(others, m)
		}
	}
}

func (r *rig) count(st events.Stream, filter string) int {
	subjects, err := r.Conn.Stream(st).Subjects(r.t.Context(), filter)
	r.must(nil, err)
	return len(subjects)
}
