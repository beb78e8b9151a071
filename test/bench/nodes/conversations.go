package nodes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/test/bench/measure"
)

// A Workload is a number of conversations with one role. Each sends its next message when the last is answered.
type Workload struct {
	Conversations int
	Wait          time.Duration // of the handler, as for a model
}

// String is the workload's part in the names of figures, such as 100-1s.
func (w Workload) String() string { return fmt.Sprintf("%d-%v", w.Conversations, w.Wait) }

// A System serves conversations.
type System struct {
	Name string
	// Variant marks a copy of the first system with a feature switched on. Its ratios are this system over the first,
	// and over each other one that is no variant.
	Variant bool
	// Start starts that many servers on an empty folder, and returns when they take messages.
	Start func(ctx context.Context, dir string, servers int) (*Serving, error)
}

// Serving is a system at work.
type Serving struct {
	// Send posts a message to one of the servers, and returns when the result is stored.
	Send func(ctx context.Context, server int, conversation, id, body string) error
	// Profile, unless nil, profiles the servers until stop is called.
	Profile   func(name string) (stop func() error)
	Processes []int                // with their descendants, all of the system
	Stop      func() (logs string) // that may explain a failure
	// Check, unless nil, says after the workloads whether the system has done all that was to be measured.
	Check func(context.Context) error

	sent atomic.Int64 // messages that were answered
}

// Comparison says how systems are measured.
type Comparison struct {
	Name string // that figures begin with; "" is conversations
	// Message returns the n-th message from the i-th of a workload's senders. If it is nil, each has one conversation, and
	// tells the handler how long to wait.
	Message func(w Workload, i, n int) (conversation, body string)

	Servers    int
	Workloads  []Workload // run in this order on the same servers, so memory is telling only while they grow
	Rounds     int
	Warm, Slot time.Duration // the warm-up also lasts until every conversation has had an answer
}

// What is measured of each workload.
const (
	rate     = "rate"
	addedP50 = "added-p50"
	addedP99 = "added-p99"
	memory   = "memory"
	cpu      = "cpu"
	harness  = "harness" // the processor time of this process, which has the senders and any mocks
	disk     = "disk"    // of all messages so far
)

var units = [][2]string{{rate, "messages/s"}, {addedP50, "ms"}, {addedP99, "ms"}, {memory, "MB"}, {cpu, "ms/message"}, {harness, "ms/message"}, {disk, "kB/message"}}

// Run measures the systems in turn, each round on empty data and in the reverse order of the last. The ratios are of the
// first system over each other one, and over the ideal rate.
func (c Comparison) Run(ctx context.Context, systems ...System) ([]measure.Figure, error) {
	rates, order := measure.Rates{}, slices.Clone(systems)
	for range c.Rounds {
		for _, s := range order {
			if err := c.round(ctx, s, rates); err != nil {
				return nil, fmt.Errorf("%s on %d servers: %w", s.Name, c.Servers, err)
			}
		}
		slices.Reverse(order)
	}
	var figures []measure.Figure
	for _, w := range c.Workloads {
		prefix, first := c.prefix(w), systems[0].Name
		for _, u := range units {
			for _, s := range systems {
				figures = append(figures, rates.Figures("", u[1], measure.Contender{Name: prefix + s.Name + "/" + u[0]})...)
			}
			for a, b := range ratios(systems) {
				figures = append(figures, rates.Ratio(prefix+a+"-over-"+b+"/"+u[0], prefix+a+"/"+u[0], prefix+b+"/"+u[0], 0))
			}
		}
		if w.Wait > 0 {
			rates["ideal"] = slices.Repeat([]float64{float64(w.Conversations) / w.Wait.Seconds()}, c.Rounds)
			figures = append(figures, rates.Ratio(prefix+first+"-over-ideal/"+rate, prefix+first+"/"+rate, "ideal", 0))
		}
	}
	return figures, nil
}

// ratios yields the names of the systems that are compared, the numerator first.
func ratios(systems []System) iter.Seq2[string, string] {
	return func(yield func(a, b string) bool) {
		for i, a := range systems {
			for j, b := range systems {
				compared := (i == 0 || a.Variant) && i != j && !b.Variant
				if compared && !yield(a.Name, b.Name) {
					return
				}
			}
		}
	}
}

func (c Comparison) prefix(w Workload) string {
	return fmt.Sprintf("%s/R%d/%v/", cmp.Or(c.Name, "conversations"), c.Servers, w)
}

// round adds one value of each figure of a system to rates.
func (c Comparison) round(ctx context.Context, s System, rates measure.Rates) (err error) {
	dir, err := os.MkdirTemp("", "tenure-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	serving, err := s.Start(ctx, dir, c.Servers)
	if err != nil {
		return err
	}
	defer func() {
		if logs := serving.Stop(); err != nil {
			err = fmt.Errorf("%w\n%s", err, logs)
		}
	}()
	if profile := serving.Profile; profile != nil && s.Variant { // or its files would replace those of the first system
		serving.Profile = func(name string) func() error { return profile(s.Name + "-" + name) }
	}

	empty := sizeOf(dir)
	for _, w := range c.Workloads {
		found, err := c.measure(ctx, serving, w)
		if err != nil {
			return fmt.Errorf("%v: %w", w, err)
		}
		found[disk] = float64(sizeOf(dir)-empty) / 1000 / float64(serving.sent.Load())
		for what, value := range found {
			name := c.prefix(w) + s.Name + "/" + what
			rates[name] = append(rates[name], value)
		}
	}
	if serving.Check != nil {
		return serving.Check(ctx)
	}

	return nil
}

// exchange is one message and its answer.
type exchange struct{ sent, answered time.Time }

// flow is the messages of one workload.
type flow struct {
	begun, ended   sync.WaitGroup // conversations that have had no answer yet; that have had none since the slot
	measured, over atomic.Bool    // the slot is past; senders may stop

	mu   sync.Mutex
	done []exchange
}

// measure looks at a slot of a steady flow: every conversation has an answer before it, and all go on until each has
// had one after it.
func (c Comparison) measure(ctx context.Context, s *Serving, w Workload) (map[string]float64, error) {
	var f flow
	g, ctx := errgroup.WithContext(ctx)
	f.begun.Add(w.Conversations)
	f.ended.Add(w.Conversations)
	for i := range w.Conversations {
		g.Go(func() error { return c.converse(ctx, s, w, i, &f) })
	}
	var used usage
	var from, until time.Time
	g.Go(func() (err error) {
		defer f.over.Store(true)
		warm := time.Now().Add(c.Warm)
		f.begun.Wait()
		if err := pause(ctx, time.Until(warm)); err != nil {
			return err
		}
		from = time.Now()
		until = from.Add(c.Slot)
		used, err = s.watch(ctx, fmt.Sprintf("R%d-%v", c.Servers, w), until)
		f.measured.Store(true)
		f.ended.Wait()
		return err
	})
	if err := g.Wait(); err != nil {
		return nil, err
	}
	// A message counts by the part of its time that lies in the slot. Whole answers may come in waves, and their number
	// would depend on where the slot falls.
	var added []time.Duration
	var messages float64
	for _, e := range f.done {
		took := e.answered.Sub(e.sent)
		if inside := min(took, c.Slot, e.answered.Sub(from), until.Sub(e.sent)); inside > 0 {
			added, messages = append(added, took-w.Wait), messages+float64(inside)/float64(took)
		}
	}
	return map[string]float64{
		rate:     messages / c.Slot.Seconds(),
		addedP50: milliseconds(measure.Percentile(added, 50)),
		addedP99: milliseconds(measure.Percentile(added, 99)),
		memory:   float64(used.memory) / (1 << 20),
		cpu:      milliseconds(used.cpu) / messages,
		harness:  milliseconds(used.own) / messages,
	}, nil
}

// converse sends the messages of the i-th conversation. Conversations begin evenly over one wait: in step they would
// share more writes than real ones do.
func (c Comparison) converse(ctx context.Context, s *Serving, w Workload, i int, f *flow) error {
	begun, ended := sync.OnceFunc(f.begun.Done), sync.OnceFunc(f.ended.Done)
	defer begun()
	defer ended()
	if err := pause(ctx, w.Wait*time.Duration(i)/time.Duration(w.Conversations)); err != nil {
		return err
	}
	message := c.Message
	if message == nil {
		message = waiting
	}
	for n := 0; !f.over.Load(); n++ {
		conversation, body := message(w, i, n)
		sent := time.Now()
		if err := s.Send(ctx, i%c.Servers, conversation, fmt.Sprintf("%s-%d", conversation, n), body); err != nil {
			return err
		}
		s.sent.Add(1)
		e := exchange{sent, time.Now()}
		if begun(); f.measured.Load() {
			ended()
		}
		f.mu.Lock()
		f.done = append(f.done, e)
		f.mu.Unlock()
	}
	return nil
}

func waiting(w Workload, i, _ int) (conversation, body string) {
	return fmt.Sprintf("c-%v-%d", w, i), fmt.Sprintf(`{"text":"hello","wait":%d}`, w.Wait.Milliseconds())
}

// watch returns the processor time that the system takes until then, and its memory at that time.
func (s *Serving) watch(ctx context.Context, name string, until time.Time) (usage, error) {
	stop := func() error { return nil }
	if s.Profile != nil {
		stop = s.Profile(name)
	}
	before, errBefore := usageOf(s.Processes)
	interrupted := pause(ctx, time.Until(until))
	after, errAfter := usageOf(s.Processes)
	after.cpu, after.own = after.cpu-before.cpu, after.own-before.own
	return after, errors.Join(errBefore, interrupted, errAfter, stop())
}

// readyID begins the ids of the messages that ready sends.
const readyID = "ready-"

// ready sends messages without a wait through every server, until each is answered. They are enough to reach every
// partition of a system that has some.
func (s *Serving) ready(ctx context.Context, servers int) error {
	ctx, cancel := context.WithTimeout(ctx, peerUpWithin)
	defer cancel()
	var g errgroup.Group
	g.SetLimit(16)
	for i := range 200 {
		g.Go(func() error {
			id := fmt.Sprint(readyID, i)
			return poll.For(ctx, peerUpWithin, 10*lookEvery, func() error {
				return s.Send(ctx, i%servers, id, id, `{"text":"hello","wait":0}`)
			})
		})
	}
	return g.Wait()
}
