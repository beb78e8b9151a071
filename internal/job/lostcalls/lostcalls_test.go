package lostcalls_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/lostcalls"
)

var (
	key      = []byte("key")
	restored = time.Date(2026, 3, 4, 9, 0, 0, 0, time.UTC)
	earlier  = restored.Add(-time.Hour)
	later    = restored.Add(time.Hour)
)

func attested(run string, work lostcalls.Work, kept string) events.CallAttested {
	return events.CallAttested{CallRef: events.CallRef{Run: run, Number: 1}, Tool: "refund", Origins: work.Origins(key), WorkKey: work.Key, Arguments: []byte(kept)}
}

func refund(run string, work lostcalls.Work, kept string) lostcalls.Call {
	return lostcalls.CallOf(attested(run, work, kept), earlier, events.CallMade, key)
}

func stored(calls ...lostcalls.Call) lostcalls.Calls {
	return lostcalls.NewCalls(lostcalls.Pages(calls, restored)...)
}

func mail(began time.Time, ids ...string) lostcalls.Work {
	return lostcalls.Work{Mail: ids, Began: began}
}

func relayed(began time.Time, id string, hops int) lostcalls.Work {
	return lostcalls.Work{Mail: []string{id}, Began: began, Baggage: []events.Baggage{{Chain: "c", Hops: hops}}}
}

func TestWhichWorkACallCountsFor(t *testing.T) {
	batch := refund("r", mail(earlier, "a", "b"), "")
	colleague := refund("r", relayed(earlier, "a", 1), "")
	released := refund("r", lostcalls.Work{Key: lostcalls.Keyed(key, events.DigestAll("a"))}, "")
	untied := refund("r", lostcalls.Work{}, "")

	for name, c := range map[string]struct {
		call lostcalls.Call
		work lostcalls.Work
		want string
	}{
		"a part of the batch":           {batch, mail(earlier, "b"), "made"},
		"a larger batch":                {batch, mail(earlier, "a", "b", "c"), "made"},
		"other mail":                    {batch, mail(earlier, "c"), ""},
		"delivered again":               {batch, mail(later, "a"), "made"},
		"the id is used again":          {batch, mail(restored.AddDate(0, 0, 8), "a"), ""},
		"sent again as it was":          {colleague, relayed(later, "a", 1), "made"},
		"sent again in other words":     {colleague, relayed(later, "z", 1), "unknown"},
		"the restore's clock was ahead": {colleague, relayed(earlier, "z", 1), "unknown"},
		"deeper in the chain":           {colleague, relayed(later, "z", 3), ""},
		"attested without origins":      {released, mail(later, "a", "b"), "made"},
		"untied, for open work":         {untied, mail(earlier, "c"), "unknown"},
		"untied, for new work":          {untied, mail(later, "c"), ""},
	} {
		got := ""
		for _, p := range stored(c.call, c.call).Before(c.work, key) {
			got += string(p.Outcome)
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestOwnCallsLeaveTheRestOfABatchGuarded(t *testing.T) {
	calls := stored(refund("own", mail(earlier, "a"), `{"order":"x"}`), refund("relayed", relayed(earlier, "b", 1), `{"order":"y"}`))
	batch := relayed(later, "b in other words", 1)
	batch.Mail = append(batch.Mail, "a")

	if before := calls.Before(batch, key); len(before) != 2 || !before[1].Resembles(json.RawMessage(`{"order":"y"}`)) {
		t.Errorf("got %v", before)
	}
}

func TestCallsOfOtherWorkShareARecord(t *testing.T) {
	calls := stored(refund("1", lostcalls.Work{}, `{"order":"x"}`), refund("2", lostcalls.Work{}, `{"order":"y"}`))
	if before := calls.Before(mail(earlier, "a"), key); len(before) != 1 || !before[0].Resembles(json.RawMessage(`{"order":"x"}`)) {
		t.Errorf("got %v", before)
	}
}

func TestALaterRestoreDoesNotTieAnUntiedCall(t *testing.T) {
	again := refund("r", mail(earlier, "a"), "")
	first := again
	first.Untied = true

	if before := stored(first, again).Before(mail(earlier, "a"), []byte("a newer key")); len(before) != 1 {
		t.Errorf("got %v", before)
	}
}

func TestKeptArgumentsTellCallsApart(t *testing.T) {
	work := mail(earlier, "a")
	calls := stored(refund("r", work, `{"eur":40,"order":"x"}`))

	for args, want := range map[string]bool{
		`{"order":"x","note":"sorry","eur":40}`: true,
		`{"order":"x","eur":40.0}`:              true,
		`{"order":"x","eur":41}`:                false,
		`{"order":"x"}`:                         false,
	} {
		if got := calls.Before(work, key)[0].Resembles(json.RawMessage(args)); got != want {
			t.Errorf("%s resembles the call: %t", args, got)
		}
		if _, got := calls.Similar("refund", json.RawMessage(args), later, key); got != want {
			t.Errorf("%s has a similar call: %t", args, got)
		}
	}
}

func TestACallWithUnknownArgumentsResemblesAny(t *testing.T) {
	work := mail(earlier, "a")
	changed := attested("r", work, `{"eur":30}`)
	changed.Approval.Changed = true

	for name, call := range map[string]lostcalls.Call{
		"none are kept":            refund("r", work, ""),
		"an approver changed them": lostcalls.CallOf(changed, earlier, events.CallMade, key),
		"the backup lacks the key": lostcalls.CallOf(attested("r", work, `{"eur":30}`), earlier, events.CallMade, nil),
	} {
		args := json.RawMessage(`{"eur":40}`)
		if _, similar := stored(call).Similar("refund", args, later, key); !similar || !stored(call).Before(work, key)[0].Resembles(args) {
			t.Errorf("%s: the call is not found", name)
		}
		if _, similar := stored(call).Similar("refund", args, restored.AddDate(0, 0, 8), key); similar {
			t.Errorf("%s: the call still counts after a week", name)
		}
	}
}

func TestOnlyTheKeyConfirmsAGuessAtArguments(t *testing.T) {
	e := attested("r", mail(earlier, "a"), `{"customer":"zelda"}`)
	if lostcalls.CallOf(e, earlier, events.CallMade, key).Digest == lostcalls.CallOf(e, earlier, events.CallMade, []byte("other")).Digest {
		t.Error("the digest does not depend on the key")
	}
}

func TestPagesHaveEveryCallAndNoArgument(t *testing.T) {
	var calls []lostcalls.Call
	for i := range 3000 {
		calls = append(calls, refund(fmt.Sprint(i), mail(earlier, "zelda"), `{"order":"zelda"}`))
	}
	pages := lostcalls.Pages(calls, restored)
	if len(pages) < 2 {
		t.Fatalf("got %d pages", len(pages))
	}

	read := 0
	for _, page := range pages {
		data, err := json.Marshal(page)
		if err != nil || len(data) > 512<<10 || strings.Contains(string(data), "zelda") {
			t.Errorf("a page of %d bytes: %.200s, %v", len(data), data, err)
		}
		read += len(page.Calls)
	}
	if read != len(calls) {
		t.Errorf("the pages have %d calls", read)
	}
}
