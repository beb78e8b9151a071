package lost_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/lost"
)

var (
	key      = []byte("key")
	restored = time.Date(2026, 3, 4, 9, 0, 0, 0, time.UTC)
	earlier  = restored.Add(-time.Hour)
	later    = restored.Add(time.Hour)
)

func refund(run string, work lost.Work, kept string) lost.Call {
	e := events.CallAttested{CallRef: events.CallRef{Run: run, Number: 1}, Tool: "refund", Origins: work.Origins(key), WorkKey: work.Key, Arguments: []byte(kept)}
	c := lost.CallOf(e, earlier, events.CallMade)
	c.Restored = restored

	return c
}

func mail(began time.Time, ids ...string) lost.Work { return lost.Work{Mail: ids, Began: began} }

func relayed(began time.Time, id string, hops int) lost.Work {
	return lost.Work{Mail: []string{id}, Began: began, Baggage: []events.Baggage{{Chain: "c", Hops: hops}}}
}

func TestWhichWorkACallCountsFor(t *testing.T) {
	batch := refund("r", mail(earlier, "a", "b"), "")
	colleague := refund("r", relayed(earlier, "a", 1), "")
	released := refund("r", lost.Work{Key: lost.Keyed(key, events.DigestAll("a"))}, "")
	untied := refund("r", lost.Work{}, "")
	untied.Untied = true

	for name, c := range map[string]struct {
		call lost.Call
		work lost.Work
		want string
	}{
		"a part of the batch":           {batch, mail(earlier, "b"), "made"},
		"a larger batch":                {batch, mail(earlier, "a", "b", "c"), "made"},
		"other mail":                    {batch, mail(earlier, "c"), ""},
		"delivered again":               {batch, mail(later, "a"), "made"},
		"the id is used again":          {batch, mail(restored.AddDate(0, 0, 8), "a"), ""},
		"sent again as it was":          {colleague, relayed(later, "a", 1), "made"},
		"sent again in other words":     {colleague, relayed(later, "z", 1), "unknown"},
		"a sibling that is in a backup": {colleague, relayed(earlier, "z", 1), ""},
		"deeper in the chain":           {colleague, relayed(later, "z", 3), ""},
		"attested without origins":      {released, mail(later, "a", "b"), "made"},
		"untied, for open work":         {untied, mail(earlier, "c"), "unknown"},
		"untied, for new work":          {untied, mail(later, "c"), ""},
	} {
		got := ""
		for _, p := range lost.NewCalls([]lost.Call{c.call, c.call}).Before(c.work, key) {
			got += string(p.Outcome)
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestALaterRestoreDoesNotTieAnUntiedCall(t *testing.T) {
	again := refund("r", mail(earlier, "a"), "")
	first := again
	first.Untied = true

	if before := lost.NewCalls([]lost.Call{first, again}).Before(mail(earlier, "a"), []byte("a newer key")); len(before) != 1 {
		t.Errorf("got %v", before)
	}
}

func TestKeptArgumentsTellCallsApart(t *testing.T) {
	work := mail(earlier, "a")
	call := refund("r", work, `{"eur":40,"order":"x"}`)
	calls := lost.NewCalls([]lost.Call{call, refund("none", mail(earlier, "b"), "")})
	call.Approved = true
	approved := lost.NewCalls([]lost.Call{call})

	for args, want := range map[string]bool{
		`{"order":"x","note":"sorry","eur":40}`: true,
		`{"order":"x","eur":40.0}`:              true,
		`{"order":"x","eur":41}`:                false,
		`{"order":"x"}`:                         false,
	} {
		if got := calls.Before(work, key)[0].Resembles(json.RawMessage(args)); got != want {
			t.Errorf("%s resembles the call: %t", args, got)
		}
		if _, got := calls.Similar("refund", json.RawMessage(args), later); got != want {
			t.Errorf("%s has a similar call: %t", args, got)
		}
		if !approved.Before(work, key)[0].Resembles(json.RawMessage(args)) {
			t.Errorf("%s cannot be what an approver has changed", args)
		}
	}
}

func TestPagesHaveEveryCallAndNoArgument(t *testing.T) {
	var calls []lost.Call
	for i := range 3000 {
		calls = append(calls, refund(fmt.Sprint(i), mail(earlier, "zelda"), `{"order":"zelda"}`))
	}
	pages, err := lost.Pages(calls)
	if err != nil || len(pages) < 2 {
		t.Fatalf("got %d pages, %v", len(pages), err)
	}

	read := 0
	for _, page := range pages {
		var some []lost.Call
		if err := json.Unmarshal(page, &some); err != nil || len(page) > 512<<10 || strings.Contains(string(page), "zelda") {
			t.Errorf("a page of %d bytes: %.200s, %v", len(page), page, err)
		}
		read += len(some)
	}
	if read != len(calls) {
		t.Errorf("the pages have %d calls", read)
	}
}
