package alert

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/alarm"
	"github.com/seat-tenure/tenure/internal/mail/inbox"
	"github.com/seat-tenure/tenure/projections"
)

const maxLag = 10_000 // events

// Sources are what a node knows of the fleet.
type Sources struct {
	View     func(func(projections.Reader) error) error
	Copy     func(events.Stream) projections.Copy
	Liveness func(events.Incarnation) events.Liveness
	Usage    func() (_ budget.Overview, known bool)
	Jobs     func(context.Context) ([]*job.Summary, error)
	// Allowances, if not nil, names the allowances that were reached lately.
	Allowances func(context.Context) ([]string, error)
	// Alarms, if not nil, lists the fleet's alarms. URL returns the address of the console, or "".
	Alarms func(context.Context) ([]alarm.Alarm, error)
	URL    func() string
	// Cursors returns the inboxes' cursors of at least those seats whose newest turn failed; nil for one that is lost.
	Cursors func(context.Context) (map[string]*events.CursorSnapshot, error)
}

// Observe returns the findings of each kind that it can read now, and why it cannot read others.
func (s Sources) Observe(ctx context.Context) (Findings, error) {
	found := Findings{}
	if o, known := s.Usage(); known {
		found[CapLow], found[CapReached] = caps(o.Gauges)
	}
	jobs, jobsErr := s.Jobs(ctx)
	if jobsErr == nil {
		found[JobStuck] = stuck(jobs)
	}
	allowancesErr := s.observeAllowances(ctx, found)
	alarmsErr := s.observeAlarms(ctx, found)

	if !s.fresh(events.StreamFleet) {
		return found, errors.Join(jobsErr, allowancesErr, alarmsErr)
	}
	cursors, cursorsErr := s.Cursors(ctx)
	viewErr := s.View(func(r projections.Reader) error {
		fleet, err := r.Fleet()
		if err != nil {
			return err
		}
		seats, err := listedSeats(r)
		if err != nil {
			return err
		}
		found[NodeLost], found[Unserved] = s.lost(fleet.Nodes), s.unserved(seats)
		if cursorsErr == nil {
			found[Failing] = failing(seats, cursors)
		}
		if !s.fresh(events.StreamDead) {
			return nil
		}
		mail, err := parked(r, seats)
		if err == nil {
			found[Parked] = mail
		}
		return err
	})

	return found, errors.Join(jobsErr, allowancesErr, alarmsErr, cursorsErr, viewErr)
}

func (s Sources) observeAllowances(ctx context.Context, found Findings) error {
	if s.Allowances == nil {
		return nil
	}
	subjects, err := s.Allowances(ctx)
	if err != nil {
		return err
	}
	found[Allowance] = map[string]Finding{}
	for _, subject := range subjects {
		found[Allowance][subject] = Finding{}
	}
	return nil
}

// observeAlarms leaves out approved calls, of which their approvers are told.
func (s Sources) observeAlarms(ctx context.Context, found Findings) error {
	if s.Alarms == nil {
		return nil
	}
	alarms, err := s.Alarms(ctx)
	if err != nil {
		return err
	}

	found[Dependency] = map[string]Finding{}
	for _, a := range alarms {
		detail := a.Text()
		if url := s.URL(); url != "" && a.Seat != "" {
			detail += "; see " + url + "/" + a.Link()
		}
		if a.Kind != alarm.ApprovedCall {
			found[Dependency][a.ID()] = Finding{Detail: detail, Severity: a.Severity}
		}
	}

	return nil
}

// fresh reports whether the view of a stream can be believed. In a busy fleet it is always a little behind.
func (s Sources) fresh(st events.Stream) bool {
	c := s.Copy(st)
	return c.State == projections.CopyCurrent || c.State == projections.CopyBehind && c.LagKnown && c.Lag <= maxLag
}

func caps(gauges []budget.Gauge) (low, reached map[string]Finding) {
	low, reached = map[string]Finding{}, map[string]Finding{}
	for _, g := range gauges {
		if !g.Low() {
			continue
		}
		subject := fmt.Sprintf("%s a %s for %s", g.Unit, g.Window, cmp.Or(g.Seat, "the company"))
		low[subject] = Finding{Detail: fmt.Sprintf("%s of %s, resets %s", g.Unit.Format(g.Used), g.Unit.Format(g.Limit), g.Until.Format(timeLayout))}
		if g.Exhausted() {
			reached[subject] = low[subject]
		}
	}
	return low, reached
}

func stuck(jobs []*job.Summary) map[string]Finding {
	found := map[string]Finding{}
	for _, j := range jobs {
		if j.State == events.JobStuck {
			found[j.ID()] = Finding{}
		}
	}
	return found
}

func listedSeats(r projections.Reader) (all []projections.Seat, _ error) {
	for after := ""; ; after = all[len(all)-1].Handle {
		page, err := r.Seats(projections.SeatFilter{Listed: true}, after, projections.MaxPage)
		if all = append(all, page.Items...); err != nil || !page.More {
			return all, err
		}
	}
}

// lost finds the nodes whose presence has lapsed. One that stops in order releases it.
func (s Sources) lost(nodes []projections.Node) map[string]Finding {
	found := map[string]Finding{}
	for _, n := range nodes {
		if n.Holder == nil || n.Removed != nil {
			continue
		}
		if l := s.Liveness(n.Holder.Owner); l != events.Live {
			found[n.ID] = Finding{Unsure: l != events.Lapsed}
		}
	}
	return found
}

// unserved finds the seats that no live node has established. Somebody knows of a paused seat already.
func (s Sources) unserved(seats []projections.Seat) map[string]Finding {
	found := map[string]Finding{}
	for _, seat := range seats {
		l := events.Lapsed
		if seat.State() == projections.SeatHeld {
			l = s.Liveness(seat.Holder.Owner)
		}
		if l != events.Live {
			found[seat.Handle] = Finding{Unsure: l != events.Lapsed || seat.Paused != nil}
		}
	}
	return found
}

// failing finds the seats whose newest turn failed, and whose mail is still being retried.
func failing(seats []projections.Seat, cursors map[string]*events.CursorSnapshot) map[string]Finding {
	found := map[string]Finding{}
	for _, seat := range seats {
		if c, suspect := cursors[seat.Handle]; suspect && (c == nil || retries(*c)) {
			found[seat.Handle] = Finding{Unsure: c == nil || seat.Paused != nil}
		}
	}
	return found
}

func retries(c events.CursorSnapshot) bool {
	f, failed := inbox.Failure(c, 0)
	if failed {
		_, failed = aggregates.OpenMail(c.Open, f.Seqs[0])
	}
	return failed
}

func parked(r projections.Reader, seats []projections.Seat) (map[string]Finding, error) {
	found := map[string]Finding{}
	for _, seat := range seats {
		n, err := r.ParkedCount(seat.Handle)
		if err != nil {
			return nil, err
		}
		if n > 0 {
			found[seat.Handle] = Finding{Detail: fmt.Sprint(n)}
		}
	}
	return found, nil
}
