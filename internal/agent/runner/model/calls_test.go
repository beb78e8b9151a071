package model_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// slowCalls does calls that take as many seconds as their argument "for" says, and notes when they ran.
type slowCalls struct {
	runnertest.Calls
	mu   sync.Mutex
	ran  map[string][2]time.Time // by id
	ends func(id string) error
}

func (s *slowCalls) Call(ctx context.Context, id, _ string, raw json.RawMessage) (json.RawMessage, error) {
	var args struct{ For time.Duration }
	json.Unmarshal(raw, &args)
	began := time.Now()
	select {
	case <-time.After(args.For * time.Second):
	case <-ctx.Done():
	}
	s.mu.Lock()
	s.ran[id] = [2]time.Time{began, time.Now()}
	s.mu.Unlock()
	if s.ends != nil {
		return nil, s.ends(id)
	}
	return json.RawMessage(id), nil
}

var shopTools = []tool.Tool{
	{Name: "shop__read", Hints: json.RawMessage(`{}`)},
	{Name: "shop__act", Hints: json.RawMessage(`{}`), Outside: true},
	{Name: "remember"},
	tool.Suspending(tool.Tool{Name: "shop__secret", Hints: json.RawMessage(`{}`)}, func(json.RawMessage) bool { return true }, tool.Tool{}),
}

// runCalls has a model make these calls at once, and returns the results as it reads them.
func runCalls(t *testing.T, calls runner.Calls, names []string, seconds func(i int) int) (results []string, err error) {
	var wanted []string
	for i, name := range names {
		wanted = append(wanted, fmt.Sprintf(`{"id":"%d","function":{"name":%q,"arguments":"{\"for\":%d,\"n\":%d}"}}`, i, name, seconds(i), i))
	}
	l := &scriptedModel{answers: []string{`{"tool_calls":[` + strings.Join(wanted, ",") + `]}`, modelSays("Done.")}}
	_, err = modelAt(l).Run(t.Context(), runner.Request{Tools: shopTools}, calls)
	for _, m := range l.last {
		if m.CallID != "" {
			results = append(results, m.CallID+"="+m.Content)
		}
	}
	return results, err
}

// TestModelReadsInParallel: reads overlap, eight at most.
func TestModelReadsInParallel(t *testing.T) {
	t.Parallel()
	for reads, want := range map[int]time.Duration{8: time.Second, 9: 2 * time.Second, 32: 4 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			results, err := runCalls(t, &slowCalls{ran: map[string][2]time.Time{}}, slices.Repeat([]string{"shop__read"}, reads), func(int) int { return 1 })
			if took := time.Since(began); err != nil || len(results) != reads || took != want {
				t.Errorf("%d reads: %d results after %v, %v; want %v", reads, len(results), took, err, want)
			}
		})
	}
}

// TestModelKeepsTheOrderOfEffects: in any mix of calls, only reads overlap or overtake each other, approvals come last,
// and the results are in the order of the calls.
func TestModelKeepsTheOrderOfEffects(t *testing.T) {
	t.Parallel()
	for seed := range uint64(100) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			var names, want []string
			for i := range 1 + random.IntN(12) {
				names, want = append(names, shopTools[max(0, random.IntN(7)-3)].Name), append(want, fmt.Sprint(i, "=", i))
			}
			calls := &slowCalls{ran: map[string][2]time.Time{}}
			if got, err := runCalls(t, calls, names, func(int) int { return 1 + random.IntN(5) }); err != nil || !slices.Equal(got, want) {
				t.Fatalf("seed %d: %q, %v", seed, got, err)
			}
			for j := range names {
				for i := range j {
					first, second := calls.ran[fmt.Sprint(i)], calls.ran[fmt.Sprint(j)]
					if names[i] == "shop__secret" && names[j] != names[i] {
						first, second = second, first
					}
					if slices.ContainsFunc(names[i:j+1], func(name string) bool { return name != "shop__read" }) && second[0].Before(first[1]) {
						t.Fatalf("seed %d: calls %d and %d of %q overlap, or changed places", seed, i, j, names)
					}
				}
			}
		})
	}
}

// TestModelEndsItsReads: a fence or a panic in one read ends the others at once, and reaches the turn.
func TestModelEndsItsReads(t *testing.T) {
	t.Parallel()
	for _, panics := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			calls := &slowCalls{ran: map[string][2]time.Time{}, ends: func(id string) error {
				if id == "1" && panics {
					panic("the tool broke")
				}
				return map[string]error{"1": runner.ErrFenced}[id]
			}}
			began := time.Now()
			var err error
			defer func() {
				p := recover()
				endedRight := panics == strings.Contains(fmt.Sprint(p), "the tool broke") && (panics || errors.Is(err, runner.ErrFenced))
				if !endedRight || time.Since(began) != time.Second || len(calls.ran) != 3 {
					t.Errorf("after %v and %d calls: %v, panic %v", time.Since(began), len(calls.ran), err, p)
				}
			}()
			_, err = runCalls(t, calls, []string{"shop__read", "shop__read", "shop__read", "shop__act"}, func(i int) int { return []int{9, 1, 9, 1}[i] })
		})
	}
}
