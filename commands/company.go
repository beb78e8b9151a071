package commands

import (
	"context"
	"fmt"
	"math"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// RevisionInForce is a revision in force.
type RevisionInForce struct {
	Revision uint64
	Position uint64
	New      bool // this apply made it; else it was in force already
}

// maxCompany bounds a revision's event in bytes: the streams take messages of
// 1 MiB, and headers need some of it.
const maxCompany = 1<<20 - 16<<10

// RevisionTooLargeError: the company is larger, packed, than one event can be.
type RevisionTooLargeError struct{ Have, Limit int } // bytes

func (e *RevisionTooLargeError) Error() string {
	return fmt.Sprintf("the company, packed with its list of seats, is %d bytes, and at most %d fit into one event; shorten it", e.Have, e.Limit)
}

// Fits says whether an event can hold the company: nil, or *TooLargeError. Apply
// checks the same; call Fits to know it beforehand.
func Fits(c events.CompanyApplied) error {
	c.Revision = math.MaxInt64                   // as long as a revision's number gets
	subjects, err := events.NewSubjects("fleet") // any: only the data count
	if err != nil {
		return err
	}
	w, err := events.Encode(subjects, events.Meta{}, c)
	if err != nil {
		return err
	}
	return fits(w)
}

func fits(w events.Write) error {
	if len(w.Data) > maxCompany {
		return &RevisionTooLargeError{Have: len(w.Data), Limit: maxCompany}
	}
	return nil
}

// Apply makes c the newest revision of the company, unless it is that already.
// It replaces any revision.
func (s *Shell) Apply(ctx context.Context, c events.CompanyApplied) (RevisionInForce, error) {
	return s.apply(ctx, aggregates.ApplyCompany{Next: c})
}

// ApplyOver is Apply for a document that was written against that revision, 0
// for none before. When another is in force by then nothing changes, and the
// error is *aggregates.StaleRevisionError with the one that is: of two who apply
// over the same revision one wins, and the other is told by which.
func (s *Shell) ApplyOver(ctx context.Context, revision uint64, c events.CompanyApplied) (RevisionInForce, error) {
	return s.apply(ctx, aggregates.ApplyCompany{Next: c, Expected: &revision})
}

// ApplyAtStart is ApplyOver for the document that a node was started with. It must be
// of the company in force: else *aggregates.OtherCompanyError, also for the later of
// two first nodes whose documents are of two companies.
func (s *Shell) ApplyAtStart(ctx context.Context, revision uint64, c events.CompanyApplied) (RevisionInForce, error) {
	return s.apply(ctx, aggregates.ApplyCompany{Next: c, Expected: &revision, SameName: true})
}

func (s *Shell) apply(ctx context.Context, cmd aggregates.ApplyCompany) (RevisionInForce, error) {
	return s.revise(ctx, func(position uint64, newest events.CompanyApplied) ([]events.Event, error) {
		return aggregates.DecideApply(aggregates.EvolveCompany(aggregates.Company{}, position, newest), cmd)
	})
}

// Upgrade raises the fleet's feature level, unless it is that high already. This cannot be undone. The caller
// must have checked that no older node is alive, and created the level's streams.
func (s *Shell) Upgrade(ctx context.Context, to int) (RevisionInForce, error) {
	return s.revise(ctx, func(_ uint64, newest events.CompanyApplied) ([]events.Event, error) {
		return aggregates.DecideUpgrade(newest, to)
	})
}

// revise appends the revision that decide derives from the newest one, which is zero if there is none.
func (s *Shell) revise(ctx context.Context, decide func(position uint64, newest events.CompanyApplied) ([]events.Event, error)) (RevisionInForce, error) {
	var out RevisionInForce
	err := tries(name("company"), func() error {
		r, _, err := s.Company(ctx)
		if err != nil {
			return err
		}
		newest, _ := r.Event.(events.CompanyApplied)
		decided, err := decide(r.Seq, newest)
		if err != nil {
			return err
		}
		out = RevisionInForce{Revision: newest.Revision, Position: r.Seq}
		for _, e := range decided {
			next := e.(events.CompanyApplied)
			if err := checkDocument(next); err != nil {
				return err
			}
			w, err := s.write(signed(ctx, s.meta()), e, &events.Check{Subject: s.subjects.Company(), Last: r.Seq})
			if err != nil {
				return err
			}
			if err := fits(w); err != nil {
				return err
			}
			stored, err := s.log.Append(ctx, events.StreamFleet, w)
			if err != nil {
				return err
			}
			s.Observe(next)
			out = RevisionInForce{Revision: next.Revision, Position: stored.Seq, New: true}
		}
		return nil
	})
	return out, err
}

// Company reads the newest revision from the log's leader; found is false when
// none was applied.
func (s *Shell) Company(ctx context.Context) (r events.Recorded, found bool, err error) {
	r, found, err = s.newest(ctx, events.StreamFleet, s.subjects.Company())
	if newest, ok := r.Event.(events.CompanyApplied); ok {
		s.Observe(newest)
	}
	return r, found, err
}
