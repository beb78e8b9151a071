package provider_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/config/company"
)

var (
	errDown    = &llm.LaterError{Err: errors.New("down")}
	errRefused = &llm.LaterError{Err: errors.New("wrong key"), Refused: true}
)

func limited(after time.Duration) error {
	return &llm.LaterError{Err: errors.New("limited"), Limited: true, After: after}
}

// choices returns one model of each provider.
func choices(concurrency int, names ...string) (models []company.ModelChoice) {
	for i, name := range names {
		p := company.Provider{Name: name, API: company.APIChat, URL: "http://127.0.0.1:1/v1", Concurrency: concurrency}
		models = append(models, company.ModelChoice{Provider: p, Name: "m", Price: &budget.Price{Input: float64(i)}})
	}
	return models
}

// world says how providers fail, and records which were asked.
type world struct {
	mu    sync.Mutex
	fails map[string]error
	takes time.Duration
	asked string
}

func (w *world) ask(_ context.Context, m provider.Model) (llm.ChatMessage, error) {
	w.mu.Lock()
	w.asked += m.Provider
	err := w.fails[m.Provider]
	w.mu.Unlock()
	<-time.After(w.takes)
	return llm.ChatMessage{Content: fmt.Sprint(m.Provider, m.Price.Input)}, err
}

// expect makes a request, and checks which providers it reached.
func (w *world) expect(t *testing.T, r *provider.Route, asked string) (llm.ChatMessage, error) {
	t.Helper()
	w.asked = ""
	answer, err := r.Ask(t.Context(), w.ask)
	if w.asked != asked {
		t.Errorf("asked %q, want %q", w.asked, asked)
	}
	return answer, err
}

func TestFallsBackOnlyWhenUnavailable(t *testing.T) {
	for name, c := range map[string]struct {
		err   error
		asked string
	}{
		"down": {errDown, "ab"}, "limited": {limited(time.Hour), "ab"}, "wrong key": {errRefused, "ab"}, "wrapped": {fmt.Errorf("x: %w", errDown), "ab"},
		"fine": {nil, "a"}, "overflow": {llm.ErrContextLength, "a"}, "bad request": {llm.ErrBadRequest, "a"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &world{fails: map[string]error{"a": c.err}}
				answer, err := w.expect(t, new(provider.Pool).Chain(choices(0, "a", "b", "c")).Route(), c.asked)
				if c.asked == "ab" && (err != nil || answer.Content != "b1") || c.asked == "a" && !errors.Is(err, c.err) {
					t.Errorf("got %q, %v", answer.Content, err)
				}
			})
		})
	}
}

func TestConversationStaysWithItsFallback(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, chain := &world{fails: map[string]error{}}, new(provider.Pool).Chain(choices(0, "a", "b"))
		route := chain.Route()
		w.expect(t, route, "a")
		w.fails["a"] = errDown
		w.expect(t, route, "ab")
		w.fails["a"] = nil
		w.expect(t, route, "b")
		w.expect(t, chain.Route(), "a")
		w.fails["b"] = errDown
		w.expect(t, route, "ba")
	})
}

func TestOneRequestProbesAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, pool := &world{fails: map[string]error{"a": errDown}, takes: time.Second}, new(provider.Pool)
		flood := func(want int) {
			t.Helper()
			w.asked = ""
			var all sync.WaitGroup
			for range 1000 {
				all.Go(func() {
					if _, err := pool.Chain(choices(0, "a", "b")).Route().Ask(t.Context(), w.ask); err != nil {
						t.Error(err)
					}
				})
			}
			all.Wait()
			if got := strings.Count(w.asked, "a"); got != want {
				t.Errorf("%d requests went to the first provider, want %d", got, want)
			}
		}
		flood(1000)
		flood(0)
		time.Sleep(5 * time.Second) // a thousand failures at once count as one
		flood(1)
		time.Sleep(5 * time.Second)
		flood(0)
		time.Sleep(5 * time.Second)
		w.fails["a"] = nil
		flood(1)
		flood(1000)
	})
}

func TestFailedModelIsTheLastResort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, chain := &world{fails: map[string]error{"a": errDown}}, new(provider.Pool).Chain(choices(0, "a", "b"))
		for range 5 {
			w.expect(t, chain.Route(), "ab")
		}
		w.expect(t, chain.Route(), "b")
		w.fails = map[string]error{"b": errDown}
		if _, err := w.expect(t, chain.Route(), "ba"); err != nil {
			t.Error(err)
		}
	})
}

func TestOccasionalFailuresDivertNobodyElse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		pool := &provider.Pool{Log: slog.New(slog.NewTextHandler(&log, nil))}
		w, chain := &world{takes: time.Second}, pool.Chain(choices(0, "a", "b"))
		for range 30 { // for a minute and a half
			w.fails = map[string]error{"a": errDown}
			w.expect(t, chain.Route(), "ab")
			w.fails = nil
			w.expect(t, chain.Route(), "a")
		}
		if strings.Count(log.String(), "model_unavailable") != 2 || strings.Count(log.String(), "model_available") != 2 {
			t.Errorf("want a warning and its end in each minute, got\n%s", &log)
		}
	})
}

// TestEveryProtocolFallsBack, also from a provider that hangs, and within the turn's time.
func TestEveryProtocolFallsBack(t *testing.T) {
	apis := []llm.API{llm.ChatCompletions, llm.Responses, llm.Anthropic}
	for i, api := range apis {
		for _, fault := range []modeltest.Fault{modeltest.Down, modeltest.RateLimit, modeltest.NoCredit, modeltest.Broken, modeltest.Ended, modeltest.Stalled} {
			synctest.Test(t, func(t *testing.T) {
				first := modeltest.New(api, func(modeltest.Request) modeltest.Answer { return modeltest.Answer{Text: "Half of this.", Fault: fault} })
				second := modeltest.New(apis[(i+1)%3], func(modeltest.Request) modeltest.Answer { return modeltest.Answer{Text: "Whole."} })
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				answer, err := provider.Of(first.Chat("m"), nil, second.Chat("m")).Route().Ask(ctx, hello)
				if err != nil || answer.Content != "Whole." || len(first.Requests()) != 1 {
					t.Errorf("%s, %s: got %q, %v", api, fault, answer.Content, err)
				}
			})
		}
	}
}

func TestRetryAfterHoldsForTheWholeNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, pool := &world{fails: map[string]error{"a": limited(8 * time.Second)}}, new(provider.Pool)
		route := func() *provider.Route { return pool.Chain(choices(0, "a")).Route() }
		w.expect(t, route(), "a")
		time.Sleep(5 * time.Second)
		_, err := w.expect(t, route(), "")
		if later, ok := errors.AsType[*llm.LaterError](err); !ok || !later.Limited || later.After != 3*time.Second {
			t.Errorf("got %#v, want a limit with 3s left", err)
		}
		other := choices(0, "a")
		other[0].Name = "another"
		w.expect(t, pool.Chain(other).Route(), "a")
		time.Sleep(3 * time.Second)
		w.fails["a"] = limited(30 * 24 * time.Hour)
		w.expect(t, route(), "a")
		time.Sleep(15 * time.Minute) // somebody may have paid
		w.expect(t, route(), "a")
	})
}

func TestAllUnavailable(t *testing.T) {
	aborted := &llm.LaterError{Err: llm.ErrAborted}
	for name, c := range map[string]struct {
		a, b error
		want llm.LaterError
	}{
		"the sooner limit":     {limited(time.Hour), limited(time.Minute), llm.LaterError{Limited: true, After: time.Minute}},
		"one may be back soon": {limited(time.Hour), errDown, llm.LaterError{Limited: true}},
		"a wrong key":          {errRefused, limited(time.Minute), llm.LaterError{Limited: true, After: time.Minute}},
		"down and a wrong key": {errDown, errRefused, llm.LaterError{}},
		"wrong keys":           {errRefused, errRefused, llm.LaterError{Refused: true}},
		"limited and aborted":  {limited(time.Minute), aborted, llm.LaterError{Limited: true}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &world{fails: map[string]error{"a": c.a, "b": c.b}}
				_, err := w.expect(t, new(provider.Pool).Chain(choices(0, "a", "b")).Route(), "ab")
				got, ok := errors.AsType[*llm.LaterError](err)
				if !ok || got.After != c.want.After || got.Limited != c.want.Limited || got.Refused != c.want.Refused || errors.Is(err, llm.ErrAborted) {
					t.Fatalf("got %#v, want %#v", err, c.want)
				}
				if want := fmt.Sprintf("a/m: %v; b/m: %v", c.a, c.b); !strings.Contains(err.Error(), want) {
					t.Errorf("got %q, want it to have %q", err, want)
				}
			})
		})
	}
}

// TestConcurrencyBoundsRequests has requests of several models arrive, wait and give up at random.
func TestConcurrencyBoundsRequests(t *testing.T) {
	for seed := range uint64(10) {
		synctest.Test(t, func(t *testing.T) {
			random, pool := rand.New(rand.NewPCG(seed, 0)), new(provider.Pool)
			limit := 1 + random.IntN(20)
			var mu sync.Mutex
			var all sync.WaitGroup
			now, most := 0, 0
			count := func(d int) { mu.Lock(); now += d; most = max(most, now); mu.Unlock() }
			request := func(model string, takes, patience time.Duration) {
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				defer time.AfterFunc(patience, cancel).Stop()
				models := choices(limit, "a")
				models[0].Name = model
				pool.Chain(models).Route().Ask(ctx, func(context.Context, provider.Model) (llm.ChatMessage, error) {
					count(1)
					defer count(-1)
					time.Sleep(takes)
					return llm.ChatMessage{}, nil
				})
			}
			for i := range 300 {
				takes, patience := time.Duration(random.IntN(4))*time.Second, time.Duration(random.IntN(20))*time.Second
				all.Go(func() { request(fmt.Sprint("m", i%3), takes, patience) })
			}
			all.Wait()
			peak := most
			most = 0
			for range 2 * limit { // no slot was lost
				all.Go(func() { request("m", time.Second, time.Hour) })
			}
			all.Wait()
			if peak > limit || most != limit {
				t.Errorf("seed %d: %d and then %d requests at once, with a concurrency of %d", seed, peak, most, limit)
			}
		})
	}
}

func TestQueueIsFairAndBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool := new(provider.Pool)
		var all sync.WaitGroup
		got := make([]string, 4)
		for i := range got {
			all.Go(func() {
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
				defer cancel()
				models := choices(1, "a", "b")
				began := time.Now()
				answer, err := pool.Chain(models).Route().Ask(ctx, (&world{takes: time.Minute}).ask)
				got[i] = fmt.Sprint(answer.Content, " ", time.Since(began), " ", err)
			})
			synctest.Wait()
		}
		all.Wait()
		if want := []string{"a0 1m0s <nil>", "a0 2m0s <nil>", "a0 3m0s <nil>", "b1 3m30s <nil>"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestRevisionRaisesConcurrency(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, pool := &world{takes: time.Minute}, new(provider.Pool)
		var all sync.WaitGroup
		for i, limit := range []int{1, 1, 1, 3, 3} {
			all.Go(func() { pool.Chain(choices(limit, "a")).Route().Ask(t.Context(), w.ask) })
			synctest.Wait()
			w.mu.Lock()
			if want := []int{1, 1, 1, 3, 3}[i]; len(w.asked) != want {
				t.Errorf("after request %d, %d are under way, want %d", i, len(w.asked), want)
			}
			w.mu.Unlock()
		}
		all.Wait()
	})
}

// TestUnknownEndingIsLoggedBehindAFallback: otherwise each answer of such a server would be paid for, and dropped unseen.
func TestUnknownEndingIsLoggedBehindAFallback(t *testing.T) {
	for cause, logged := range map[error]bool{llm.ErrAborted: false, errors.Join(llm.ErrAborted, llm.ErrUnknownEnding): true} {
		var log strings.Builder
		pool := provider.Pool{Log: slog.New(slog.NewTextHandler(&log, nil))}
		w := &world{fails: map[string]error{"a": &llm.LaterError{Err: cause}}}
		if _, err := w.expect(t, pool.Chain(choices(0, "a", "b")).Route(), "ab"); err != nil || strings.Contains(log.String(), "model_unavailable") != logged {
			t.Errorf("%v: got %v, and logged %q", cause, err, &log)
		}
	}
}

func TestDropLeavesOneModel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := &world{}, new(provider.Pool).Chain(choices(0, "a", "b")).Route()
		if first, second := r.Drop(), r.Drop(); !first || second {
			t.Errorf("dropped the first: %v, and the second: %v", first, second)
		}
		_, _ = w.expect(t, r, "b")
	})
}

func TestDropOfTheLastModelLeadsBackToTheFirst(t *testing.T) {
	w, r := &world{fails: map[string]error{"a": errDown}}, new(provider.Pool).Chain(choices(0, "a", "b")).Route()
	_, _ = w.expect(t, r, "ab")
	r.Drop()
	_, _ = w.expect(t, r, "a")
}
