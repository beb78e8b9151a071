package sim_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/archive/archiver"
	"github.com/seat-tenure/tenure/internal/history/archive/archivetest"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/lib/objectstore/objectstest"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

const restoredCompany = `company: {name: Acme}
roles:
  - {handle: desk, runner: {exec: [simulated]}, approve: [shop__refund], concurrency: 2}
  - {handle: store, runner: {exec: [simulated]}, approve: [shop__refund]}
`

// What a customer's mail asks for.
const (
	wantsOrder  = "order"
	wantsRefund = "refund" // which needs approval; the resumed turn then orders
	wantsRelay  = "relay"  // the desk has the store order, in other words each time

	wantsPassedOn = "pass-on" // the desk asks the store for a credit, in other words each time
	wantsCredit   = "credit"  // a refund, after which nothing is ordered
)

// errand is the data of a mail.
type errand struct {
	Wants string `json:"wants"`
	Item  string `json:"item"`
}

// TestSeedsRepeatNoAttestedCall plays fleets that are lost twice, and restored with their archive. The second restore is from the
// same backup, or from one of the restored fleet. Senders deliver their mail again, and approvers heed warnings.
func TestSeedsRepeatNoAttestedCall(t *testing.T) {
	spared := 0
	for n := *seed; n < *seed+uint64(max(*seeds, 4)); n++ {
		t.Run(fmt.Sprint("seed=", n), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { spared += playRestores(t, n) })
		})
	}

	if !t.Failed() && spared == 0 {
		t.Error("these seeds prove little: no agent asked for a call that a lost fleet had made")
	}
}

// playRestores returns how many repeats were asked for and not made.
func playRestores(t *testing.T, seed uint64) int {
	w := &restoring{t: t, seed: seed, draw: drawFor(seed, "restore"), f: seattest.New(t, 15*time.Second)}
	w.archive = archiver.Target{Store: new(objectstest.Memory), Key: archivetest.Key(t)}
	defer w.stop()
	w.start()

	w.work(w.draw.IntN(12))
	file := w.backup()
	w.work(10)
	w.restore(file)

	w.work(w.draw.IntN(4))
	if seed%2 == 0 {
		file = w.backup()
	}
	w.work(6)
	w.restore(file)

	w.work(4)
	for range 120 {
		w.pass(time.Second)
	}
	w.backup() // for its audit

	w.orderAnew("last")
	for range 240 {
		w.pass(time.Second)
	}

	for _, item := range w.ordered {
		if !w.judge.WasMade("shop__order", item) {
			t.Errorf("the order of %s was never made", item)
		}
	}
	for _, fault := range w.judge.Faults() {
		t.Error(fault)
	}

	return w.judge.Spared()
}

// restoring is the newest fleet of a series. All but the judge belongs to the test's goroutine.
type restoring struct {
	t       *testing.T
	seed    uint64
	draw    *rand.Rand
	f       *seattest.Fleet
	nodes   []*nodetest.Node
	archive archiver.Target
	judge   restoreJudge
	sent    []events.Mail
	ordered []string     // the items whose orders the newest fleet has received
	words   atomic.Int64 // makes each relayed mail differ
}

func (w *restoring) check(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// keeps reports whether the archive keeps the arguments that tell calls apart.
func (w *restoring) keeps() bool { return w.seed%4 < 2 }

func (w *restoring) start() {
	kept := "archive: {keep: {shop__order: [item], shop__refund: [item]}}\n"
	if !w.keeps() {
		kept = "archive: {}\n"
	}
	document := restoredCompany + kept
	if w.seed%3 == 0 {
		document = strings.ReplaceAll(document, "approve:", "failover: quick, approve:")
	}

	for _, id := range []string{"a", "b"} {
		w.nodes = append(w.nodes, nodetest.Start(w.t.Context(), w.f, id, func(_ *nodetest.Node, g *node.Given) {
			g.Config.Node.Roles = append(g.Config.Node.Roles, "data")
			withCompany(g, document, false)
			g.Tools = []tool.Tool{w.shopTool("shop__order"), w.shopTool("shop__refund")}
			g.Runner = func(company.Role) runner.Runner { return w }
		}))
	}
	w.f.Until(func() bool { return len(w.nodes[0].Held())+len(w.nodes[1].Held()) == 2 })
}

func (w *restoring) stop() {
	for _, n := range w.nodes {
		n.Kill()
	}
	for _, n := range w.nodes {
		_ = n.Stop() // it only waits for what is left of the node
	}
	w.nodes = nil
}

// shopTool takes a while to answer, so that backups and losses find calls under way.
func (w *restoring) shopTool(name string) tool.Tool {
	t := tool.Tool{Name: name, Does: "Costs money.", Args: json.RawMessage(`{"type":"object"}`), Hints: json.RawMessage(`{}`), Outside: true}
	return tool.OfServer(t, func(ctx context.Context, args json.RawMessage) (json.RawMessage, error) {
		var e errand
		if err := json.Unmarshal(args, &e); err != nil {
			return nil, err
		}

		w.judge.Made(name, e.Item)
		if err := pass(ctx, 700*time.Millisecond); err != nil {
			return nil, &tool.UnheardError{Err: err}
		}

		return json.RawMessage(`{}`), nil
	})
}

func (*restoring) Traits() runner.Traits { return runner.Traits{} }

// Run implements runner.Runner, as a program that reads nothing of earlier attempts and never insists on a call.
func (w *restoring) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	mail := req.Events
	if req.Resume != nil {
		mail = req.Resume.Events
	}

	for _, m := range mail {
		var e errand
		if err := json.Unmarshal(m.Data, &e); err != nil {
			return runner.Reply{}, err
		}
		if err := pass(ctx, time.Duration(drawFor(w.seed, e.Item).IntN(2500))*time.Millisecond); err != nil {
			return runner.Reply{}, err
		}

		if e.Wants == wantsCredit && req.Resume != nil {
			continue
		}

		name, args := w.callFor(e, req.Resume != nil)
		w.judge.Asked(name, e.Item)
		_, _ = calls.Call(ctx, m.ID, name, json.RawMessage(args)) // the shop tells the judge what was made
	}

	return runner.Reply{JSON: json.RawMessage(`{}`)}, ctx.Err()
}

func (w *restoring) callFor(e errand, resumed bool) (name, args string) {
	switch {
	case e.Wants == wantsRelay:
		return tool.NameSend, fmt.Sprintf(`{"to":"store","data":{"wants":"order","item":%q,"words":%d}}`, e.Item, w.words.Add(1))
	case e.Wants == wantsPassedOn:
		return tool.NameSend, fmt.Sprintf(`{"to":"store","data":{"wants":"credit","item":%q,"words":%d}}`, e.Item, w.words.Add(1))
	case e.Wants == wantsCredit, e.Wants == wantsRefund && !resumed:
		return "shop__refund", fmt.Sprintf(`{"item":%q,"eur":40}`, e.Item)
	}

	return "shop__order", fmt.Sprintf(`{"item":%q,"count":1}`, e.Item)
}

// work sends that many new mails. Orders share conversations, and so turns.
func (w *restoring) work(mails int) {
	for range mails {
		e := errand{Item: fmt.Sprint("item-", len(w.sent))}
		e.Wants = []string{wantsOrder, wantsOrder, wantsRefund, wantsRelay, wantsPassedOn}[w.draw.IntN(5)]
		data, err := json.Marshal(e)
		w.check(err)

		m := events.Mail{Handle: "desk", Mailbox: events.Inbox, ID: e.Item, Type: events.TaskAssigned, Data: data}
		if e.Wants == wantsOrder {
			m.Conversation = fmt.Sprint("c", w.draw.IntN(2))
		}
		w.sent = append(w.sent, m)
		w.send(m)
		w.pass(time.Duration(w.draw.IntN(1200)) * time.Millisecond)
	}
}

func (w *restoring) send(m events.Mail) {
	m.Time = time.Now()
	_, err := w.f.Op.Send(w.t.Context(), m)
	w.check(err)

	var e errand
	w.check(json.Unmarshal(m.Data, &e))
	if e.Wants == wantsOrder {
		w.ordered = append(w.ordered, e.Item)
	}
}

// orderAnew sends an order that no fleet has had, in a conversation whose earlier orders may be delivered again.
func (w *restoring) orderAnew(item string) {
	data := fmt.Appendf(nil, `{"wants":"order","item":%q}`, item)
	w.send(events.Mail{Handle: "desk", Mailbox: events.Inbox, ID: item, Conversation: "c0", Type: events.TaskAssigned, Data: data})
}

// pass lets time pass. Then a person approves each call that waits, unless it has a warning. If an order of the desk has
// one, she looks whether the shop has it.
func (w *restoring) pass(d time.Duration) {
	w.f.Advance(d)

	newest := map[string]events.JobRecorded{}
	for _, r := range w.f.History(events.StreamMemories) {
		if j, is := r.Event.(events.JobRecorded); is {
			newest[j.ID()] = j
		}
	}

	for _, id := range slices.Sorted(maps.Keys(newest)) {
		j := newest[id]
		if j.State != events.JobWaiting || w.draw.IntN(3) == 0 {
			continue
		}
		decision := operation.DecideJob{ID: id, Verb: "approve", Admin: true}
		var order struct{ Item string }
		w.check(json.Unmarshal(j.Args.Bytes, &order))
		missing := j.Handle == "desk" && j.Tool == "shop__order" && !w.judge.WasMade(j.Tool, order.Item)
		if j.Why != "" && !missing {
			decision.Verb = "deny"
		}
		_, _ = w.nodes[0].Up().Operator().Operate(w.t.Context(), operation.Act{Actor: person, Reason: "sim"}, decision) // or the next time
	}
}

func (w *restoring) backup() []byte {
	var file bytes.Buffer
	w.check(w.nodes[0].Up().Backup(w.t.Context(), &file, "sim"))

	f, err := backup.Verify(bytes.NewReader(file.Bytes()))
	w.check(err)
	for _, v := range f.Audit.Violations {
		w.t.Errorf("audit of the backup: %v", v)
	}

	return file.Bytes()
}

// restore kills the fleet, whose archive has all its calls, and restores the backup.
func (w *restoring) restore(file []byte) {
	ctx := w.t.Context()
	w.stop()
	w.f.Advance(time.Second)
	w.check((&archiver.Archiver{Target: w.archive, Broker: w.f.Conn, Seals: w.f.Op, Log: slog.New(slog.DiscardHandler)}).Tick(ctx))

	reader, err := archive.Open(ctx, w.archive.Store, w.archive.Key.Trusted())
	w.check(err)
	f, err := backup.Verify(bytes.NewReader(file))
	w.check(err)
	w.check(f.ReadArchive(ctx, reader))
	plan, err := f.Plan(seattest.Prefix, "sim", 0, time.Now())
	w.check(err)

	w.f = seattest.New(w.t, w.f.TTL)
	w.check(plan.Load(ctx, bytes.NewReader(file), w.f.Conn, ""))
	w.start()
	w.ordered = nil

	// Mail that is relayed in other words is known by its chain, which a second delivery begins anew. So only an approver
	// can stop that repeat. Each mail keeps its conversation, or it would be parked as that of another sender.
	for _, m := range slices.Backward(w.sent) {
		if !strings.Contains(string(m.Data), wantsRelay) && w.draw.IntN(4) > 0 {
			w.send(m)
		}
	}

	w.orderAnew("new-" + plan.ID)
	for range w.draw.IntN(30) {
		w.pass(time.Second)
	}
}
