package tool_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

var payTool = tool.Tool{Name: "pay", Outside: true}

// work is a program that words its calls anew in each run, and a person who looks which of them were made.
type work struct {
	format  string // of the arguments, with the deed and the time
	now     int64
	calls   []tool.Past
	wording tool.Wording
	made    map[string]int
}

func (w *work) call(deed string) tool.Past {
	w.now++
	args := fmt.Appendf(nil, w.format, deed, w.now)

	return tool.Past{Tool: "pay", Args: args, Same: tool.SameCall("pay", args), At: time.Unix(w.now, 0)}
}

func (w *work) make(deed string, p tool.Past) {
	w.made[deed]++
	p.Outcome, p.Value = events.CallMade, []byte(deed)
	w.calls = append(w.calls, p)
}

// crash has the first attempt make some deeds. One that ends in ? was made without an answer, and one that ends in - was not made.
func (w *work) crash(deeds string) {
	for word := range strings.FieldsSeq(deeds) {
		p := w.call(word[:1])
		if len(word) == 1 {
			w.make(word, p)
			continue
		}

		p.Outcome = events.CallUnknown
		w.calls = append(w.calls, p)
		w.made[word[:1]] += strings.Count(word, "?")
	}
}

// run returns "done", "refused", or "" after a decision.
func (w *work) run(t *testing.T, deeds string) string {
	earlier := tool.NewEarlier(tool.Run{}, w.calls, w.wording)
	for deed := range strings.SplitSeq(deeds, "") {
		p := w.call(deed)
		switch m := earlier.Take(t.Context(), payTool, p.Args); {
		case m.Value != nil:
		case m.Denied != nil:
			return "refused"
		case len(m.Open) == 0:
			w.make(deed, p)
		case w.made[deed] == 0:
			w.make(deed, p)
			return ""
		default:
			w.wording, w.calls = w.wording.Deny(w.calls, slices.IndexFunc(w.calls, w.wording.Nearest(m.Open, p).Is), p)
			return ""
		}
	}

	return "done"
}

// A program means two calls, and each of its first four runs takes either order.
func TestAProgramThatRewordsMakesEachCallOnce(t *testing.T) {
	const apart, inOne = `{"order":%q,"memo":"at %d"}`, `{"to":"sink","data":"%s at %d"}`

	for _, format := range []string{apart, inOne} {
		for _, first := range []string{"a", "a?", "a-", "a b", "a b?", "a b-"} {
			for orders := range 1 << 4 {
				w := &work{format: format, made: map[string]int{}}
				w.crash(first)

				var end string
				runs := 0
				for ; end == "" && runs < 30; runs++ {
					end = w.run(t, []string{"ab", "ba"}[orders>>min(runs, 3)&1])
				}

				// Nothing shows whether b was approved in the place of a, or beside it.
				mayStop := format == inOne && first == "a?" && orders&1 == 1
				finished := end == "done" && runs <= 7
				if w.made["a"] != 1 || w.made["b"] != 1 || (!finished && (!mayStop || end != "refused")) {
					t.Errorf("%s after %q, orders %04b: %q after %d runs, with %v", format, first, orders, end, runs, w.made)
				}
			}
		}
	}
}

func TestADenialConfirmsNoCallThatALaterOneMayHaveReplaced(t *testing.T) {
	unknown := tool.Past{Tool: "pay", Same: "1", Args: []byte(`{"memo":"a refund, please"}`), Outcome: events.CallUnknown}
	approved := tool.Past{Tool: "pay", Same: "2", Args: []byte(`{"memo":"pay it back"}`), Outcome: events.CallMade, Value: []byte("1"), At: time.Unix(1, 0)}
	if near := (tool.Wording{}).Nearest([]tool.Past{unknown, approved}, tool.Past{Tool: "pay", Args: []byte(`{"memo":"a refund, now"}`)}); !near.Is(approved) {
		t.Errorf("it is taken for %s", near.Args)
	}
}

func TestWhatACallInOtherWordsGets(t *testing.T) {
	w := &work{format: `{"order":%q,"memo":"at %d"}`, made: map[string]int{}}
	w.crash("a b?")
	earlier := func() *tool.Earlier {
		return tool.NewEarlier(tool.Run{}, w.calls, tool.Wording{"pay": {"memo", "order"}})
	}

	if got := verdict(earlier().Take(tool.Confirmed(t.Context()), payTool, w.call("a").Args)); got != "made" {
		t.Errorf("a confirmed call is %s", got)
	}
	if got := verdict(earlier().Take(t.Context(), payTool, w.calls[1].Args)); got != "asks2" {
		t.Errorf("the exact repeat of a call without a result is %s", got)
	}
	if got := verdict(earlier().Take(t.Context(), tool.Tool{Name: "ship", Outside: true}, w.call("a").Args)); got != "made" {
		t.Errorf("a call of another tool is %s", got)
	}
	if value, _ := earlier().Made(payTool, w.call("a").Args); string(value) != "a" {
		t.Errorf("one that now needs approval gets %q", value)
	}
}

// A restore leaves no arguments, and neither does the mail of another customer.
func TestADenialConfirmsACallWithoutArguments(t *testing.T) {
	lost := tool.Past{Tool: "pay", Outcome: events.CallMade}
	for _, before := range [][]tool.Past{{lost}, {lost, lost}} {
		w := &work{format: `{"order":%q,"memo":"at %d"}`, calls: before, made: map[string]int{"a": 1, "b": len(before) - 1}}
		for runs := 1; w.run(t, "ab") != "done"; runs++ {
			if runs > 4 {
				t.Fatalf("after %d calls it does not finish", len(before))
			}
		}

		if w.made["a"] != 1 || w.made["b"] != 1 || !slices.Equal(w.wording["pay"], []string{"memo"}) {
			t.Errorf("it has made %v, and the wording is %q", w.made, w.wording)
		}
	}
}
