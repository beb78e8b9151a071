package steps_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// pagedTools returns the tools of all calls that q chooses, oldest first, and how many pages they took.
func (r *rig) pagedTools(q steps.CallQuery) (tools []string, pages int) {
	r.t.Helper()
	for more := true; more; pages++ {
		calls, next, err := r.Calls(r.t.Context(), q)
		if err != nil {
			r.t.Fatal(err)
		}
		for _, c := range calls {
			tools = append(tools, c.Step.Tool)
		}
		q.Before = next
		more = next.Position > 0
	}
	slices.Reverse(tools)

	return tools, pages
}

func (r *rig) firstAt(t time.Time) uint64 {
	r.t.Helper()
	position, err := r.FirstAt(r.t.Context(), t)
	if err != nil {
		r.t.Fatal(err)
	}
	return position
}

// Pages end within messages, and span several windows.
func TestCallsOfAPeriod(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		began := time.Now()
		var want []string
		for i := range 120 {
			seat := []string{"s", "s", "other"}[i%3]
			a := r.begin(seat, "c", fmt.Sprint(i))
			for n := range i % 4 {
				a.Add(events.TurnStep{Kind: events.StepCall, Tool: fmt.Sprint(i, "/", n)})
				if seat == "s" && i >= 10 && i < 106 {
					want = append(want, fmt.Sprint(i, "/", n))
				}
			}
			a.End(events.TurnStep{}, false)
			r.advance(time.Second)
		}

		q := steps.CallQuery{Handle: "s", From: r.firstAt(began.Add(10 * time.Second)), Before: steps.Place{Position: r.firstAt(began.Add(106 * time.Second))}}
		for _, q.Limit = range []int{2, 7, 50, 500} {
			if got, _ := r.pagedTools(q); !slices.Equal(got, want) {
				t.Errorf("pages of %d: got %v, want %v", q.Limit, got, want)
			}
		}

		r.keep = time.Millisecond
		if got, _ := r.pagedTools(q); len(got) > 0 {
			t.Errorf("expired calls are listed: %v", got)
		}
	})
}

func TestLargeCallsMakeShortPages(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		a := r.begin("s", "c", "1")
		var want []string
		for i := range 20 {
			want = append(want, fmt.Sprint(i))
			a.Add(events.TurnStep{Kind: events.StepCall, Tool: want[i], Output: quoted(strings.Repeat("x", 250<<10))})
		}
		a.Sync(t.Context())

		if got, pages := r.pagedTools(steps.CallQuery{Handle: "s"}); !slices.Equal(got, want) || pages != 2 {
			t.Errorf("got %v on %d pages, want %v on 2", got, pages, want)
		}
	})
}

func TestCallStoredTwiceIsListedOnce(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		for range 2 {
			r.runs = 0
			a := r.begin("s", "c", "1")
			a.Add(events.TurnStep{Kind: events.StepCall, Tool: "refund"})
			a.Sync(t.Context())
		}

		if got, _ := r.pagedTools(steps.CallQuery{Handle: "s"}); len(got) != 1 {
			t.Errorf("got %v, want one refund", got)
		}
	})
}

func TestAReplayedResultIsNoSecondCall(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		paid := tool.Past{Tool: "shop__refund", Same: tool.SameCall("", nil), Outcome: events.CallMade, Value: []byte(`{"content":[{"type":"text","text":"paid"}]}`)}
		replayed := tool.NewEarlier(tool.Run{}, []tool.Past{paid}, nil).Made(t.Context(), tool.Tool{Hints: []byte(`{}`)}, nil).Value
		echoed := strings.Replace(string(paid.Value), "paid", "An earlier attempt at this work made this call at noon", 1)

		for name, attempts := range map[string][][][]byte{
			"replayed": {{paid.Value}, {replayed}},
			"lost":     {{replayed}, {replayed}},
			"two":      {{paid.Value}, {replayed, replayed}},
			"echoed":   {{paid.Value}, {[]byte(echoed)}},
		} {
			for _, results := range attempts {
				a := r.begin("s", "c", name)
				for _, result := range results {
					a.Add(events.TurnStep{Kind: events.StepCall, Tool: name, Outcome: "made", Output: result})
				}
				a.Sync(t.Context())
				r.advance(time.Second)
			}
		}

		got, _ := r.pagedTools(steps.CallQuery{Handle: "s", Outcomes: []string{"made"}})
		slices.Sort(got)
		if !slices.Equal(got, []string{"echoed", "echoed", "lost", "replayed", "two", "two"}) {
			t.Errorf("the calls %v count as made", got)
		}

		resumed := steps.Call{Step: events.TurnStep{Kind: events.StepCall, Outcome: "made", Output: replayed}}
		resumed.EventIDs = []string{"job-1.finished"}
		if s := steps.AsShown(nil, resumed); s.Outcome == "made" {
			t.Error("the repeat in a turn that runs again after a decision counts as made")
		}
	})
}
