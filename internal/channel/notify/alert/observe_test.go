package alert_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/notify/alert"
	"github.com/seat-tenure/tenure/projections"
)

// view has one node and one seat for each liveness, and a paused seat without a holder that has parked mail.
type view struct{ projections.Reader }

var lives = map[events.Incarnation]events.Liveness{"live": events.Live, "lapsed": events.Lapsed, "unknown": events.LivenessUnknown}

func (view) Fleet() (f projections.Fleet, _ error) {
	for owner := range lives {
		f.Nodes = append(f.Nodes, projections.Node{ID: string(owner), Tenancy: projections.Tenancy{Holder: &projections.Holder{Owner: owner}}})
	}
	f.Nodes = append(f.Nodes, projections.Node{ID: "stopped"})
	return f, nil
}

func (view) Seats(projections.SeatFilter, string, int) (p projections.Page[projections.Seat], _ error) {
	for owner := range lives {
		p.Items = append(p.Items, projections.Seat{Handle: string(owner), Tenancy: projections.Tenancy{Holder: &projections.Holder{Owner: owner, Established: 1}}})
	}
	p.Items = append(p.Items, projections.Seat{Handle: "paused", Paused: &projections.Paused{}})
	return p, nil
}

func (view) ParkedCount(handle string) (int, error) { return map[string]int{"paused": 2}[handle], nil }

func TestObserve(t *testing.T) {
	stuck := &job.Summary{Key: "k", Handle: "dev", State: events.JobStuck}
	waits := &events.CursorSnapshot{ // for the call that a crash has interrupted
		Open: []events.OpenMail{{Seq: 7, Attempts: 1, Interrupted: true}}, Tried: []events.Tried{{Seq: 7, End: events.AttemptUnfinished}},
	}
	var away error
	s := alert.Sources{
		View: func(fn func(projections.Reader) error) error { return fn(view{}) },
		Copy: func(events.Stream) projections.Copy {
			return projections.Copy{State: projections.CopyBehind, Lag: 3, LagKnown: away == nil}
		},
		Liveness: func(owner events.Incarnation) events.Liveness { return lives[owner] },
		Usage:    func() (budget.Overview, bool) { return budget.Overview{}, away == nil },
		Jobs: func(context.Context) ([]*job.Summary, error) {
			return []*job.Summary{stuck, {Key: "l", Handle: "dev", State: events.JobWaiting}}, away
		},
		Cursors: func(context.Context) (map[string]*events.CursorSnapshot, error) {
			return map[string]*events.CursorSnapshot{"live": {}, "lapsed": waits, "unknown": nil}, nil
		},
	}
	sure, unsure := alert.Finding{}, alert.Finding{Unsure: true}
	want := alert.Findings{
		alert.CapLow: {}, alert.CapReached: {}, alert.JobStuck: {stuck.ID(): sure}, alert.Parked: {"paused": {Detail: "2"}},
		alert.NodeLost: {"lapsed": sure, "unknown": unsure}, alert.Unserved: {"lapsed": sure, "unknown": unsure, "paused": unsure},
		alert.Failing: {"unknown": unsure},
	}
	if got, err := s.Observe(t.Context()); err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got %v, %v\nwant %v", got, err, want)
	}
	away = errors.New("the broker is away")
	if got, err := s.Observe(t.Context()); len(got) > 0 || !errors.Is(err, away) {
		t.Errorf("without the broker: got %v, %v", got, err)
	}
}
