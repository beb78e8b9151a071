package sim_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// gate is shut while a process stands still.
type gate struct {
	mu   sync.Mutex
	shut chan struct{} // guarded by mu; nil: it is open
}

// wait returns once the process runs.
func (g *gate) wait() {
	for {
		g.mu.Lock()
		shut := g.shut
		g.mu.Unlock()
		if shut == nil {
			return
		}
		<-shut
	}
}

func (g *gate) set(shut bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case shut && g.shut == nil:
		g.shut = make(chan struct{})
	case !shut && g.shut != nil:
		close(g.shut)
		g.shut = nil
	}
}

// mostBehind is how many messages a replica of MEMORIES may lack.
const mostBehind = 50

// wire is what a process sees of the broker. While it stands still it sends
// nothing and takes in no answer: what was on its way arrives, and is answered
// when it wakes. Its replicas may lag, and its wall clock may be wrong. What the
// process writes tells what its turns do.
type wire struct {
	broker.Store
	p *process

	turns writes
	mu    sync.Mutex
	lags  bool                        // guarded by mu
	old   map[string][]events.Message // what replicas answered when they began to lag; guarded by mu
	wrong time.Duration               // of the wall clock; guarded by mu
	slow  time.Duration               // that questions take to reach the broker; guarded by mu
	late  time.Duration               // by which answers come; guarded by mu
}

// lag makes replicas answer what they did at that time (true), or the truth.
func (w *wire) lag(on bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lags, w.old = on, map[string][]events.Message{}
}

// chooseReplica lets one that has not got the newest messages of MEMORIES yet answer about every second Newest:
// any replica may, and none is level all the time.
func (w *wire) chooseReplica(ctx context.Context) {
	if info, err := w.Store.Stream(events.StreamMemories).Info(ctx); err == nil && rand.IntN(2) == 0 {
		w.p.Conn.Faults.Replicas(info.Last - min(info.Last, rand.Uint64N(mostBehind)))
	}
}

// jump moves the process's wall clock.
func (w *wire) jump(d time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.wrong += d
}

func (w *wire) Stream(st events.Stream) broker.Stream { return &lane{w.Store.Stream(st), w, st} }

func (w *wire) Subscribe(ctx context.Context, subject string, fn func(events.Wake)) (func(), error) {
	w.p.gate.wait()
	return w.Store.Subscribe(ctx, subject, func(told events.Wake) { w.p.gate.wait(); fn(told) })
}

// delay makes all that the process sends take that much longer to reach the broker.
func (w *wire) delay(d time.Duration) {
	w.p.Conn.Faults.Delay(d) // of writes and messages
	w.mu.Lock()
	defer w.mu.Unlock()
	w.slow = d
}

// tarry makes answers come that much later than what they answer.
func (w *wire) tarry(d time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.late = d
}

// ways returns how long a question and an answer take.
func (w *wire) ways() (there, back time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.slow, w.late
}

// stamped shows a write as the process's wall clock has it.
func (w *wire) stamped(x events.Write) events.Write {
	w.mu.Lock()
	defer w.mu.Unlock()
	at, err := time.Parse(time.RFC3339Nano, x.Header.Get(events.HeaderTime))
	if w.wrong == 0 || err != nil {
		return x
	}
	x.Header = maps.Clone(x.Header)
	x.Header.Set(events.HeaderTime, at.Add(w.wrong).UTC().Format(time.RFC3339Nano))
	return x
}

// lane is one stream as a process sees it. It embeds no stream: a method that it lacked would pass every fault.
type lane struct {
	to broker.Stream
	w  *wire
	st events.Stream
}

// through does one request: sent while the process runs, answered when it does. If
// the answer takes longer than ctx, nobody knows what it was.
func through[T any](ctx context.Context, l *lane, ask func() (T, error)) (T, error) {
	l.w.p.gate.wait()
	defer l.w.p.gate.wait()
	got, err := ask()
	if _, late := l.w.ways(); late > 0 && pass(ctx, late) != nil {
		var none T
		return none, fmt.Errorf("%w: the answer took too long", events.ErrUnknown)
	}
	return got, err
}

// read is through for a question, which the client gives up after a while.
func read[T any](ctx context.Context, l *lane, ask func() (T, error)) (T, error) {
	asking, cancel := context.WithTimeout(ctx, broker.DefaultTimeout)
	defer cancel()
	got, err := through(asking, l, func() (T, error) {
		if slow, _ := l.w.ways(); slow > 0 && pass(asking, slow) != nil {
			var none T
			return none, fmt.Errorf("%w: the question took too long", events.ErrUnavailable)
		}
		return ask()
	})
	if errors.Is(err, events.ErrUnknown) {
		err = fmt.Errorf("%w: %w", events.ErrUnavailable, asking.Err())
	}
	return got, err
}

// do is read for a request without an answer but its error.
func do(ctx context.Context, l *lane, act func() error) error {
	_, err := read(ctx, l, func() (struct{}, error) { return struct{}{}, act() })
	return err
}

func (l *lane) Append(ctx context.Context, w events.Write) (uint64, error) {
	l.w.p.sends(ctx, l.st, w)
	seq, err := through(ctx, l, func() (uint64, error) { return l.to.Append(ctx, l.w.stamped(w)) })
	if err == nil {
		l.w.p.wrote(l.st, w, seq)
	}
	return seq, err
}

// AppendBatch stores separable writes in two parts, as a single server may, so that faults and other writers get between them.
// Now and then it refuses the first part, and stores the second all the same.
func (l *lane) AppendBatch(ctx context.Context, ws []events.Write) (uint64, error) {
	half := len(ws) / 2
	if half == 0 || slices.ContainsFunc(ws, func(w events.Write) bool { return !w.Separable || w.Check != nil }) {
		return l.appendWhole(ctx, ws)
	}
	err := fmt.Errorf("%w: the first members were refused", events.ErrBusy)
	if slow, _ := l.w.ways(); slow == 0 || rand.IntN(4) > 0 { // only on a way that has a fault already
		_, err = l.appendWhole(ctx, ws[:half])
	}
	last, errLast := l.appendWhole(ctx, ws[half:])
	return last, cmp.Or(err, errLast)
}

func (l *lane) appendWhole(ctx context.Context, ws []events.Write) (uint64, error) {
	stamped := make([]events.Write, len(ws))
	for i, w := range ws {
		stamped[i] = l.w.stamped(w)
	}
	seq, err := through(ctx, l, func() (uint64, error) { return l.to.AppendBatch(ctx, stamped) })
	if err == nil {
		for i, w := range ws {
			l.w.p.wrote(l.st, w, seq-uint64(len(ws)-1-i))
		}
	}
	return seq, err
}

func (l *lane) Get(ctx context.Context, seq uint64) (events.Message, error) {
	return read(ctx, l, func() (events.Message, error) { return l.to.Get(ctx, seq) })
}

func (l *lane) GetEach(ctx context.Context, seqs ...uint64) ([]events.Message, error) {
	return read(ctx, l, func() ([]events.Message, error) { return l.to.GetEach(ctx, seqs...) })
}

func (l *lane) Last(ctx context.Context, filter string) (events.Message, error) {
	return read(ctx, l, func() (events.Message, error) { return l.to.Last(ctx, filter) })
}

func (l *lane) Next(ctx context.Context, filter string, from uint64) (events.Message, error) {
	return read(ctx, l, func() (events.Message, error) {
		msg, err := l.to.Next(ctx, filter, from)
		for err == nil && l.st == events.StreamMail && l.w.p.w.hides(msg.Seq) {
			msg, err = l.to.Next(ctx, filter, msg.Seq+1)
		}

		return msg, err
	})
}

func (l *lane) LastPerSubject(ctx context.Context, filter string) ([]events.Message, error) {
	return read(ctx, l, func() ([]events.Message, error) {
		msgs, err := l.to.LastPerSubject(ctx, filter)
		l.w.mu.Lock()
		defer l.w.mu.Unlock()
		if err != nil || !l.w.lags {
			return msgs, err
		}
		if old, known := l.w.old[filter]; known {
			return old, nil
		}
		l.w.old[filter] = msgs
		return msgs, nil
	})
}

func (l *lane) Subjects(ctx context.Context, filter string) (map[string]uint64, error) {
	return read(ctx, l, func() (map[string]uint64, error) { return l.to.Subjects(ctx, filter) })
}

// upTo is an answer with the position that its server had got to.
type upTo[T any] struct {
	got T
	seq uint64
}

func (l *lane) SubjectsAt(ctx context.Context, filter string) (map[string]uint64, uint64, error) {
	a, err := read(ctx, l, func() (a upTo[map[string]uint64], err error) {
		a.got, a.seq, err = l.to.SubjectsAt(ctx, filter)
		return a, err
	})
	return a.got, a.seq, err
}

func (l *lane) NewestUnder(ctx context.Context, filters []string) ([]events.Message, error) {
	return read(ctx, l, func() ([]events.Message, error) {
		l.w.chooseReplica(ctx)
		return l.to.NewestUnder(ctx, filters)
	})
}

func (l *lane) Newest(ctx context.Context, subjects ...string) ([]events.Message, uint64, error) {
	a, err := read(ctx, l, func() (a upTo[[]events.Message], err error) {
		l.w.chooseReplica(ctx)
		a.got, a.seq, err = l.to.Newest(ctx, subjects...)
		return a, err
	})
	return a.got, a.seq, err
}

func (l *lane) Info(ctx context.Context) (broker.StreamInfo, error) {
	return read(ctx, l, func() (broker.StreamInfo, error) { return l.to.Info(ctx) })
}

func (l *lane) Purge(ctx context.Context, filter string, below uint64) error {
	return do(ctx, l, func() error { return l.to.Purge(ctx, filter, below) })
}

func (l *lane) Delete(ctx context.Context, seq uint64) error {
	return do(ctx, l, func() error { return l.to.Delete(ctx, seq) })
}

func (l *lane) Erase(ctx context.Context, seq uint64) error {
	return do(ctx, l, func() error { return l.w.p.w.eraseAt(ctx, l, seq) })
}

func (l *lane) Follow(ctx context.Context, from uint64, filters []string, fn func([]events.Message, bool) error) error {
	return l.to.Follow(ctx, from, filters, func(batch []events.Message, caughtUp bool) error {
		l.w.p.gate.wait()
		if l.st == events.StreamFleet {
			l.w.p.resuming(l.w.p.w.f.Subjects, batch)
			defer func() {
				l.w.p.sawCancellations(batch)
				for _, seat := range l.w.p.heard(l.w.p.w.f.Subjects, batch) {
					l.w.p.w.judge.ToldToStop(l.w.p.Self, seat, time.Now())
				}
			}()
		}
		return fn(batch, caughtUp)
	})
}
