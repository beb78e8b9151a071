package node

import (
	"context"
	"encoding/json"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/schedule"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/mail/idowner"
	"github.com/seat-tenure/tenure/internal/mail/inbox"
	"github.com/seat-tenure/tenure/internal/mail/live"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections"
)

// workerHooks is what a module adds to the worker, which runs turns. Any field may be left out. Several modules may set
// around and limits; each of the other fields has one module.
type workerHooks struct {
	// around wraps each run of an agent. The first module's wrapper is the outermost.
	around func(ctx context.Context, t *turn.Turn, next func(context.Context) (runner.Reply, error)) (runner.Reply, error)
	// limits narrow the seats that run several turns at once.
	limits []turn.Limit

	// These wrap the runs too, at the place of their module. The meter also adds limits.
	previews *live.Hub
	meter    *meter.Meter
	sessions *keptSessions

	tracing   *tracedTurns
	channels  *channel.Router
	memory    *memory.Memories
	jobs      *jobhost.Host
	records   *turn.Records
	files     runner.FileReader
	refresh   turn.RefreshFunc
	documents turn.DocumentsFunc
	erasures  turn.Erasures
	health    health.Reporter
	outage    func(handle string) error
	blocked   func(ctx context.Context, sender string) (bool, error)
	cancelled func(chain string) (why string, _ error)

	requesters *turn.Requesters
	// programs are kept between turns. They end with the inboxes, see assembleSeats.
	programs *program.Programs
	// reflecting says who runs a seat's reflections. They get a worker of their own, see assembleSeats.
	reflecting *reflecting
}

// newWorker makes what runs turns, with the hooks of all modules.
func (n *Node) newWorker(ctx context.Context) *turn.Worker {
	a := answers{n}
	unrecorded := &inbox.Unrecorded{Store: n.Store, Views: n.Views}
	parked := &idowner.Holder{
		Records: idowner.Records{Subjects: n.Store.Subjects(), Events: a, View: a.View},
		Dead:    broker.FactsOf(n.Store, events.StreamDead), Views: n.Views, Parks: n.shell.Parks,
	}

	worker := &turn.Worker{
		Subjects: n.Store.Subjects(), Cursors: n.cursors, Ledger: n.maskedLedger(), Parked: n.shell.Parked, Unrecorded: unrecorded.Proves,
		Agents: agents{n}, Tools: n.leveledTools, Send: agents{n}.send, Observe: n.Metrics.Turns(), Log: n.Log,
		FleetTTL: n.Store.LeaseTTL(), SinceTenure: n.sinceTenure, HoldsApprovals: func() bool { return n.shell.Level() >= level.Seven },
		// Given back for its mail, the seat is claimed anew and refused at the takeover,
		// in every pass: the alarm stays as long as the stream is wrong. Given back for a
		// program that does not end, it is undead until that is gone (H6).
		GiveBack: func(handle string) { _ = n.host.GiveBackUnprepared(ctx, handle) },
	}
	worker.Concurrency = func(handle string) int {
		role, _ := n.company().Role(handle)
		return role.MaxTurns()
	}
	worker.Hooks.NoOpening = func(handle string) bool {
		role, _ := n.company().Role(handle)
		return role.Runner.NoOpening
	}
	worker.Hooks.Journals = func(handle string) bool {
		role, _ := n.company().Role(handle)
		return role.Runner.Exec.Journal
	}

	worker.Hooks.Retry = func(_ context.Context, m events.Mail) (json.RawMessage, string) {
		return schedule.Retry(n.company(), m)
	}
	worker.Hooks.Hider = n.hider
	worker.Hooks.ParkedOwner = parked.ParkedOwner
	worker.Hooks.Digests = n.mailDigests()
	for _, m := range n.modules {
		m.worker.addTo(worker)
	}
	return worker
}

// sinceTenure implements turn.Worker.SinceTenure. A tenure has ended at the latest when the next one is claimed.
func (n *Node) sinceTenure(handle string, epoch uint64) (age time.Duration) {
	_ = n.view(func(r projections.Reader) error { // without a view nothing is known
		page, err := r.Tenures(projections.TenureFilter{Handle: handle}, 0, maxLooked)
		for _, t := range page.Items {
			if unseen, known := n.logClock.UnseenFor(t.Claimed); known && t.Epoch > epoch {
				age = max(age, unseen)
			}
		}
		return err
	})
	return age
}

func (h workerHooks) addTo(w *turn.Worker) {
	if h.around != nil {
		w.Around = append(w.Around, h.around)
	}
	w.Limits = append(w.Limits, h.limits...)
	if h.previews != nil {
		w.Preview(h.previews)
	}
	if h.meter != nil {
		w.Meter(h.meter)
	}
	if h.sessions != nil {
		w.KeepSessions(program.Sessions{Manager: h.sessions.manager, Terms: h.sessions.terms})
	}
	if h.tracing != nil {
		w.Trace(h.tracing.tracer, h.tracing.provider)
	}
	if h.channels != nil {
		w.Deliver, w.SecondKey, w.FromChannel = h.channels.Deliver, h.channels.SecondKey, h.channels.Received
	}
	if h.memory != nil {
		w.Memory, w.Scope = h.memory, h.memory.ScopeOf
	}
	if h.jobs != nil {
		w.Jobs, w.Runs = h.jobs, h.jobs
		h.jobs.Worker = w // jobs call tools, send answers and deliver replies as turns do
	}
	if h.records != nil {
		w.Records = h.records
	}
	if h.files != nil {
		w.Files = h.files
	}
	if h.refresh != nil {
		w.Refresh = h.refresh
	}
	if h.documents != nil {
		w.Documents = h.documents
	}
	if h.requesters != nil {
		w.Requesters = *h.requesters
	}
	if h.erasures != nil {
		w.Erasures = h.erasures
	}
	if h.blocked != nil {
		w.Blocked = h.blocked
	}
	if h.cancelled != nil {
		w.Cancelled = h.cancelled
	}

	if h.health != nil {
		w.Hooks.Health = h.health
	}
	if h.outage != nil {
		w.Hooks.ServiceOutage = h.outage
	}
}
