package evidence_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/archive/evidence"
	shop "github.com/seat-tenure/tenure/internal/history/archive/evidence/evidencetest"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

func check(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

// A job's second call is found although it is in another segment, and a legal later chapter does not hide it.
func TestAuditJudgesEachChapterAsAWhole(t *testing.T) {
	a := shop.New(t)
	a.Add(shop.Refund(1), shop.Outcome(1, events.CallMade))
	a.Flush()
	second := shop.Refund(2)
	second.Approval = shop.Refund(1).Approval
	a.Add(second, shop.Outcome(2, events.CallMade))
	a.Flush()
	a.Begin(shop.Second)
	a.Flush()

	r, err := evidence.Audit(t.Context(), a.Open(), nil)
	check(t, err)
	if r.ViolationCount != 1 || r.Violations[0].Rule != audit.RuleApproval || !strings.Contains(r.Violations[0].Message, shop.First) {
		t.Errorf("got %v, want one violation of an approval in %s", r.Violations, shop.First)
	}
	if r.Seats != 1 || r.Calls != 2 || len(r.Chapters) != 2 {
		t.Errorf("got %+v, want 1 seat, 2 calls and 2 chapters", r)
	}
	if limits := fmt.Sprint(r.Checked, r.Unchecked); strings.Contains(limits, "not signed") || strings.Contains(limits, "due time") {
		t.Errorf("the limits are those of an export:\n%s", limits)
	}
}

// Calls agrees with a plain list, whatever the order of the events, and although a second chapter repeats some.
func TestCallsJoinsEventsInAnyOrder(t *testing.T) {
	outcomeOf := func(order int) events.CallOutcome {
		return []events.CallOutcome{events.CallMade, events.CallRefused, "unknown"}[order%3]
	}
	for seed := range uint64(2) {
		var all []events.Event
		orders := map[string]int{} // by run
		for order := range 24 {
			orders[shop.Refund(order).Run] = order
			all = append(all, shop.Refund(order), shop.Refund(order))
			if outcomeOf(order) != "unknown" {
				all = append(all, shop.Outcome(order, outcomeOf(order)))
			}
		}
		rand.New(rand.NewPCG(seed, 0)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })

		var newestFirst []string
		for _, e := range all {
			if call, is := e.(events.CallAttested); is {
				line := call.Run + " " + strings.ToUpper(string(outcomeOf(orders[call.Run])))
				if !slices.Contains(newestFirst, line) {
					newestFirst = slices.Insert(newestFirst, 0, line)
				}
			}
		}

		a := shop.New(t)
		for segment := range slices.Chunk(all, 11) {
			a.Add(segment...)
			a.Flush()
		}
		a.Begin(shop.Second)
		a.Add(all[:20]...)
		a.Flush()
		t.Run(fmt.Sprint(seed), func(t *testing.T) { checkLists(t, a, newestFirst) })
	}
}

// A holder that gets no answer to its attestation concludes the call at once, so the refusal can be stored first.
// Another outcome can only be followed by a copy of its attestation.
func TestCallsEndsACallWhoseOutcomeCameFirst(t *testing.T) {
	for _, outcome := range []events.CallOutcome{events.CallRefused, events.CallMade, events.CallFailed} {
		a := shop.New(t)
		a.Add(shop.Outcome(1, outcome))
		a.Flush()
		a.Add(shop.Refund(1))
		a.Flush()

		list, err := evidence.Calls(t.Context(), a.Open(), evidence.CallQuery{Seat: shop.Seat, Limit: 9})
		check(t, err)
		if len(list.Calls) != 1 {
			t.Fatalf("%s: got %+v, want one call", outcome, list.Calls)
		}

		call := list.Calls[0]
		if call.Outcome != strings.ToUpper(string(outcome)) || call.Ended == nil || !call.Ended.Equal(call.Began) {
			t.Errorf("%s: got %s from %v to %v, want that outcome, and an end at the beginning", outcome, call.Outcome, call.Began, call.Ended)
		}
	}
}

func checkLists(t *testing.T, a *shop.Archive, newestFirst []string) {
	t.Helper()
	for _, outcome := range []string{"", "MADE", evidence.Unknown} {
		want := slices.DeleteFunc(slices.Clone(newestFirst), func(line string) bool { return !strings.HasSuffix(line, outcome) })
		for _, limit := range []int{1, len(want) - 1, len(want)} {
			q := evidence.CallQuery{Seat: shop.Seat, Outcome: outcome, Limit: limit}
			list, err := evidence.Calls(t.Context(), a.Open(), q)
			check(t, err)

			var got []string
			for _, call := range list.Calls {
				got = append(got, call.Run+" "+call.Outcome)
			}
			if !slices.Equal(got, want[:limit]) || list.More != (limit < len(want)) {
				t.Errorf("%q, at most %d: got %q (more: %t) of %q", outcome, limit, got, list.More, want)
			}
		}
	}
}

func TestExportIsAnOrdinaryOne(t *testing.T) {
	a := shop.New(t)
	for order := range 3 {
		a.Add(shop.Refund(order))
		a.Flush()
	}
	for tenures, want := range map[bool]uint64{false: 6, true: 4} {
		export, err := evidence.Choose(t.Context(), a.Open(), evidence.Choice{Tenures: tenures})
		check(t, err)
		var file bytes.Buffer
		chain, err := export.Write(t.Context(), &file)
		check(t, err)

		r, err := audit.Check(&file)
		check(t, err)
		if !r.OK() || r.Events != want || r.Chain != chain {
			t.Errorf("got %+v, want %d legal events with the chain %s", r, want, chain)
		}
	}
}

func TestExportNoticesARewriteBetweenItsPasses(t *testing.T) {
	a := shop.New(t)
	a.Flush()
	export, err := evidence.Choose(t.Context(), a.Open(), evidence.Choice{})
	check(t, err)

	a.Remove(shop.First, 1)
	a.Begin(shop.First)
	a.Flush()
	if _, err := export.Write(t.Context(), new(bytes.Buffer)); err == nil || !strings.Contains(err.Error(), "rewritten") {
		t.Errorf("got %v, want an error about the rewrite", err)
	}
}

// Of four jobs with a call in each chapter, one has the same call twice. Two have a first call that was refused, and one
// of those refusals was stored before its attestation.
func TestAuditNotesACallRepeatedAfterARestore(t *testing.T) {
	again := func(order int) events.CallAttested {
		call := shop.Refund(order + 100)
		call.Approval = shop.Refund(order).Approval
		return call
	}
	a := shop.New(t)
	a.Add(shop.Refund(1), shop.Refund(2), shop.Outcome(2, events.CallRefused), shop.Refund(3))
	a.Add(shop.Outcome(4, events.CallRefused), shop.Refund(4))
	a.Flush()
	a.Begin(shop.Second)
	a.Add(shop.Refund(1), again(2), again(3), again(3), again(4))
	a.Flush()

	r, err := evidence.Audit(t.Context(), a.Open(), nil)
	check(t, err)
	if !r.OK() || r.NoteCount != 1 || r.Notes[0].Rule != evidence.NoteRepeated || !strings.Contains(r.Notes[0].Message, again(3).Approval.Job) {
		t.Errorf("got %v and %v, want one note on the third job", r.Violations, r.Notes)
	}
}

func TestAuditRefusesAnotherFleetsChapter(t *testing.T) {
	a := shop.New(t)
	a.Flush()
	a.Founded = shop.At(-1)
	a.Begin(shop.Second)
	a.Flush()

	r, err := evidence.Audit(t.Context(), a.Open(), nil)
	check(t, err)
	if r.ViolationCount != 1 || !strings.Contains(r.Violations[0].Message, "another fleet") {
		t.Errorf("got %v, want a violation for the other fleet", r.Violations)
	}

	if _, err := evidence.Calls(t.Context(), a.Open(), evidence.CallQuery{}); err == nil || !strings.Contains(err.Error(), "another fleet") {
		t.Errorf("listing the calls of two fleets: %v", err)
	}
}

func TestCallsGoesOnAfterDamage(t *testing.T) {
	a := shop.New(t)
	a.Add(shop.Refund(1))
	a.Last().Data = nil
	a.Flush()
	a.Add(shop.Refund(2))
	a.Flush()

	expect := func(damage string) {
		list, err := evidence.Calls(t.Context(), a.Open(), evidence.CallQuery{Seat: shop.Seat, Limit: 9})
		if err != nil || len(list.Calls) != 1 || !strings.Contains(list.Damage, damage) {
			t.Errorf("got %+v, %v; want the second call, and %q", list, err, damage)
		}
	}
	expect("position 4")
	a.Remove(shop.First, 1)
	expect("missing")
}

// The first chapter is off from minute 4 to 5, and ends at 5:30. The second is restored at 7 from a backup of minute 3.
func TestCallsNamesGaps(t *testing.T) {
	a := shop.New(t)
	a.Add(a.Revision(2, ""), a.Revision(3, "archive: {}"))
	a.Flush()
	a.Begin(shop.Second)
	for range 3 {
		a.Renew()
	}
	a.Add(events.StreamMarked{Stream: events.StreamFleet, Marker: "m-2", CreatedAt: a.Founded.Format(time.RFC3339)})
	a.Last().Header.Set(events.HeaderActor, events.RestoreActor)
	a.Flush()

	for want, q := range map[string]evidence.CallQuery{
		"[from 04:00 to 05:00 from 05:30 to 07:00 from 07:30 on]": {},
		"[]":                    {Since: new(shop.At(2)), Until: new(shop.At(4))},
		"[from 00:00 to 01:00]": {Since: new(shop.At(0)), Until: new(shop.At(1))},
		"[from 05:30 to 06:00]": {Since: new(shop.At(5)), Until: new(shop.At(6))},
		"[from 09:00 on]":       {Since: new(shop.At(9))},
	} {
		q.Seat = shop.Seat
		q.Limit = 1
		list, err := evidence.Calls(t.Context(), a.Open(), q)
		check(t, err)
		if got := strings.NewReplacer("2026-03-01T08:", "", "Z", "").Replace(fmt.Sprint(list.Gaps)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
