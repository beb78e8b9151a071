package tool_test

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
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
	format  string                   // of the arguments, with the deed and the time
	reword  func(deed string) string // if not nil, it gives each call a format of its own
	now     int64
	calls   []tool.Past
	wording tool.Wording
	made    map[string]int
	deeds   map[string]string // by tool.SameCall
	swapped bool              // a call has got the result of another deed
}

func (w *work) call(deed string) tool.Past {
	w.now++
	if w.reword != nil {
		w.format = w.reword(deed)
	}
	args := fmt.Appendf(nil, w.format, deed, w.now)
	if w.deeds == nil {
		w.deeds = map[string]string{}
	}
	w.deeds[tool.SameCall("pay", args)] = deed

	return tool.Past{Tool: "pay", Args: args, Same: tool.SameCall("pay", args), At: time.Unix(w.now, 0)}
}

func (w *work) make(deed string, p tool.Past) {
	w.made[deed]++
	p.Outcome = events.CallMade
	p.Value = []byte(deed)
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
			w.swapped = w.swapped || (!m.Confirmed && string(m.Value) != deed)
		case m.Denied != nil:
			return "refused"
		case len(m.Open) == 0:
			w.make(deed, p)
		default:
			w.decide(w.wording.Question(m.Open, p), p)
			return ""
		}
	}

	return "done"
}

// decide approves the call of a question if its deed is not done.
func (w *work) decide(q tool.Question, p tool.Past) {
	p.Args = q.Args
	p.Same = tool.SameCall("pay", q.Args)
	deed := w.deeds[p.Same]
	if w.made[deed] > 0 {
		w.wording, w.calls = w.wording.Deny(w.calls, slices.IndexFunc(w.calls, q.Repeats.Is), q.Guessed, p)
		return
	}

	w.calls = slices.DeleteFunc(w.calls, func(old tool.Past) bool { return old.Same == p.Same })
	w.make(deed, p)
}

// The deed has an argument of its own, or shares one with the time.
const apart, inOne = `{"order":%q,"memo":"at %d"}`, `{"to":"sink","data":"%s at %d"}`

var timeInMemo = tool.Part{Argument: "memo", Number: 1, After: "at"}

// A program means two calls, and each of its first four runs takes either order. Both are made once, and each gets its own result.
func TestAProgramThatRewordsMakesEachCallOnce(t *testing.T) {
	for _, format := range []string{
		apart, inOne,
		`{"data":{"at":"2027-01-09T11:05:%02[2]d.5Z","order":"A-17%[1]s","trace":"%08[2]d-abcd-41d4-a716-446655440000"}}`,
		`{"text":"pay %s 10 at 10%d"}`, `{"file":"invoice-4%s-2027%d.pdf"}`, `{"text":"订单4%s于12:%02d"}`,
		`{"text":"[%[2]d] Refund order 4%[1]s with 12.50"}`,
	} {
		for _, first := range []string{"a", "a?", "a-", "a b", "a b?", "a b-"} {
			for orders := range 1 << 4 {
				w := &work{format: format, made: map[string]int{}}
				w.crash(first)

				var end string
				runs := 0
				for ; end == "" && runs < 30; runs++ {
					end = w.run(t, []string{"ab", "ba"}[orders>>min(runs, 3)&1])
				}

				if end != "done" || runs > 5 || w.made["a"] != 1 || w.made["b"] != 1 {
					t.Errorf("%s after %q, orders %04b: %q after %d runs, with %v", format, first, orders, end, runs, w.made)
				}
				if w.swapped {
					t.Errorf("%s after %q, orders %04b: a call has got the other's result", format, first, orders)
				}
			}
		}
	}
}

// A program means three calls, and takes any order in each run. If it has one text, or numbers its orders in all its texts, it ends,
// and each call gets its own result. Any other may be refused, but never ends without having made each call once.
func TestSeedsOfProgramsThatReword(t *testing.T) {
	const numbered = 4
	texts := []string{
		`{"memo":"pay order %s1 at %d"}`, `{"memo":"refund %s1, as agreed at %d"}`, `{"memo":"%[2]d: 20 for %[1]s1"}`, `{"memo":"pay %[1]s1"}`,
		`{"memo":"pay order %s at %d"}`, `{"memo":"give %[1]s the money back"}`,
	}
	for seed := range uint64(600) {
		draw := rand.New(rand.NewPCG(seed, 0))
		w := &work{format: texts[draw.IntN(len(texts))], now: 100, made: map[string]int{}}
		own := [][]string{{w.format}, texts[:numbered], texts}[seed%3]
		w.reword = func(string) string { return own[draw.IntN(len(own))] }
		first := "a b c"[:1+2*draw.IntN(3)] + []string{"", "?", "-"}[draw.IntN(3)]
		w.crash(first)

		var end string
		for runs := 0; end == "" && runs < 100; runs++ {
			end = w.run(t, []string{"abc", "acb", "bac", "bca", "cab", "cba"}[draw.IntN(6)])
		}

		once := maps.Equal(w.made, map[string]int{"a": 1, "b": 1, "c": 1})
		twice := slices.Max(slices.Collect(maps.Values(w.made))) > 1
		if twice || end == "" || (end == "done" && !once) {
			t.Errorf("seed %d, after %q: it ends with %q, and has made %v", seed, first, end, w.made)
		}
		if len(own) <= numbered && (end != "done" || w.swapped) {
			t.Errorf("seed %d, %d texts, after %q: it ends with %q; results are swapped: %t", seed, len(own), first, end, w.swapped)
		}
	}
}

func TestAProgramWithTwoTextsEnds(t *testing.T) {
	for _, first := range []string{"a b", "a b?", "a b-"} {
		w := &work{made: map[string]int{}}
		w.reword = func(deed string) string {
			return map[string]string{"a": `{"memo":"%.0srefund order 41 at %d"}`, "b": `{"memo":"%.0sfee of 5 for order 41 at %d"}`}[deed]
		}
		w.crash(first)

		for runs := 1; w.run(t, "ab") != "done"; runs++ {
			if runs > 4 {
				t.Fatalf("after %q it does not finish", first)
			}
		}
		if w.swapped || w.made["a"] != 1 || w.made["b"] != 1 {
			t.Errorf("after %q it has made %v; results are swapped: %t", first, w.made, w.swapped)
		}
	}
}

// The second number is the time in one text, and the order in another.
func TestATimeInOneTextHidesNoOrderInAnother(t *testing.T) {
	w := &work{format: `{"memo":"%.0srefund order 41 at %d"}`, made: map[string]int{}}
	w.crash("a")
	w.format = `{"memo":"fee of 5 for order 4%[1]s"}`
	w.crash("b")
	w.format = `{"memo":"%.0srefund order 41 at %d"}`
	w.run(t, "a")

	earlier := tool.NewEarlier(tool.Run{}, w.calls, w.wording)
	if m := earlier.Take(t.Context(), payTool, []byte(`{"memo":"fee of 5 for order 4c"}`)); len(w.wording) == 0 || len(m.Open) == 0 {
		t.Errorf("with the wording %v, another order's fee is %s", w.wording, verdict(m))
	}
}

// One refund was made, and a person says so. If that confirmed the call without an answer, two results would stand for it.
func TestADenialLeavesNoResultOver(t *testing.T) {
	past := func(memo string, at int64, value string) tool.Past {
		p := tool.Past{Tool: "pay", Args: fmt.Appendf(nil, `{"memo":%q}`, memo), At: time.Unix(at, 0), Outcome: events.CallUnknown}
		p.Same = tool.SameCall("pay", p.Args)
		if value != "" {
			p.Outcome = events.CallMade
			p.Value = []byte(value)
		}

		return p
	}

	for name, c := range map[string]struct {
		calls  []tool.Past
		denied []string
	}{
		"approved in its place": {[]tool.Past{past("a refund, please", 1, ""), past("pay it back", 2, "1")}, []string{"a refund, now"}},
		"in its first words":    {[]tool.Past{past("a refund, please", 1, ""), past("pay it back", 2, "1")}, []string{"a refund, please", "a refund"}},
		"in another's manner":   {[]tool.Past{past("refund", 1, "1"), past("fee, as we have agreed", 2, "")}, []string{"refund, as we have agreed"}},
		"with fewer numbers":    {[]tool.Past{past("refund 20", 1, "1"), past("pay the fee", 2, "")}, []string{"refund 20 now", "pay the money back"}},
		"with another's verb":   {[]tool.Past{past("refund 41", 1, "1"), past("pay 42", 2, "")}, []string{"pay 41"}},
		"in another's place":    {[]tool.Past{past("step 1 of run 1: 41", 1, "1"), past("step 2 of run 2: 42", 2, "")}, []string{"step 2 of run 2: 41"}},
		"in another's template": {[]tool.Past{past("refund Ann", 1, "1"), past("20 for order 7", 2, "")}, []string{"30 for order 9"}},
		"in another's words":    {[]tool.Past{past("refund", 1, "1"), past("pay the fee", 2, "")}, []string{"pay the money back"}},
	} {
		var wording tool.Wording
		calls := c.calls
		for _, memo := range c.denied {
			denied := past(memo, 3, "")
			q := wording.Question(calls, denied)
			if bytes.Contains(q.Args, []byte("fee")) && !bytes.Equal(q.Args, denied.Args) { // the person would approve it
				break
			}
			wording, calls = wording.Deny(calls, slices.IndexFunc(calls, q.Repeats.Is), q.Guessed, denied)
		}

		if slices.ContainsFunc(calls, func(p tool.Past) bool { return p.Outcome == events.CallMade && p.Value == nil }) {
			t.Errorf("%s: the call without an answer counts as made", name)
		}
	}
}

// The call has moved to the line and the slot of another, which was never made.
func TestADenialConfirmsNoCallByItsPlace(t *testing.T) {
	w := &work{made: map[string]int{}}
	w.reword = func(string) string {
		return fmt.Sprintf(`{"order":%%[1]q,"line":%d,"slot":%[1]d}`, min(w.now, 2))
	}
	w.crash("a b-")

	for runs := 0; w.run(t, "ab") == "" && runs < 30; {
		runs++
	}
	if w.made["a"] != 1 || w.made["b"] != 1 {
		t.Errorf("it has made %v", w.made)
	}
}

// A person who looked for the first words would not find them, and would approve a second payment.
func TestNobodyIsAskedAboutACallThatAnApprovedOneHasReplaced(t *testing.T) {
	w := &work{format: `{"order":"4%s","memo":"so sorry, at %d"}`, made: map[string]int{}}
	w.crash("a-")
	w.format = `{"order":"4%s","memo":"at %d, 5 days late, as we have agreed"}`
	w.crash("a")
	w.format = `{"order":"4%s","memo":"so sorry, at %d"}`

	call := w.call("a")
	if q := (tool.Wording{"pay": {{Argument: "memo"}}}).Question(w.calls, call); !bytes.Equal(q.Args, call.Args) || !q.Repeats.Is(w.calls[1]) {
		t.Errorf("the question is about %s, as a repeat of %s", q.Args, q.Repeats.Args)
	}
}

// Otherwise a denial would add a result to the one that the call already has.
func TestADenialMeansACallWithAResultWhereItCan(t *testing.T) {
	w := &work{format: `{"memo":"pay %s at %d"}`, made: map[string]int{}}
	w.crash("a")
	lost := tool.Past{Tool: "pay", Outcome: events.CallMade}
	if q := w.wording.Question([]tool.Past{lost, w.calls[0]}, w.call("a")); !q.Repeats.Is(w.calls[0]) {
		t.Errorf("beside a call without arguments, it means %+v", q.Repeats)
	}

	w.wording = tool.Wording{"pay": {{Argument: "memo"}, timeInMemo}}
	earlier := tool.NewEarlier(tool.Run{}, w.calls, w.wording)
	earlier.Take(t.Context(), payTool, w.call("b").Args)
	call := tool.Past{Tool: "pay", Args: []byte(`{"memo":"pay a","urgent":true}`)}
	if q := w.wording.Question(earlier.Take(t.Context(), payTool, call.Args).Open, call); !q.Repeats.Is(w.calls[0]) {
		t.Errorf("once another call has taken the result, it means %+v", q.Repeats)
	}
}

// Only free words tell these calls apart, so no result can be handed out with certainty.
func TestAGuessHandsOutNoResult(t *testing.T) {
	w := &work{format: `{"memo":"pay %[1]s"}`, made: map[string]int{}}
	w.crash("a b")

	earlier := tool.NewEarlier(tool.Run{}, w.calls, tool.Wording{"pay": {{Argument: "memo"}}})
	for _, args := range []string{`{"memo":"pay the money, as for b, to A"}`, `{"memo":"pay b"}`} { // the first takes the second's record
		if m := earlier.Take(t.Context(), payTool, []byte(args)); !m.Confirmed {
			t.Errorf("the call %s gets %s", args, verdict(m))
		}
	}
}

// A question has the earlier call's arguments only after a denial, and only while no later call may have taken its place.
func TestWhichCallAPersonIsAskedAbout(t *testing.T) {
	for _, c := range []struct {
		first   string
		wording tool.Wording
		own     bool
	}{
		{"a b?", nil, false},
		{"a b?", tool.Wording{"pay": {{Argument: "memo"}}}, true},
		{"b? a", tool.Wording{"pay": {{Argument: "memo"}}}, false},
	} {
		w := &work{format: `{"memo":"order 4%s at %d"}`, made: map[string]int{}}
		w.crash(c.first)

		q := c.wording.Question(w.calls, w.call("a"))
		if own := bytes.Contains(q.Args, []byte("4b")); own != c.own {
			t.Errorf("after %q and with the wording %v, a person is asked about %s", c.first, c.wording, q.Args)
		}
	}
}

func TestCallsInAnotherOrderGetTheirOwnResults(t *testing.T) {
	w := &work{format: inOne, made: map[string]int{}}
	w.crash("a b")

	earlier := tool.NewEarlier(tool.Run{}, w.calls, tool.Wording{"pay": {{Argument: "data"}, {Argument: "data", Number: 1, After: "at"}}})
	if got := verdict(earlier.Take(t.Context(), payTool, w.call("b").Args)); got != "b" {
		t.Errorf("the second call gets %s", got)
	}
}

func TestWhatACallInOtherWordsGets(t *testing.T) {
	w := &work{format: apart, made: map[string]int{}}
	w.crash("a b?")
	earlier := func() *tool.Earlier {
		return tool.NewEarlier(tool.Run{}, w.calls, tool.Wording{"pay": {timeInMemo, {Argument: "order"}}})
	}

	if got := verdict(earlier().Take(tool.Confirmed(t.Context()), payTool, w.call("a").Args)); got != "made" {
		t.Errorf("a confirmed call is %s", got)
	}
	if got := verdict(earlier().Take(t.Context(), payTool, w.calls[1].Args)); got != "asks2" {
		t.Errorf("the exact repeat of a call without a result is %s", got)
	}
	if got := verdict(tool.NewEarlier(tool.Run{}, w.calls, tool.Wording{"pay": {timeInMemo}}).Take(t.Context(), payTool, w.call("b").Args)); got != "asks2" {
		t.Errorf("its repeat in other words is %s", got)
	}
	if got := verdict(earlier().Take(t.Context(), tool.Tool{Name: "ship", Outside: true}, w.call("a").Args)); got != "made" {
		t.Errorf("a call of another tool is %s", got)
	}
	if value := earlier().Made(t.Context(), payTool, w.call("a").Args).Value; string(value) != "a" {
		t.Errorf("one that now needs approval gets %q", value)
	}
	if value := earlier().Made(tool.Confirmed(t.Context()), payTool, w.call("a").Args).Value; value != nil {
		t.Errorf("a confirmed call that needs approval gets %q", value)
	}
	if value := earlier().Made(t.Context(), payTool, w.calls[1].Args).Value; value != nil {
		t.Errorf("the exact repeat of a call without a result gets %q while it waits", value)
	}
}

// The person denies a call that was not made, so another call asks for the same result in each run.
func TestDenialsThatDoNotHelpEndInARefusal(t *testing.T) {
	w := &work{format: `{"data":"%.0s%d"}`, made: map[string]int{"b": 1}}
	w.crash("a")

	var end string
	for runs := 0; end == "" && runs < 30; runs++ {
		end = w.run(t, "ab")
	}
	if end != "refused" {
		t.Errorf("it ends with %q", end)
	}
}

// A restore leaves no arguments, and neither does the mail of another customer.
func TestADenialConfirmsACallWithoutArguments(t *testing.T) {
	lost := tool.Past{Tool: "pay", Outcome: events.CallMade}
	for _, before := range [][]tool.Past{{lost}, {lost, lost}} {
		w := &work{format: apart, calls: before, made: map[string]int{"a": 1, "b": len(before) - 1}}
		for runs := 1; w.run(t, "ab") != "done"; runs++ {
			if runs > 4 {
				t.Fatalf("after %d calls it does not finish", len(before))
			}
		}

		if w.made["a"] != 1 || w.made["b"] != 1 || !slices.Equal(w.wording["pay"], []tool.Part{timeInMemo}) {
			t.Errorf("it has made %v, and the wording is %v", w.made, w.wording)
		}
	}
}
