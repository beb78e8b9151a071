package rehearsal

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// Deps are what a node gives its rehearsals. Only Meter writes, and only tools that read are called.
type Deps struct {
	Company func() company.Company // in force
	// Seat returns a seat as a company would run it, without its Tools, Live and Fence.
	Seat func(company.Company, company.Role) Seat
	// Holds returns an error unless this node holds the seat at that epoch.
	Holds func(handle string, epoch uint64) error

	Records  steps.Reader
	Memories *memory.Memories
	Store    broker.Store
	Meter    *meter.Meter
	Erasures turn.Erasures
	Files    runner.FileReader
	Passages func(ctx context.Context, role company.Role, mail []json.RawMessage) (json.RawMessage, error)

	Servers func(handle string) []tool.Tool // the tools of a seat's servers
	BuiltIn func() []tool.Tool
	Given   []tool.Tool // of a program that embeds the node; nothing says whether they write, so none is called

	Log *slog.Logger

	rewinding chan struct{} // is held during rewind
}

// rewind is Memories.Rewind for one turn at a time. A large memory takes most of a second, and customers need the other processors.
func (d *Deps) rewind(ctx context.Context, into *memory.Scratch, t *turn.Turn, at knowledge.When) (complete bool, _ error) {
	select {
	case d.rewinding <- struct{}{}:
		defer func() { <-d.rewinding }()
	case <-ctx.Done():
		return false, context.Cause(ctx)
	}
	return d.Memories.Rewind(ctx, into, t, at)
}

// A Request asks about a rehearsal, and may begin it. Nodes pass it to each other as JSON.
type Request struct {
	Key    string `json:"key"` // names the rehearsal, and all that Work says
	Handle string `json:"handle"`
	// Work may be nil once the rehearsal has begun, so that frequent questions need not repeat a large draft.
	Work *Work `json:"work,omitempty"`
}

// Work is what is to be rehearsed: a past turn, or else a message.
type Work struct {
	Draft     Draft      `json:"draft"`
	LiveReads bool       `json:"live_reads,omitempty"`
	EventID   string     `json:"event_id,omitempty"`
	Text      string     `json:"text,omitempty"`
	Earlier   []Exchange `json:"earlier,omitempty"`
	User      string     `json:"user,omitempty"` // who writes Text; "" for a new visitor
}

// An Exchange is a message with its reply.
type Exchange struct {
	Text  string `json:"text"`
	Reply string `json:"reply"`
}

// NotBegun is the state of a rehearsal that the node does not have: ask again, with its Work.
const NotBegun State = ""

// Limits of a node's rehearsals.
const (
	maxHeld      = 256         // that run, or wait to be fetched
	abandonAfter = time.Minute // without a question
)

// brokerAwaited is for how long a turn's rehearsal waits for a broker that does not answer. An election takes less.
const brokerAwaited = 30 * time.Second

// Service runs the rehearsals of the seats that this node holds. It keeps a report only until that is fetched.
type Service struct {
	deps    Deps
	running sync.WaitGroup

	mu   sync.Mutex // guards what follows
	life context.Context
	held map[string]*held // by key
}

// held is a rehearsal that has begun.
type held struct {
	handle string
	cancel context.CancelFunc
	asked  time.Time
	report Report
}

// New returns a service, which works while Run does.
func New(d Deps) *Service {
	d.rewinding = make(chan struct{}, 1)
	return &Service{deps: d, held: map[string]*held{}}
}

// Run ends the rehearsals that nobody asks about, and all of them when ctx ends.
func (s *Service) Run(ctx context.Context) error {
	s.mu.Lock()
	s.life = ctx
	s.mu.Unlock()
	tick := time.NewTicker(abandonAfter / 6)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			s.abandon(0) // it takes mu, after which Ask begins nothing
			s.running.Wait()
			return context.Cause(ctx)
		case <-tick.C:
			s.abandon(abandonAfter)
		}
	}
}

func (s *Service) abandon(unaskedFor time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, h := range s.held {
		if time.Since(h.asked) >= unaskedFor {
			h.cancel()
			delete(s.held, key)
		}
	}
}

// Ask returns how far a rehearsal is, and begins it if there is room. It does not wait.
func (s *Service) Ask(_ context.Context, q Request) (Report, error) {
	s.mu.Lock()
	if h := s.held[q.Key]; h != nil {
		defer s.mu.Unlock()
		h.asked = time.Now()
		if h.report.State != Running {
			delete(s.held, q.Key)
		}
		return h.report, nil
	}
	s.mu.Unlock()
	if q.Work == nil {
		return Report{State: NotBegun}, nil
	}
	return s.begin(q) //nolint:contextcheck // a rehearsal outlives the question that begins it
}

func (s *Service) begin(q Request) (Report, error) {
	epoch := s.deps.Memories.Epoch(q.Handle)
	if epoch == 0 || s.deps.Holds(q.Handle, epoch) != nil {
		return Report{}, changingHands(q.Handle)
	}
	inForce := s.deps.Company()
	c, role, err := q.Work.Draft.Apply(inForce, q.Handle)
	if err != nil {
		return Report{}, errcode.New(errcode.BadArguments, "%v", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.life == nil || s.life.Err() != nil:
		return Report{}, changingHands(q.Handle)
	case s.held[q.Key] != nil:
		return Report{State: Running}, nil
	case len(s.held) >= maxHeld || s.runningFor(q.Handle) >= Parallel(role, inForce):
		return Report{State: NotBegun}, nil
	}
	ctx, cancel := context.WithCancel(s.life)
	h := &held{handle: q.Handle, cancel: cancel, asked: time.Now(), report: Report{State: Running}}
	s.held[q.Key] = h
	s.running.Go(func() {
		defer cancel()
		fence := func() error { return s.deps.Holds(q.Handle, epoch) }
		report := s.guarded(q.Handle, func() Report {
			seat := s.deps.Seat(c, role)
			seat.Fence = fence
			live, _ := inForce.Role(q.Handle)
			return s.rehearse(ctx, seat, live, *q.Work)
		})
		s.mu.Lock()
		defer s.mu.Unlock()
		h.report = report.shortened()
		if fence() != nil { // it may have seen half a memory; the next holder begins anew
			h.report = Report{State: NotBegun}
		}
	})
	return h.report, nil
}

// guarded keeps a defect that a draft or an old record brings out from ending the node.
func (s *Service) guarded(handle string, rehearse func() Report) (report Report) {
	defer func() {
		if p := recover(); p != nil {
			s.deps.Log.Error("rehearsal_panicked", "seat", handle, "err", fmt.Sprint(p), "stack", string(debug.Stack()), "do", "report this defect")
			report = Report{State: Failed, Why: "internal error; the log of the seat's holder has it under rehearsal_panicked"}
		}
	}()
	return rehearse()
}

// runningFor counts the rehearsals of a seat that have not ended. The caller holds mu.
func (s *Service) runningFor(handle string) (n int) {
	for _, h := range s.held {
		if h.handle == handle && h.report.State == Running {
			n++
		}
	}
	return n
}

func changingHands(handle string) error {
	return errcode.New(errcode.HolderUnavailable, "seat %q is changing hands; try again in a few seconds", handle)
}

// rehearse does the work for a seat whose role in force is live.
func (s *Service) rehearse(ctx context.Context, seat Seat, live company.Role, w Work) Report {
	d, handle := &s.deps, seat.Role.Handle
	tools, callable, doubts, err := toolsUnder(seat.Role, live, d.Servers(handle))
	if err == nil {
		err = seat.Model.Check(ctx)
	}
	if err != nil {
		return Report{State: Failed, Why: err.Error()}
	}
	seat.Tools, seat.AllTools = append(tools, d.Given...), len(doubts) == 0
	if w.LiveReads {
		seat.Live = finder(slices.Concat(callable, d.BuiltIn()))
	}
	spending := d.Meter.Rehearsal(handle, seat.Role.Price)
	defer spending.End(ctx)
	ctx = spending.Into(ctx)
	var report Report
	if w.EventID == "" {
		report, err = d.answer(ctx, seat, w)
		report.User = w.User
	} else {
		report, err = d.rehearsePast(ctx, seat, live, w.EventID)
	}
	if skip, is := errors.AsType[skipError](err); is {
		return Report{State: Skipped, Why: skip.Error()}
	}
	if err != nil {
		return Report{State: Failed, Why: err.Error()}
	}
	report.note(doubts...)
	return report
}

// rehearsePast rehearses a past turn. It retries while the broker does not answer, because a seat's next holder may
// begin before the servers have elected leaders. Those reads come first, so a retry does not ask the model again.
func (d *Deps) rehearsePast(ctx context.Context, seat Seat, live company.Role, eventID string) (Report, error) {
	deadline := time.Now().Add(brokerAwaited)
	for {
		report, err := (&rebuilder{Deps: d, seat: seat, inForce: live}).rehearse(ctx, eventID)
		if !errors.Is(err, events.ErrUnavailable) || time.Now().After(deadline) || !retry.Sleep(ctx, time.Second) {
			return report, err
		}
	}
}

func finder(tools []tool.Tool) func(name string) (tool.Tool, bool) {
	return func(name string) (tool.Tool, bool) {
		i := slices.IndexFunc(tools, func(t tool.Tool) bool { return t.Name == name })
		if i < 0 {
			return tool.Tool{}, false
		}
		return tools[i], true
	}
}

// answer plays a message of a user or of a new visitor, with the memory that she would find now.
func (d *Deps) answer(ctx context.Context, seat Seat, w Work) (Report, error) {
	c := seat.Converse(Customer{User: w.User})
	now := time.Now()
	first := &turn.Turn{Request: runner.Request{Seat: seat.Role.Handle, Baggage: c.from.Baggage}}
	if _, err := d.rewind(ctx, c.memory, first, knowledge.When{Time: now}); err != nil {
		return Report{}, err
	}
	for _, x := range w.Earlier {
		if r := c.Said(ctx, Message{Text: x.Text}, x.Reply); r.State != Done {
			return r, nil
		}
	}
	return c.Say(ctx, Message{Text: w.Text, Documents: d.passages(seat.Role)}), nil
}
