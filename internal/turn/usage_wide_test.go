package turn_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/turn"
)

// spender is a metered seat with a concurrency of 100. Each of its steps takes a second and 10 tokens.
type spender struct {
	f       *seattest.Fleet
	seat    *desk
	company atomic.Pointer[company.Company]

	mu      sync.Mutex
	running int
	widths  []int // how many steps were under way when each began
	done    int   // turns
}

// spending runs a test in virtual time. mails wait for the seat, each in a conversation of its own.
func spending(t *testing.T, role string, mails int, run func(*spender, context.Context, runner.Request, runner.Calls) error, test func(*testing.T, *spender)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s, a := &spender{f: fleetOf(t)}, &agent{}
		s.revise(t, role)
		leveltest.Raise(t, s.f.Conn)
		if err := s.f.Op.Require(t.Context(), level.Three, "the test"); err != nil {
			t.Fatal(err)
		}
		m := meter.New(s.f.Conn, s.f.Op, func() (company.Company, bool) { return *s.company.Load(), true }, slog.New(slog.DiscardHandler))
		var running sync.WaitGroup
		running.Go(func() { _ = m.Run(t.Context()) })
		t.Cleanup(running.Wait)
		a.set(func(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
			if err := run(s, ctx, req, calls); err != nil {
				return runner.Reply{}, err
			}
			s.mu.Lock()
			defer s.mu.Unlock()
			s.done++
			return runner.Reply{JSON: json.RawMessage(`{}`)}, nil
		})
		for i := range mails {
			sayIn(t, s.f, fmt.Sprint("c", i), fmt.Sprint("m", i))
		}
		s.seat = sit(t, s.f, a, func(w *turn.Worker) {
			w.Runs, w.Concurrency = nil, m.Concurrency
			w.Meter(m)
		})
		test(t, s)
	})
}

func (s *spender) revise(t *testing.T, role string) {
	t.Helper()
	c, err := company.Parse("", fmt.Appendf(nil, "company: {name: Acme}\nroles: [{handle: dev, concurrency: 100, %s}]", role))
	if err != nil {
		t.Fatal(err)
	}
	s.company.Store(&c)
}

func (s *spender) step(takes time.Duration) {
	s.mu.Lock()
	s.running++
	s.widths = append(s.widths, s.running)
	s.mu.Unlock()
	<-time.After(takes)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.running--
}

// after returns the widths of all steps so far, and how many turns are done.
func (s *spender) after(d time.Duration) (widths []int, done int) {
	s.f.Advance(d)
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.widths), s.done
}

// modelSteps is a model whose first turn takes one step, and the others so many.
func modelSteps(n int) func(*spender, context.Context, runner.Request, runner.Calls) error {
	return func(s *spender, ctx context.Context, req runner.Request, _ runner.Calls) error {
		for i := 0; i == 0 || i < n && req.Events[0].ID != "m0"; i++ {
			if err := meter.From(ctx).Step(ctx); err != nil {
				return err
			}
			s.step(time.Second)
			meter.From(ctx).Answered(&llm.TokenUsage{Reported: true, Input: 9, Output: 1})
		}
		return nil
	}
}

const modelRole = "runner: {model: {prompt: Help.}}, "

func TestWideSeatStartsExactlyItsTurns(t *testing.T) {
	t.Parallel()
	spending(t, modelRole+"budget: {turns: {day: 37}}", 120, modelSteps(1), func(t *testing.T, s *spender) {
		if widths, done := s.after(time.Minute); done != 37 || len(widths) != 37 || slices.Max(widths) != 37 {
			t.Errorf("%d turns are done, at widths of %v", done, widths)
		}
		claims := 0
		for _, r := range s.f.History(events.StreamUsage) {
			claims += len(events.ChargesOf(r.Event))
		}
		if claims > 3*37+1 {
			t.Errorf("%d charges: attempts were started in vain", claims)
		}
	})
}

// TestWideSeatNarrowsAtACapOfTokens: it also takes its first step alone, and widens once it knows a cost.
func TestWideSeatNarrowsAtACapOfTokens(t *testing.T) {
	t.Parallel()
	for _, steps := range []int{1, 5} {
		spending(t, modelRole+"budget: {tokens: {day: 1505}}", 200, modelSteps(steps), func(t *testing.T, s *spender) {
			widths, _ := s.after(5 * time.Minute)
			if len(widths) != 151 || widths[1] != 1 || slices.Max(widths) < 50 || widths[150] != 1 {
				t.Errorf("turns of %d steps took %d in all, at widths of %v", steps, len(widths), widths)
			}
		})
	}
}

func TestWideSeatWithoutACostStaysNarrow(t *testing.T) {
	t.Parallel()
	silent := func(s *spender, ctx context.Context, _ runner.Request, _ runner.Calls) error {
		err := meter.From(ctx).Step(ctx)
		s.step(time.Second)
		meter.From(ctx).Answered(&llm.TokenUsage{})
		return err
	}
	spending(t, modelRole+"budget: {tokens: {day: 1M}}", 5, silent, func(t *testing.T, s *spender) {
		if widths, done := s.after(time.Minute); done != 5 || slices.Max(widths) != 1 {
			t.Errorf("%d turns are done, at widths of %v", done, widths)
		}
	})
}

// TestOnlyMailThatIsCutAloneIsParked: the first turn makes the others look cheap, so that many are cut short at once.
// That counts against none of them. Mail that needs more than a whole budget is still parked in the end.
func TestOnlyMailThatIsCutAloneIsParked(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ steps, mails, done, parked int }{{15, 9, 9, 0}, {50, 3, 1, 2}} {
		spending(t, modelRole+"budget: {tokens: {day: 400}}", c.mails, modelSteps(c.steps), func(t *testing.T, s *spender) {
			s.after(time.Minute)
			for _, open := range cursor(t, s.f).Open {
				if open.Cuts > 0 {
					t.Errorf("a cut beside other turns counts: %+v", open)
				}
			}
			done := 0
			for window := 2; window <= 9; window++ { // as if the days passed
				s.revise(t, fmt.Sprintf("%sbudget: {tokens: {day: %d}}", modelRole, 400*window))
				_, done = s.after(time.Minute)
			}
			parked := 0
			for _, r := range s.f.History(events.StreamDead) {
				if _, is := r.Event.(events.MailParked); is {
					parked++
				}
			}
			if done != c.done || parked != c.parked {
				t.Errorf("%+v: %d turns are done, and %d parked", c, done, parked)
			}
		})
	}
}

func TestWideProgramNarrowsAtACap(t *testing.T) {
	t.Parallel()
	charges := func(s *spender, ctx context.Context, _ runner.Request, _ runner.Calls) (err error) {
		for i := 0; i < 3 && err == nil; i++ {
			s.step(time.Second)
			err = meter.From(ctx).Charge(ctx, budget.Report{Input: 10})
		}
		return err
	}
	spending(t, "runner: {exec: [sh]}, budget: {tokens: {day: 1505}}", 200, charges, func(t *testing.T, s *spender) {
		if widths, _ := s.after(5 * time.Minute); len(widths) != 151 || slices.Max(widths) < 40 {
			t.Errorf("%d steps, at widths of %v", len(widths), widths)
		}
	})
}

// TestWideSeatWidensAfterARateLimit: 99 turns meet a limit that lasts nine seconds, and one that began with them succeeds
// later. The seat asks again after 1, 2 and 4 seconds, and then doubles its width.
func TestWideSeatWidensAfterARateLimit(t *testing.T) {
	t.Parallel()
	var began time.Time
	var first sync.Once
	asks := func(s *spender, ctx context.Context, req runner.Request, calls runner.Calls) error {
		first.Do(func() { began = time.Now() })
		if req.Events[0].ID == "m0" {
			<-time.After(1500 * time.Millisecond)
			return nil
		}
		chat := &llm.Chat{Endpoint: llm.Endpoint{URL: "http://127.0.0.1:1/v1/chat/completions", Model: "m"}}
		chat.Client.Transport = runnertest.Endpoint(func(*http.Request) (*http.Response, error) {
			status, body := http.StatusOK, `{"choices":[{"message":{"role":"assistant","content":"Done."},"finish_reason":"stop"}]}`
			if time.Since(began) < 9*time.Second {
				status, body = http.StatusTooManyRequests, `{"error":{"message":"slow down"}}`
			}
			s.step(time.Second)
			return &http.Response{StatusCode: status, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(body))}, nil
		})
		_, err := model.Model{Chat: chat, Task: "Help."}.Run(ctx, req, calls)
		return err
	}
	spending(t, modelRole+"title: Dev", 100, asks, func(t *testing.T, s *spender) {
		for _, c := range []struct{ after, requests int }{{1900, 99}, {200, 100}, {2800, 100}, {200, 101}, {4800, 101}, {600, 102}} {
			if widths, _ := s.after(time.Duration(c.after) * time.Millisecond); len(widths) != c.requests {
				t.Errorf("%v after the first, %d requests were made, want %d", time.Since(began), len(widths), c.requests)
			}
		}
		if widths, _ := s.after(2 * time.Second); len(widths) < 100 || slices.Max(widths[99:]) != 4 {
			t.Errorf("after two rounds, the widths were %v", widths)
		}
		if _, done := s.after(10 * time.Second); done != 100 {
			t.Errorf("%d turns are done", done)
		}
	})
}

// TestReleaseEndsTheWaitOfAWideSeat: the provider names a time an hour away, and an operator knows better.
func TestReleaseEndsTheWaitOfAWideSeat(t *testing.T) {
	t.Parallel()
	var lifted atomic.Bool
	asks := func(s *spender, ctx context.Context, req runner.Request, calls runner.Calls) error {
		if lifted.Load() {
			s.step(time.Second)
			return nil
		}
		chat := &llm.Chat{Endpoint: llm.Endpoint{URL: "http://127.0.0.1:1/v1/chat/completions", Model: "m"}}
		chat.Client.Transport = runnertest.Endpoint(func(*http.Request) (*http.Response, error) {
			return &http.Response{StatusCode: http.StatusTooManyRequests, Header: http.Header{"Retry-After": {"3600"}}, Body: http.NoBody}, nil
		})
		_, err := model.Model{Chat: chat, Task: "Help."}.Run(ctx, req, calls)
		return err
	}
	spending(t, modelRole+"title: Dev", 15, asks, func(t *testing.T, s *spender) {
		s.after(5 * time.Second)
		lifted.Store(true)
		if _, done := s.after(5 * time.Second); done > 0 {
			t.Fatal("the seat does not wait")
		}
		s.seat.detach(true)
		s.seat.hold()
		s.seat.attach()
		s.seat.admit(nil)
		if widths, done := s.after(6 * time.Second); done != 15 {
			t.Errorf("%d turns are done, at widths of %v", done, widths)
		}
	})
}

func TestAShortRequestCountsTowardsTheCap(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	endpoint := runnertest.Endpoint(func(*http.Request) (*http.Response, error) {
		if requests.Add(1) == 1 {
			return runnertest.Response(http.StatusBadRequest, ""), nil
		}
		return runnertest.Response(http.StatusOK, `{"choices":[{"message":{"content":"OK"}}],"usage":{"prompt_tokens":19,"completion_tokens":1}}`), nil
	})
	run := func(_ *spender, ctx context.Context, req runner.Request, calls runner.Calls) error {
		_, err := model.Model{Chat: &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: endpoint}}}}.Run(ctx, req, calls)
		return err
	}
	spending(t, modelRole+"budget: {tokens: {day: 15}}", 0, run, func(t *testing.T, s *spender) {
		s.after(time.Second)
		s.writeAs(t, "", 0, 8000)
		if _, done := s.after(time.Minute); done != 0 || requests.Load() != 2 {
			t.Errorf("%d turns are done after %d requests", done, requests.Load())
		}
	})
}
