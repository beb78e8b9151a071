package program

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// KeptExec is an Exec whose program stays after a done line, and reads the seat's next turn. Unlike other runners it
// leaves processes behind, which Programs ends. Unless Multiplex is set, turns that run at once get a program each, and
// a program only ever sees one memory scope.
type KeptExec struct {
	Exec
	KeepAlive time.Duration // how long the program may be idle
	Acts      bool          // the program acts outside by itself
	Programs  *Programs
	// Recheck is how often the secrets of a program are read between its turns; 0 means each minute.
	Recheck time.Duration
	// Current reports whether the seat's role is still the one that this runner was made for.
	Current func() bool
	// Multiplex gives all turns of the seat to one program, which tells them apart by their run.
	Multiplex bool
	// CancelGrace is how long a multiplexed program may take to end a turn that was cancelled; 0 means two seconds.
	CancelGrace time.Duration
}

// programKey is what must stay the same for a program to get another turn, beside its role.
type programKey struct {
	epoch      uint64
	scope, env string
	shared     bool
	unused     bool // no program has this, so whoever asks for it gets a new one
}

// Traits implements runner.Runner. A run may have to end an earlier program, or wait for a place too.
func (k KeptExec) Traits() runner.Traits {
	traits := k.Exec.Traits()
	traits.Longest += runner.AbandonFor
	if k.Multiplex {
		traits.Longest += placeFor
	}

	return traits
}

// Run implements runner.Runner.
func (k KeptExec) Run(ctx context.Context, req runner.Request, calls runner.Calls) (reply runner.Reply, err error) {
	ended := k.began(req)
	defer func() { ended(reply, err) }()
	req.RunID = rand.Text()
	req.TraceParent = cmp.Or(tracing.TraceParent(ctx), req.Baggage.TraceParent)
	first, err := runner.EncodeTurn(req)
	if err != nil {
		return runner.Reply{}, err
	}
	if k.Multiplex {
		return k.multiplex(ctx, req, first, calls)
	}
	for { // each miss ends a program, and a new one misses no turn
		p, err := k.program(ctx, req)
		if err != nil {
			return runner.Reply{}, err
		}
		if reply, err := k.converse(ctx, p, req, first, calls); !errors.Is(err, errMissedTurn) {
			return reply, err
		}
	}
}

// program returns an idle program of the seat that fits the turn, or a new one.
func (k KeptExec) program(ctx context.Context, req runner.Request) (*keptProgram, error) {
	e, err := k.currentEnv(ctx, req.Seat)
	if err != nil {
		return nil, err
	}
	key := programKey{epoch: req.Epoch, scope: req.Scope, env: e.env.fingerprint()}
	wanted := key
	wanted.unused = k.Programs.diedUnder(req)

	p, at := k.Programs.obtain(req.Seat, wanted, k.Concurrency)
	if p != nil {
		return p, nil
	}
	if p, err = k.launch(ctx, e, req, key, at); err == nil {
		k.Programs.add(p)
		p.countDeath(req, false)
	}
	return p, err
}

// launch starts a program in a slot, or releases the slot.
func (k KeptExec) launch(ctx context.Context, e Exec, req runner.Request, key programKey, at slot) (_ *keptProgram, err error) {
	defer func() {
		if err != nil {
			e.home.Close()
			e.model.Close()
			at.release()
		}
	}()
	if err := e.noLeftovers(ctx, req.Seat); err != nil {
		return nil, err
	}
	e.skims = k.Multiplex // to learn whose line it was
	e.Folder.Slot, e.Folder.OneWork = at.index, k.Multiplex
	if e, err = e.withFolders(key.scope != "", nil); err != nil {
		return nil, err
	}
	e = e.withModel()
	p := &keptProgram{
		slot: at, key: key, exec: e, current: k.Current, taken: make(chan struct{}), done: make(chan struct{}),
		log: cmp.Or(e.Log, slog.New(slog.DiscardHandler)).With(keySeat, req.Seat, keyEpoch, req.Epoch),
	}
	p.request.Store(&req)
	p.refusals.Store(e.refusals(req, nil))
	stderr := func(line string, cut bool) { e.wrote(*p.request.Load())(line, cut) }
	refused := func(target, why string) { p.refusals.Load().Add(target, why) }
	if p.child, err = e.speaking().startWith(ctx, req, stderr, refused); err != nil {
		return nil, err
	}
	p.stopped, p.stop = context.WithCancelCause(context.WithoutCancel(ctx))
	p.retired, p.retire = context.WithCancel(p.stopped)
	if e.env.Hide != nil {
		p.watcher.Go(func() { k.watchSecrets(p) }) //nolint:contextcheck // it lasts as long as the program
	}
	return p, nil
}

func (e Env) fingerprint() string {
	return fmt.Sprintf("%q %v %v", slices.Sorted(slices.Values(e.Vars)), e.User, e.Model)
}

// watchSecrets retires an idle program once its secrets have changed or cannot be read: its next turn may be a day away.
func (k KeptExec) watchSecrets(p *keptProgram) {
	for retry.Sleep(p.retired, cmp.Or(k.Recheck, time.Minute)) {
		if _, idle := p.idleFor(); !idle {
			continue
		}
		reading, cancel := context.WithTimeout(p.retired, subprocess.StartLimit)
		if env, err := k.Env(reading); err != nil || env.fingerprint() != p.key.env {
			p.retire()
		}
		cancel()
	}
}

// errMissedTurn says that a program was exiting when it was handed a turn.
var errMissedTurn = errors.New("the program exited after its last turn")

// converse has p do one turn, and then keeps or ends it.
func (k KeptExec) converse(ctx context.Context, p *keptProgram, req runner.Request, first []byte, calls runner.Calls) (reply runner.Reply, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, k.limit(), errTimeout)
	defer cancel()
	made := callsOfProgram(req, calls)
	defer p.exec.serveModel(ctx, req, made)(&reply, &err)
	kept := false
	defer func() { // also when calls panics
		if !kept {
			_ = p.end(ctx, farewellTerminate)
			p.leave()
		}
	}()
	first, files, err := p.exec.withPaths(ctx, req, first)
	defer files.Remove()
	if err != nil {
		return runner.Reply{}, err
	}
	p.request.Store(&req)
	p.refusals.Store(p.exec.refusals(req, steps.From(ctx)))
	t := talk{child: p.child, calls: made, about: req.About, limit: k.limit(), runID: req.RunID, running: p.turns > 0}
	v := t.run(ctx, first)
	if kept = v.reply != nil && ctx.Err() == nil && !calls.AwaitsJob(); kept {
		p.keep(k.KeepAlive)
		return runner.Reply{JSON: v.reply, Did: v.did}, nil
	}
	reply, err = p.exec.conclude(ctx, &t, v)
	if err == nil || ctx.Err() != nil || errors.Is(err, subprocess.ErrAlive) {
		return reply, err
	}

	blamed := keptFailure{Turns: p.turns, Lines: t.lines, Unread: p.child.Unread(), Acts: k.Acts}.blame(err)
	if errors.Is(err, runner.ErrTooLong) && !errors.Is(blamed, runner.ErrTooLong) { // only a new program shows whose line it was
		p.countDeath(req, true)
	}

	return reply, blamed
}

// keptFailure is what is known of a turn that a kept program failed.
type keptFailure struct {
	Turns  int  // that it had done before
	Lines  int  // that it wrote during this one
	Unread bool // it had not read all its input
	Acts   bool // it may have acted outside without writing a line
}

// blame returns err if the turn is at fault, and otherwise an error that costs its mail no attempt.
func (f keptFailure) blame(err error) error {
	exit, exited := errors.AsType[*ExitError](err)
	protocol, broke := errors.AsType[*ProtocolError](err)
	first := f.Turns > 0 && (exited && f.Lines == 0 || broke && f.Lines <= 1)
	switch {
	case first && f.Unread:
		return errMissedTurn
	case first && exited && exit.Good() && !f.Acts: // it was leaving, but its runtime reads ahead
		return errMissedTurn
	case !broke:
		return err
	case first || protocol.What == otherRun && f.Turns > 0: // the retry gets a new program
		return &runner.WaitError{Why: err.Error()}
	case protocol.What == otherRun:
		return &runner.WaitError{Why: err.Error(), Limit: runner.MaxCuts}
	}
	return err
}

const otherRun = `its "run" is not that of the current turn`

// ofOtherRun reports whether a line names a run other than this one.
func ofOtherRun(line []byte, run string) bool {
	if run == "" || !bytes.Contains(line, []byte(`"run"`)) {
		return false
	}
	var echo struct {
		Run any `json:"run"`
	}
	return json.Unmarshal(line, &echo) == nil && echo.Run != nil && echo.Run != run
}
