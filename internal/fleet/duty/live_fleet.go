package duty

import (
	"context"
	"errors"
	"fmt"

	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/projections"
)

// LiveFleet is what a node sees of the fleet: the log, and the views of this node for what
// the log does not keep by seat. It implements Fleet.
type LiveFleet struct {
	Shell   *commands.Shell
	Store   broker.Store
	Mail    *broker.Mailboxes
	Views   *badgerstore.Store
	Applied func() uint64 // the company's revision in force here
	OlderOf func(ctx context.Context, upTo uint64) (string, error)
}

// Roster implements Fleet: the log's newest revision, if this node has it.
func (s LiveFleet) Roster(ctx context.Context) (Roster, error) {
	r, found, err := s.Shell.Company(ctx)
	if err != nil {
		return Roster{}, err
	}
	if !found {
		return Roster{}, ErrNoCompany
	}
	newest := r.Event.(events.CompanyApplied)
	if have := s.Applied(); have != newest.Revision {
		return Roster{}, &BehindError{have, newest.Revision}
	}
	return rosterOf(r.Seq, newest), nil
}

// ErrNoCompany: there are no seats yet.
var ErrNoCompany = errors.New("no company was applied yet")

// BehindError: this node has not applied the company's newest revision, so it cannot
// say which seats there are. Mostly it will have in a moment.
type BehindError struct{ Have, Newest uint64 }

func (e *BehindError) Error() string {
	return fmt.Sprintf("this node has applied revision %d of the company, and the newest is %d", e.Have, e.Newest)
}

func rosterOf(position uint64, c events.CompanyApplied) Roster {
	agents := make(map[string]string, len(c.Seats))
	for _, s := range c.Seats {
		agents[s.Handle] = s.AgentID
	}
	return Roster{Company: c.Name, Position: position, Agents: agents}
}

// Records implements Fleet.
func (s LiveFleet) Records(ctx context.Context) ([]events.Recorded, error) {
	var all []events.Recorded
	subjects := s.Store.Subjects()
	for _, filter := range []string{subjects.MailboxRecords(), subjects.Retirements()} {
		msgs, err := broker.FactsOf(s.Store, events.StreamFleet).LastPerSubject(ctx, filter)
		if err != nil {
			return nil, err
		}
		for _, msg := range msgs {
			r, err := events.Decode(subjects, msg)
			if err != nil {
				return nil, err
			}
			all = append(all, r)
		}
	}
	return all, nil
}

// maxRevisions bounds how many revisions between two ticks are looked through.
const maxRevisions = 64

// Listed implements Fleet.
func (s LiveFleet) Listed(ctx context.Context, after, before uint64) (map[string]uint64, bool, error) {
	listed, read := map[string]uint64{}, 0
	for r, err := range broker.FactsOf(s.Store, events.StreamFleet).After(ctx, s.Store.Subjects().Company(), after) {
		if err != nil {
			return nil, false, err
		}
		if r.Seq >= before {
			return listed, true, nil
		}
		for _, seat := range r.Event.(events.CompanyApplied).Seats {
			listed[seat.Handle] = r.Seq
		}
		if read++; read == maxRevisions {
			return listed, false, nil
		}
	}
	return nil, false, fmt.Errorf("the revision at position %d: %w", before, events.ErrNotFound)
}

// Mailed implements Fleet: only subjects of the mailbox grammar count (R3).
func (s LiveFleet) Mailed(ctx context.Context) (Mailed, error) {
	mail, err := s.Store.Stream(events.StreamMail).Info(ctx)
	if err != nil {
		return Mailed{}, err
	}
	all := Mailed{Handles: map[string][]events.Mailbox{}, End: mail.Last}
	for _, box := range events.Mailboxes {
		kept, err := s.Mail.Waiting(ctx, box)
		if err != nil {
			return Mailed{}, err
		}
		for handle, n := range kept {
			if n > 0 {
				all.Handles[handle] = append(all.Handles[handle], box)
			}
		}
	}
	return all, nil
}

// Had implements Fleet. The view names an agent only where a revision had the seat.
func (s LiveFleet) Had(context.Context) (map[string]bool, error) {
	had := map[string]bool{}
	err := s.Views.View(func(r projections.View) error {
		for after, more := "", true; more; {
			page, err := r.Seats(projections.SeatFilter{}, after, projections.MaxPage)
			if err != nil {
				return err
			}
			for _, seat := range page.Items {
				had[seat.Handle] = had[seat.Handle] || seat.AgentID != ""
				after = seat.Handle
			}
			more = page.More && len(page.Items) > 0
		}
		return nil
	})
	return had, err
}

// AgentID implements Fleet.
func (s LiveFleet) AgentID(name, handle string) string { return company.AgentID(name, handle) }

// Older implements Fleet.
func (s LiveFleet) Older(ctx context.Context, upTo uint64) (string, error) {
	return s.OlderOf(ctx, upTo)
}
