package tool_test

import (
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
	wrong   []string // the answers that were not true
}

func (w *work) call(deed string) tool.Past {
	w.now++
	if w.reword != nil {
		w.format = w.reword(deed)
	}
	args := fmt.Appendf(nil, w.format, deed, w.now)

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
	answered := map[string]int{}
	for deed := range strings.SplitSeq(deeds, "") {
		p := w.call(deed)
		answered[deed]++

		switch m := earlier.Take(t.Context(), payTool, p.Args); {
		case m.Value != nil:
			if w.made[deed] < answered[deed] || (!m.Confirmed && string(m.Value) != deed) {
				w.wrong = append(w.wrong, fmt.Sprintf("%s got %s", p.Args, m.Value))
			}
		case m.Denied != nil:
			return "refused"
		case len(m.Open) == 0:
			w.make(deed, p)
		case w.made[deed] < answered[deed]: // the person approves
			w.calls = slices.DeleteFunc(w.calls, func(old tool.Past) bool { return old.Same == p.Same && old.Value == nil })
			w.make(deed, p)

			return ""
		default:
			_, closed := earlier.Left()
			w.deny(p, w.wording.IfDenied(p, m.Open, closed))

			return ""
		}
	}

	return "done"
}

func (w *work) deny(p tool.Past, d *tool.Denial) {
	if d == nil {
		p.Outcome = events.CallRefused
		w.calls = append(w.calls, p)

		return
	}

	w.wording, w.calls = w.wording.Deny(*d, w.calls)
}

// finish runs the program until it ends, with the deeds that order gives for each run.
func (w *work) finish(t *testing.T, order func(run int) string) (end string, runs int) {
	for ; end == "" && runs < 100; runs++ {
		end = w.run(t, order(runs))
	}

	return end, runs
}

func always(deeds string) func(int) string { return func(int) string { return deeds } }

// The deed has an argument of its own, or shares one with the time.
const apart, inOne = `{"order":%q,"memo":"at %d"}`, `{"to":"sink","data":"order 4%s at %d"}`

// A program means two calls, and each of its first four runs takes either order. Both are made once, and each gets its own result.
func TestAProgramThatRewordsMakesEachCallOnce(t *testing.T) {
	for _, format := range []string{
		apart, inOne,
		`{"data":{"at":"2027-01-09T11:05:%02[2]d.5Z","order":"A-17%[1]s","trace":"%08[2]d-abcd-41d4-a716-446655440000"}}`,
		`{"file":"invoice-4%s-2027%d.pdf"}`, `{"text":"订单4%s于12:%02d"}`, `{"text":"[%[2]d] Refund order 4%[1]s with 12.50"}`,
		`{"text":"pay %s 10 at 10%d"}`, `{"ref":"order%sT%d"}`,
	} {
		for _, first := range []string{"a", "a?", "a-", "a b", "a b?", "a b-"} {
			for orders := range 1 << 4 {
				w := &work{format: format, made: map[string]int{}}
				w.crash(first)

				end, runs := w.finish(t, func(run int) string { return []string{"ab", "ba"}[orders>>min(run, 3)&1] })
				once := maps.Equal(w.made, map[string]int{"a": 1, "b": 1})
				if end != "done" || runs > 8 || !once || w.wrong != nil {
					t.Errorf("%s after %q, orders %04b: %q after %d runs, with %v; wrong: %q", format, first, orders, end, runs, w.made, w.wrong)
				}
			}
		}
	}
}

func TestOneDenialGetsAProgramPastATimestamp(t *testing.T) {
	for _, format := range []string{apart, inOne} {
		w := &work{format: format, made: map[string]int{}}
		w.crash("a b c d e")

		if end, runs := w.finish(t, always("edcba")); end != "done" || runs != 2 || w.wrong != nil {
			t.Errorf("%s: %q after %d runs; wrong: %q", format, end, runs, w.wrong)
		}
	}
}

// The run has repeated the fee exactly, so the denied call cannot be that.
func TestAClosedCallWithAnotherTextCostsNoFurtherDenial(t *testing.T) {
	w := &work{made: map[string]int{}}
	w.reword = func(deed string) string { return map[string]string{"a": `{"memo":"fee %[1]s"}`, "b": apart}[deed] }
	w.crash("a b")

	if end, runs := w.finish(t, always("ab")); end != "done" || runs != 2 || w.wrong != nil {
		t.Errorf("%q after %d runs; wrong: %q", end, runs, w.wrong)
	}
}

// A program means three calls, and takes any order and any of its texts in each run. The texts name a deed by a number, by a word,
// or in both ways. Whatever they are, each answer is true, and the program ends. With one text, it is never refused.
func TestSeedsOfProgramsThatReword(t *testing.T) {
	texts := []string{
		`{"memo":"pay order %s1 at %d"}`, `{"memo":"refund %s1, as agreed at %d"}`, `{"memo":"%[2]d: 20 for %[1]s1"}`, `{"memo":"pay %[1]s1"}`,
		`{"memo":"pay order %s at %d"}`, `{"memo":"give %[1]s the money back"}`, `{"memo":"pay 20 to %[1]s"}`, `{"order":"%s1","line":%d}`,
	}
	for seed := range uint64(800) {
		draw := rand.New(rand.NewPCG(seed, 0))
		draw.Shuffle(len(texts), func(i, j int) { texts[i], texts[j] = texts[j], texts[i] })
		own := texts[:1+seed%4]

		w := &work{now: 100, made: map[string]int{}, reword: func(string) string { return own[draw.IntN(len(own))] }}
		first := "a b c"[:1+2*draw.IntN(3)] + []string{"", "?", "-"}[draw.IntN(3)]
		w.crash(first)
		end, _ := w.finish(t, func(int) string { return []string{"abc", "acb", "bac", "bca", "cab", "cba"}[draw.IntN(6)] })

		once := maps.Equal(w.made, map[string]int{"a": 1, "b": 1, "c": 1})
		safeStop := end == "refused" && len(own) > 1
		if w.wrong != nil || (!safeStop && (end != "done" || !once)) {
			t.Errorf("seed %d, after %q, with %q: it ends with %q, and has made %v; wrong: %q", seed, first, own, end, w.made, w.wrong)
		}
	}
}

func TestAProgramWithATextForEachCallEnds(t *testing.T) {
	for _, fee := range []string{`{"memo":"%.0sfee of 5 for order 41 at %d"}`, `{"memo":"%.0[1]sfee for order 41"}`} {
		for _, first := range []string{"a b", "a b?", "a b-"} {
			w := &work{made: map[string]int{}}
			w.reword = func(deed string) string {
				return map[string]string{"a": `{"memo":"%.0srefund order 41 at %d"}`, "b": fee}[deed]
			}
			w.crash(first)

			end, runs := w.finish(t, always("ab"))
			once := maps.Equal(w.made, map[string]int{"a": 1, "b": 1})
			if end != "done" || runs > 6 || !once || w.wrong != nil {
				t.Errorf("%s after %q: %q after %d runs, with %v; wrong: %q", fee, first, end, runs, w.made, w.wrong)
			}
		}
	}
}

// The first call was made, and the second, which is alike, may have been. A denial of the first says nothing about the second.
func TestAProgramMayMeanTwoCallsThatAreAlike(t *testing.T) {
	for _, later := range []string{apart, `{"order":%q,"memo":"again%.0[1]s"}`} {
		for _, first := range []string{"a", "a a", "a a?", "a a-", "b a", "b a a-"} {
			w := &work{format: apart, made: map[string]int{}}
			w.crash(first)
			w.format = later

			if end, _ := w.finish(t, always("aab")); end == "" || w.wrong != nil || (later == apart && end != "done") {
				t.Errorf("%s after %q: it ends with %q, and has made %v; wrong: %q", later, first, end, w.made, w.wrong)
			}
		}
	}
}

// The denial of the first call could mean either earlier one. Both are then used up, so the third call has no result left.
func TestARunGetsNoMoreAnswersThanCallsWereMade(t *testing.T) {
	w := &work{format: `{"memo":"pay %[1]s"}`, made: map[string]int{}}
	w.crash("a b")
	w.format = `{"memo":"refund %[1]s"}`
	w.run(t, "a")

	earlier := tool.NewEarlier(tool.Run{}, w.calls, w.wording)
	earlier.Take(t.Context(), payTool, w.call("a").Args)
	earlier.Take(t.Context(), payTool, w.calls[0].Args)
	if m := earlier.Take(t.Context(), payTool, w.calls[1].Args); len(m.Open) == 0 {
		t.Errorf("the third call gets %s", verdict(m))
	}
}

// After each of these denials, the last call is about other orders.
func TestADenialLoosensNoOrder(t *testing.T) {
	for _, args := range [][3]string{
		{`{"orders":[41,42]}`, `{"orders":[42,41]}`, `{"orders":[43,44]}`},
		{`{"ref":"A41T1205"}`, `{"ref":"A41T1206"}`, `{"ref":"A42T1207"}`},
		{`{"ref":"41:1205"}`, `{"ref":"41:1206"}`, `{"ref":"42:1207"}`},
	} {
		made := []tool.Past{{Tool: "pay", Args: []byte(args[0]), Same: "first", Outcome: events.CallMade, Value: []byte("1")}}
		wording := tool.Wording{*tool.Wording{}.IfDenied(tool.Past{Tool: "pay", Args: []byte(args[1])}, made, nil)}

		for i, want := range []string{"1", "1", "asks1"} {
			if got := verdict(tool.NewEarlier(tool.Run{}, made, wording).Take(t.Context(), payTool, []byte(args[i]))); got != want {
				t.Errorf("%s gets %s, want %s", args[i], got, want)
			}
		}
	}
}

// The call has moved to the line and the slot of another, which was never made.
func TestADenialConfirmsNoCallByItsPlace(t *testing.T) {
	w := &work{made: map[string]int{}}
	w.reword = func(string) string {
		return fmt.Sprintf(`{"order":"4%%[1]s","line":%d,"slot":%[1]d}`, min(w.now, 2))
	}
	w.crash("a b-")

	if end, _ := w.finish(t, always("ab")); end != "done" || w.made["a"] != 1 || w.made["b"] != 1 || w.wrong != nil {
		t.Errorf("it ends with %q, and has made %v; wrong: %q", end, w.made, w.wrong)
	}
}

// The first try was not made, so a person approved it in other words. If a denial confirmed the first too, lists would have both.
func TestADenialConfirmsNoCallThatAnotherMayHaveReplaced(t *testing.T) {
	w := &work{format: `{"memo":"pay %[1]s"}`, made: map[string]int{}}
	w.crash("a-")
	w.format = `{"memo":"refund %[1]s"}`
	w.crash("a")
	w.format = `{"memo":"pay %[1]s"}`

	if end, _ := w.finish(t, always("a")); end != "done" || w.calls[0].Outcome != events.CallUnknown {
		t.Errorf("it ends with %q, and the first try is %s", end, w.calls[0].Outcome)
	}
}

// One call of each pair was not made. Its neighbour is an equal call, or another that began at the same moment.
func TestADenialConfirmsNoCallBesideTheOneThatWasMade(t *testing.T) {
	for _, first := range []string{"a a-", "b- a"} {
		w := &work{format: `{"memo":"pay %[1]s"}`, made: map[string]int{}}
		w.crash(first)
		w.calls[1].At = w.calls[0].At
		w.format = `{"memo":"refund %[1]s"}`
		w.run(t, "a")

		if !slices.ContainsFunc(w.calls, func(p tool.Past) bool { return p.Outcome == events.CallUnknown }) {
			t.Errorf("after %q, both calls count as made", first)
		}
	}
}

func TestWhatACallInOtherWordsGets(t *testing.T) {
	w := &work{format: apart, made: map[string]int{}}
	w.crash("a b?")
	w.run(t, "a")
	earlier := func() *tool.Earlier { return tool.NewEarlier(tool.Run{}, w.calls, w.wording) }

	for _, c := range []struct {
		name, want string
		got        tool.Match
	}{
		{"a repeat", "a", earlier().Take(t.Context(), payTool, w.call("a").Args)},
		{"a confirmed call", "made", earlier().Take(tool.Confirmed(t.Context()), payTool, w.call("a").Args)},
		{"the exact repeat of a call without a result", "asks2", earlier().Take(t.Context(), payTool, w.calls[1].Args)},
		{"its repeat in other words", "asks2", earlier().Take(t.Context(), payTool, w.call("b").Args)},
		{"another text", "asks2", earlier().Take(t.Context(), payTool, []byte(`{"order":"a","memo":"since 9"}`))},
		{"a further argument", "asks2", earlier().Take(t.Context(), payTool, []byte(`{"order":"a","memo":"at 9","fee":true}`))},
		{"a call of another tool", "made", earlier().Take(t.Context(), tool.Tool{Name: "ship", Outside: true}, w.call("a").Args)},
		{"a repeat that now needs approval", "a", earlier().Made(t.Context(), payTool, w.call("a").Args)},
		{"a confirmed call that needs approval", "made", earlier().Made(tool.Confirmed(t.Context()), payTool, w.call("a").Args)},
		{"an unknown call that needs approval", "made", earlier().Made(t.Context(), payTool, w.calls[1].Args)},
	} {
		if got := verdict(c.got); got != c.want {
			t.Errorf("%s gets %s, want %s", c.name, got, c.want)
		}
	}
}

func TestADeniedCallGetsTheResultOfTheOnlyCallThatItCanBe(t *testing.T) {
	for first, want := range map[string]string{"a": "a", "a b": "confirmed", "a?": "confirmed"} {
		w := &work{format: `{"order":%[1]q,"why":"broken"}`, made: map[string]int{}}
		w.crash(first)
		w.format = `{"order":%[1]q,"why":"it arrived broken"}`
		w.run(t, "a")

		m := tool.NewEarlier(tool.Run{}, w.calls, w.wording).Take(t.Context(), payTool, w.call("a").Args)
		if got := verdict(m); m.Confirmed != (want == "confirmed") || (!m.Confirmed && got != want) {
			t.Errorf("after %q it gets %s, want %s", first, got, want)
		}
	}
}

// Only free words could tell these calls apart, so no denial says anything about the next one.
func TestAProgramWithNewWordsInEachRunIsRefused(t *testing.T) {
	w := &work{made: map[string]int{}}
	w.reword = func(string) string {
		return `{"eur":90,"memo":"%[1]s, ` + strings.Repeat("so ", int(w.now)) + `sorry"}`
	}
	w.crash("a")

	if end, runs := w.finish(t, always("ab")); end != "refused" || runs > 15 || w.wrong != nil || w.made["a"] != 1 {
		t.Errorf("it ends with %q after %d runs, and has made %v; wrong: %q", end, runs, w.made, w.wrong)
	}
}

// The person denies a call that was not made, so another call asks for the same result in each run.
func TestDenialsThatDoNotHelpEndInARefusal(t *testing.T) {
	w := &work{format: `{"data":"%.0s%d"}`, made: map[string]int{"b": 1}}
	w.crash("a")

	if end, _ := w.finish(t, always("ab")); end != "refused" {
		t.Errorf("it ends with %q", end)
	}
}

// A restore leaves no arguments.
func TestAProgramGetsPastCallsWithoutArguments(t *testing.T) {
	lost := tool.Past{Tool: "pay", Outcome: events.CallMade}
	for _, before := range [][]tool.Past{{lost}, {lost, lost}} {
		w := &work{format: apart, calls: before, made: map[string]int{"a": 1, "b": len(before) - 1}}

		if end, runs := w.finish(t, always("ab")); end != "done" || runs > 6 || w.made["b"] != 1 || w.wrong != nil {
			t.Errorf("after %d calls it ends with %q in %d runs, and has made %v; wrong: %q", len(before), end, runs, w.made, w.wrong)
		}
	}
}
