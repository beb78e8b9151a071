// Package bus carries operators' commands and nodes' questions from one node to another, as plain NATS requests that no
// stream stores. See Bus for what is guaranteed.
//
// The connection comes from package broker as a broker.BusCarrier, which is a real one or its twin in memory. Package peer
// gives questions their types.
//
// The bus uses watermill's router and command bus, because plain requests would need the same routing and middleware
// written by hand. Appends, mail and views do not use watermill: its publisher drops the broker's acknowledgement, and its
// JetStream subscribers delete what they detach from. Its router would redeliver a message forever if the handler panics,
// so the bus catches panics itself. wire.go has two more workarounds. They do not wait for a fix in the library, since a
// process that dies while it stops leaves its seats to lapse.
package bus

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/clock"
)

// Limits of the bus.
const (
	// MaxAsk bounds one command on both sides: how long Ask waits, and how long a
	// handler may take. It is 30 s, well within the ages that the log's clock can tell.
	MaxAsk = broker.MomentsKept / 2
	// MaxPayload bounds a command's arguments and its reply.
	MaxPayload = 256 << 10

	busInFlight  = 32              // commands that one node handles at once; more are refused as busy
	busWaiting   = 256             // commands that one node waits for the answers of
	busStopGrace = 3 * time.Second // for commands under way when the node stops
	maxCommandID = 128             // characters of a command id
	maxMessageOf = 4 << 10         // bytes of a refusal's message
)

// Request is a command to a node, as its handler sees it.
type Request struct {
	// ID names the command. A repeat with the same id is the same command and
	// gets the same answer, see Bus.
	ID string
	// For is "" or the one incarnation that may act: a command decided on what
	// one process showed must not hit the next one.
	For    events.Incarnation
	From   events.Incarnation // whose Ask it was; set by Ask
	Actor  string             // who asked
	Reason string
	Args   json.RawMessage // JSON, or nothing
	Expiry Expiry          // for the handler; set by the bus
}

// Handler carries out one kind of command. It may run beside itself and
// must obey ctx. Its errors travel by kind: refusals,
// events.ErrBusy, ErrUnavailable and ErrUnknown arrive as such, so does the end
// of ctx (as ErrUnknown); any other is a refusal with the code Failed. A panic is
// logged and answered with the code Panicked.
type Handler func(ctx context.Context, req Request) (json.RawMessage, error)

// Config describes one node's end of the bus.
type Config struct {
	Over    broker.BusCarrier
	Prefix  string // of the fleet
	Self    events.Incarnation
	Moments broker.Moments // of the fleet's log, by which commands expire
	Now     clock.Source   // nil is the system's
	Log     *slog.Logger
}

// Bus carries operator commands between nodes (docs/design/leases.md): what needs no order
// and is idempotent. Nothing of the log goes over it. Questions, which change nothing, pass beside
// the commands: see Answer.
//
// Guaranteed: one of the processes with the node's id handles a command, at most
// once per Ask; a repeat of a command that was carried out or refused gets the
// same answer from the same process while it is among the last thousand, and
// one that comes while the first is under way waits for that. Not guaranteed:
// that a command arrives. One that arrives when its sender may have given up is refused
// (TooLate), so a command that was not carried out by then never is. A process that
// has been restarted knows no answers of its predecessor, so handlers must be idempotent
// by Request.ID themselves.
//
// Everything passes under {prefix}.ops: a broker whose clients have permissions
// of their own must give that to nodes, and to nobody else.
//
// All methods may be called from any goroutine.
type Bus struct {
	cfg      Config
	subjects busSubjects
	log      *slog.Logger

	mu        sync.Mutex
	handlers  map[string]Handler
	questions map[string]Handler
	started   bool

	answers   *answers
	inquiring chan struct{}           // one for each question that waits for its answer
	routing   chan struct{}           // the same for EstateQuestion
	running   atomic.Pointer[busLine] // nil unless commands can be sent
	ready     chan struct{}           // closed by Run when commands arrive
}

// New returns a bus that does nothing until Run.
func New(cfg Config) (*Bus, error) {
	subjects, err := events.NewSubjects(cfg.Prefix)
	if err := errors.Join(err, cfg.Self.Valid()); err != nil {
		return nil, fmt.Errorf("the bus between nodes: %w", err)
	}
	if cfg.Moments == nil {
		return nil, errors.New("the bus between nodes: without the log's clock no command would expire")
	}
	if cfg.Now == nil {
		cfg.Now = clock.System
	}
	log := cfg.Log
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	return &Bus{
		cfg: cfg, subjects: newBusSubjects(subjects), log: log,
		handlers: map[string]Handler{}, questions: map[string]Handler{},
		answers: newAnswers(), routing: make(chan struct{}, questionsWaiting), inquiring: make(chan struct{}, questionsWaiting), ready: make(chan struct{}),
	}, nil
}

// Handle names the handler of a command, before Run. A name follows the rule
// of handles; a second handler of one name is a programmer's error.
func (b *Bus) Handle(name string, fn Handler) { b.handle(b.handlers, name, fn) }

func (b *Bus) handle(handlers map[string]Handler, name string, fn Handler) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if err := events.ValidHandle(name); err != nil {
		panic(fmt.Sprintf("bus: a command's name: %v", err))
	}
	if handlers[name] != nil || b.started {
		panic(fmt.Sprintf("bus: command %q has a handler, or the bus runs", name))
	}
	handlers[name] = fn
}

// Running is closed once commands to this node arrive and Ask can be used.
func (b *Bus) Running() <-chan struct{} { return b.ready }

// Run connects, trying until ctx ends, and serves until then. It returns ctx's
// cause after the commands under way are answered, or cut off after a grace
// period, and the connection is drained and closed. It runs once.
func (b *Bus) Run(ctx context.Context) error {
	if !b.start() {
		return errors.New("the bus between nodes runs only once")
	}
	conn, err := b.cfg.Over.DialBus(ctx)
	if err != nil {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return err
	}
	defer conn.Drain()
	// The router outlives ctx: it still carries the answers to commands under way.
	life, end := context.WithCancel(context.WithoutCancel(ctx))
	defer end()
	handling, cut := context.WithCancel(life)
	defer cut()
	line, err := b.newLine(handling, conn)
	if err != nil {
		return err
	}
	routed := make(chan error, 1)
	go func() { routed <- line.router.Run(life) }()
	select {
	case err := <-routed:
		return fmt.Errorf("the bus between nodes: %w", err)
	case <-line.router.Running():
	}
	conn.Known(ctx)
	b.running.Store(line)
	close(b.ready)
	select {
	case <-ctx.Done():
		err = context.Cause(ctx)
	case <-conn.Gone():
		err = fmt.Errorf("the bus between nodes: %w: its connection was closed", events.ErrUnavailable)
	}
	b.running.Store(nil)
	line.stop(cut)
	end()
	return errors.Join(err, <-routed)
}

func (b *Bus) start() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.started {
		return false
	}
	b.started = true
	return true
}

// handler is safe without the lock's help once the bus runs, but costs nothing
// with it.
func (b *Bus) handler(among map[string]Handler, name string) Handler {
	b.mu.Lock()
	defer b.mu.Unlock()
	return among[name]
}
