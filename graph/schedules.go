package graph

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/channel/schedule"
	"github.com/seat-tenure/tenure/internal/config/company"
)

const (
	cursorSchedule   = "schedule:"
	maxScheduleReads = 16 // at once, for one page
)

// ScheduleLog reads the records of schedules, which views do not keep.
type ScheduleLog interface {
	// LastFired returns a schedule's newest record; seq is 0 if it has none.
	LastFired(ctx context.Context, handle, name string) (e events.ScheduleFired, seq uint64, err error)
}

// Schedules lists the schedules of the revision in force, by seat and name.
func (q queryResolver) Schedules(ctx context.Context, first *int, after *string) (*model.SeatScheduleConnection, error) {
	size, err := pageSize(first, 50)
	if err != nil {
		return nil, err
	}
	from, err := keyOf(cursorSchedule, after)
	if err != nil {
		return nil, err
	}
	if q.deps.Schedules == nil {
		return nil, model.Unavailablef("only a running node lists schedules")
	}
	c, _ := q.deps.Company.Company()
	rest := map[string]company.Schedule{}
	for _, role := range c.Roles {
		for _, s := range role.Schedules {
			if key := role.Handle + " " + s.Name; key > from {
				rest[key] = s
			}
		}
	}
	out := &model.SeatScheduleConnection{Edges: []*model.SeatScheduleEdge{}}
	var cursors []string
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(maxScheduleReads)
	for _, key := range slices.Sorted(maps.Keys(rest))[:min(size, len(rest))] {
		handle, _, _ := strings.Cut(key, " ")
		edge := &model.SeatScheduleEdge{Cursor: cursorOf(cursorSchedule, key)}
		out.Edges, cursors = append(out.Edges, edge), append(cursors, edge.Cursor)
		reads.Go(func() (err error) {
			edge.Node, err = q.seatSchedule(ctx, handle, rest[key])
			return err
		})
	}
	out.PageInfo = pageInfo(cursors, len(rest) > size, after)
	return out, reads.Wait()
}

func (q queryResolver) seatSchedule(ctx context.Context, handle string, s company.Schedule) (*model.SeatSchedule, error) {
	times, err := schedule.Timetable(s.Timing)
	if err != nil {
		return nil, err
	}
	last, seq, err := q.deps.Schedules.LastFired(ctx, handle, s.Name)
	out := &model.SeatSchedule{Handle: handle, Name: s.Name, Next: times.Next(q.deps.present())}
	if seq > 0 {
		out.LastDue, out.LastOutcome = &last.Due, text(string(last.Outcome))
	}
	return out, err
}

// RunSchedule sends a schedule's mail once more. The schedule's records and due times stay as they are.
func (m mutationResolver) RunSchedule(ctx context.Context, handle, name string, id *string) (*model.SendResult, error) {
	if err := m.addressed(ctx, handle); err != nil {
		return nil, err
	}
	c, _ := m.deps.Company.Company()
	s, found := c.Schedule(handle, name)
	if !found {
		return nil, refused("unknown_schedule", fmt.Sprintf("%s has no schedule %q; `tenure schedule ls` lists them", handle, clip(name)), nil)
	}
	mail := schedule.Mail(handle, s, events.ScheduleMailID(name, uuid.NewString()))
	if id != nil {
		mail.ID = *id
	}
	seq, err := m.intake.Submit(ctx, principalOf(ctx), mail)
	return &model.SendResult{ID: mail.ID, MailSequence: model.Position(seq)}, err
}
