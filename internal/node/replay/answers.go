package replay

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/placement"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/mail/inbox"
	"github.com/seat-tenure/tenure/internal/memory/learning"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// answers reads what the API asks for from the export, as of its end. It implements the
// interfaces of graph.Deps that only read.
type answers struct{ *Replay }

// View implements graph.Views.
func (a answers) View(_ context.Context, fn func(projections.Reader) error) error {
	return a.views.View(func(v projections.View) error { return fn(v) })
}

// Copy implements graph.Views.
func (a answers) Copy(st events.Stream) projections.Copy { return a.views.Copy(st) }

// Liveness implements graph.Leases: whether the process lived when the history ended, by the
// broker's stamps.
func (a answers) Liveness(owner events.Incarnation) events.Liveness {
	var n projections.Node
	_ = a.views.View(func(v projections.View) (err error) { // without the node, no end is known
		n, _, err = v.Node(owner.NodeID())
		return err
	})
	if n.EndOf(owner).Position != 0 {
		return events.Lapsed
	}

	at, known := a.history.seen[owner]
	if !known {
		return events.LivenessUnknown
	}
	return a.livenessSince(at)
}

// livenessSince judges a lease at the end of the history by its last sign of life. In a history without renewals, such
// as an archive, silence proves nothing.
func (r *Replay) livenessSince(last time.Time) events.Liveness {
	l := events.Judge(r.ttl, r.history.ended.Sub(last), r.ttl > 0)
	if l == events.Lapsed && !r.history.hasRenewals {
		return events.LivenessUnknown
	}
	return l
}

// Expires implements graph.Leases.
func (a answers) Expires(ctx context.Context, lease events.Lease, _ uint64) (time.Time, error) {
	ttl, err := a.history.claimedTTL(ctx, a.history.claims[lease])
	if err != nil {
		return time.Time{}, err
	}
	return a.history.renewed[lease].Add(cmp.Or(ttl, a.ttl)), nil
}

// Company implements graph.Company.
func (a answers) Company() (company.Company, bool) {
	if a.company == nil {
		return company.Company{}, false
	}
	return *a.company, true
}

// HasSeat implements graph.Company: the history has no newer revision than the one it ends with.
func (a answers) HasSeat(_ context.Context, handle string) (bool, error) {
	c, _ := a.Company()
	role, known := c.Role(handle)
	return known && role.Kind == company.Agent, nil
}

// Document implements graph.Company.
func (a answers) Document(ctx context.Context, position uint64) (string, error) {
	r, err := a.history.event(ctx, events.StreamFleet, position)
	if err != nil {
		return "", err
	}
	c, is := r.Event.(events.CompanyApplied)
	if !is {
		return "", fmt.Errorf("position %d of the log holds no revision of the company", position)
	}
	doc, err := company.Unpack(c.Document)
	return string(doc), err
}

// Await implements graph.Completions. What the history does not have never comes.
func (a answers) Await(ctx context.Context, handle, eventID string) (c projections.Completion, err error) {
	err = a.View(ctx, func(r projections.Reader) error {
		var found bool
		if c, found, err = r.Completion(handle, eventID); err == nil && !found {
			err = events.ErrUnavailable
		}
		return err
	})
	return c, err
}

// Cursors implements graph.Inboxes.
func (a answers) Cursors(ctx context.Context, handles []string) (map[string]inbox.Cursor, error) {
	if a.history.streams[events.StreamCursor] == nil {
		return nil, absent(events.StreamCursor)
	}
	found := map[string]inbox.Cursor{}
	for _, handle := range handles {
		at, known := a.history.cursors[a.history.subjects.Cursor(handle, events.Inbox)]
		if !known {
			continue
		}
		m, err := a.history.stream(events.StreamCursor).Get(ctx, at)
		if err != nil {
			return nil, err
		}
		if found[handle], err = inbox.CursorOf(a.history.subjects, m); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// Failing implements graph.Inboxes. It lists every seat with a cursor, since the API checks each again.
func (a answers) Failing(context.Context) ([]string, error) {
	if a.history.streams[events.StreamCursor] == nil {
		return nil, absent(events.StreamCursor)
	}
	seats := make([]string, 0, len(a.history.cursors))
	for subject := range a.history.cursors {
		seats = append(seats, strings.Split(subject, ".")[2])
	}
	return seats, nil
}

// Waiting implements graph.Inboxes.
func (a answers) Waiting(context.Context, string, uint64, int) ([]inbox.Waiting, inbox.Cursor, bool, bool, error) {
	return nil, inbox.Cursor{}, false, false, errMail
}

// Parked implements graph.Inboxes.
func (a answers) Parked(ctx context.Context, position uint64) (events.Recorded, error) {
	return a.history.event(ctx, events.StreamDead, position)
}

// Ask implements graph.Memories: what a seat remembered when the history ended.
func (a answers) Ask(ctx context.Context, handle string, q knowledge.Inquiry) (knowledge.Answer, error) {
	if has, _ := a.HasSeat(ctx, handle); !has && a.company != nil { // no node held it
		return knowledge.Answer{}, model.Unavailablef("the company had no seat %s when the history ended", handle)
	}
	a.remembering.Lock()
	defer a.remembering.Unlock()
	seat, err := a.memory(ctx, handle)
	if err != nil {
		return knowledge.Answer{}, err
	}
	var answer knowledge.Answer
	switch q.Want {
	case knowledge.WantHits:
		answer = seat.Find(q, a.history.ended)
	case knowledge.WantRecurring:
		answer = knowledge.Answer{UpTo: seat.UpTo(), Works: learning.RecurringWorks(seat, a.history.ended, q.Limit)}
	default:
		answer, err = seat.Answer(q, a.history.ended, func(position uint64) (events.Recorded, error) {
			return a.history.event(ctx, events.StreamMemories, position)
		})
	}
	answer.Holder = self
	return answer, err
}

// memory has the newest event of each row, without those that this build cannot decode: the same as nodes.
// The caller holds a.remembering.
func (a answers) memory(ctx context.Context, handle string) (*knowledge.Seat, error) {
	if a.history.streams[events.StreamMemories] == nil {
		return nil, absent(events.StreamMemories)
	}
	if seat := a.memories[handle]; seat != nil {
		return seat, nil
	}
	newest := map[string]events.Message{} // by subject
	for _, at := range a.history.rows[handle] {
		m, err := a.history.stream(events.StreamMemories).Get(ctx, at)
		if err != nil {
			return nil, err
		}
		if !m.Foreign() && m.Subject != a.history.subjects.MemoryTenure(handle) {
			newest[m.Subject] = m
		}
	}
	seat := &knowledge.Seat{}
	for _, m := range slices.SortedFunc(maps.Values(newest), func(a, b events.Message) int { return cmp.Compare(a.Seq, b.Seq) }) {
		if r, err := events.Decode(a.history.subjects, m); err == nil {
			seat.Apply(r)
		}
	}
	if len(newest) > 0 { // else any handle that is asked for would be kept
		a.memories[handle] = seat
	}
	return seat, nil
}

// Summaries implements graph.Memories.
func (a answers) Summaries(ctx context.Context, held map[events.Incarnation][]string, skills bool) (map[string]knowledge.Summary, map[events.Incarnation]error) {
	a.remembering.Lock()
	defer a.remembering.Unlock()
	known, silent := map[string]knowledge.Summary{}, map[events.Incarnation]error{}
	for owner, handles := range held {
		for _, handle := range handles {
			seat, err := a.memory(ctx, handle)
			if err != nil {
				silent[owner] = err
				break
			}
			sum := seat.Summary(a.history.ended)
			if skills {
				sum.Skills = seat.SkillNames(a.history.ended)
			}
			known[handle] = sum
		}
	}
	return known, silent
}

// Draft implements graph.Memories.
func (a answers) Draft(context.Context, string, []string) (string, error) { return "", errActs }

var (
	errMail  = model.Unavailablef("an export does not have the mail that waited")
	errActs  = fmt.Errorf("%w: a replay carries nothing out", events.ErrUnavailable)
	errWrote = model.Unavailablef("an export does not have what agents wrote")
)

// none is what a replay does not have: seats of its own, mail, and a way to carry out acts.
type none struct{}

func (none) Held() []string                                { return nil }
func (none) Unproven() map[string]time.Duration            { return nil }
func (none) Failing() map[events.Incarnation]bool          { return nil }
func (none) Refusals() map[string][]placement.Refuser      { return nil }
func (none) Silent() map[events.Incarnation]events.Silence { return nil }
func (none) NotReady() []string                            { return nil }

func (none) Send(context.Context, events.Mail) (uint64, error) { return 0, errActs }

func (none) Operate(context.Context, operation.Act, operation.Operation) (graph.Done, error) {
	return graph.Done{}, errActs
}

func (none) Apply(context.Context, operation.Act, string, *uint64, bool) (graph.Applied, error) {
	return graph.Applied{}, errActs
}

func (none) Paused(context.Context, string, uint64) *model.PausedTurn {
	return &model.PausedTurn{State: model.PausedTurnStateUnknown}
}

func (none) Kept(context.Context, []string) (map[string]inbox.Kept, error) {
	return nil, errMail
}

func (none) Read(context.Context, string, bool, func([]graph.TranscriptEntry) error) error {
	return errWrote
}
