package review_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/review"
	"github.com/seat-tenure/tenure/projections"
)

// outcome names what a client does with a report.
func outcome(r review.Report) string {
	switch {
	case len(r.Stops) == 0:
		return "apply"
	case r.AskAgain():
		return "wait"
	}

	return "refuse"
}

func TestUncheckedChangesThatCouldStopASeat(t *testing.T) {
	const typo = "title: Desk, rules: [{tool: mcp__ordr, then: deny}]"
	inForce := strings.Replace(shop("approve: [mcp__order], secrets: {k: k}, title: Desk"), "[serve]", "[serve], env: {K: '${secret:k}'}", 1)
	frozen := review.Answer{Err: errors.New("timeout")}
	slowServer := review.Answer{Seats: map[string]review.Checked{"desk": {}}}

	for name, c := range map[string]struct {
		from, to string
		holder   review.Answer
		want     string
	}{
		"new entry":              {"title: Desk", typo, frozen, "wait"},
		"new entry, slow server": {"title: Desk", typo, slowServer, "wait"},
		"new program":            {"[sh]", "[bash]", frozen, "wait"},
		"new secret":             {"{k: k}", "{k: k, l: l}", frozen, "wait"},
		"new entry, new secret":  {"order], secrets: {k: k}", "ordr], secrets: {k: other}", slowServer, "refuse"},
		"certain mistake too":    {"[mcp__order]", "[mcp__new, api__refnd]", frozen, "refuse"},

		"title":            {"Desk", "Till", frozen, "apply"},
		"budget":           {"title: Desk", "budget: {turns: {day: 1}}", frozen, "apply"},
		"known entry":      {"title: Desk", "rules: [{tool: mcp__order, then: deny}]", frozen, "apply"},
		"REST entry":       {"title: Desk", "rules: [{tool: api__refund, then: deny}]", frozen, "apply"},
		"one server less":  {"[mcp, api]", "[mcp]", frozen, "apply"},
		"unrelated secret": {"{k: k}", "{k: k, l: l}", slowServer, "apply"},
		"changed server":   {"[serve]", "[serve2]", slowServer, "apply"},
		"server's secret":  {"{k: k}", "{k: other}", slowServer, "apply"},
	} {
		t.Run(name, func(t *testing.T) {
			after := parse(t, strings.Replace(inForce, c.from, c.to, 1))
			seat := review.Seat{Before: parse(t, inForce).Roles[0], After: after.Roles[0], Holder: "a", Nodes: []string{"a"}}
			answers := map[string]review.Answer{"a": c.holder}

			var idle, running review.Report
			idle.AddSeat(seat, answers)
			want(t, "stops of an idle seat", idle.Stops, "")
			if c.want == "wait" && !idle.AskAgain() {
				t.Error("a seat that fails during the wait would end it")
			}

			seat.Runs = true
			running.AddSeat(seat, answers)
			if got := outcome(running); got != c.want {
				t.Errorf("got %s, want %s: %+v", got, c.want, running)
			}
		})
	}
}

func TestASeatWhoseNodesAreAwayIsWaitedFor(t *testing.T) {
	lost := projections.Tenancy{Epoch: 1, Holder: &projections.Holder{}}
	failed := projections.Tenancy{Epoch: 1, Ended: &projections.Ended{Reason: string(events.ReasonAcquireFailed) + ": no"}}

	for name, c := range map[string]struct {
		tenancy    projections.Tenancy
		keys, want string
	}{
		"new entry":       {lost, "approve: [mcp__ordr]", "wait"},
		"new user":        {lost, "user: desk", "wait"},
		"title":           {lost, "title: Desk", "apply"},
		"never held":      {projections.Tenancy{}, "approve: [mcp__ordr]", "apply"},
		"failed to start": {failed, "approve: [mcp__ordr]", "apply"},
	} {
		reviewer := review.Reviewer{
			CatchUp:  func(context.Context) error { return nil },
			View:     func(read func(projections.Reader) error) error { return read(views{tenancy: c.tenancy}) },
			Lapsed:   func(events.Incarnation) bool { return true },
			Document: func(context.Context, uint64) (string, error) { return shop(""), nil },
		}

		if r := reviewer.Review(t.Context(), "me", []byte(shop(c.keys)), 3, func() {}); outcome(r) != c.want {
			t.Errorf("%s: got %s, want %s: %+v", name, outcome(r), c.want, r)
		}
	}
}
