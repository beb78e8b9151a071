package aggregates

import (
	"fmt"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// Company is the newest revision of the company, as far as deciding the next
// one needs it.
type Company struct {
	Last     uint64
	Revision uint64
	Name     string
	Digest   string
	Level    int // the fleet's feature level; 0 means 1
}

// EvolveCompany applies the event at seq. It is total.
func EvolveCompany(_ Company, seq uint64, e events.CompanyApplied) Company {
	return Company{Last: seq, Revision: e.Revision, Name: e.Name, Digest: e.Digest, Level: e.Level}
}

// ApplyCompany makes Next the newest revision.
type ApplyCompany struct {
	Next events.CompanyApplied
	// Expected is the revision that Next was written against, 0 for none before;
	// nil takes any.
	Expected *uint64
	// SameName refuses a document that gives the company another name. Nodes set it for the file
	// that they start with, because only an operator may rename a company.
	SameName bool
}

// StaleRevisionError: the document was written against another revision than the one in force,
// whose changes it could undo.
type StaleRevisionError struct {
	Expected uint64
	Current  uint64
}

func (e *StaleRevisionError) Error() string {
	if e.Current == 0 {
		return fmt.Sprintf("revision %d of the company was expected, and none was applied yet", e.Expected)
	}
	return fmt.Sprintf("revision %d of the company was expected, and revision %d is in force", e.Expected, e.Current)
}

// OtherCompanyError: the document belongs to another company than the one in force.
type OtherCompanyError struct {
	InForce  string
	Revision uint64
	Given    string
}

func (e *OtherCompanyError) Error() string {
	return fmt.Sprintf("the document is for company %q, but company %q is in force (revision %d)", e.Given, e.InForce, e.Revision)
}

// DecideApply makes the document the newest revision. If it is in force already, no
// event is needed, whatever revision was expected. So a caller that lost the answer can
// apply it again. It refuses with *StaleRevisionError and *OtherCompanyError.
func DecideApply(s Company, cmd ApplyCompany) ([]events.Event, error) {
	switch {
	case s.Revision > 0 && s.Digest == cmd.Next.Digest:
		return nil, nil
	case cmd.Expected != nil && *cmd.Expected != s.Revision:
		return nil, &StaleRevisionError{Expected: *cmd.Expected, Current: s.Revision}
	case cmd.SameName && s.Revision > 0 && s.Name != cmd.Next.Name:
		return nil, &OtherCompanyError{InForce: s.Name, Revision: s.Revision, Given: cmd.Next.Name}
	}
	next := cmd.Next
	next.Revision = s.Revision + 1
	if s.Revision > 0 { // only the first revision and an upgrade choose the level
		next.Level = s.Level
	} else {
		next.Level = max(next.Level, level.Floor)
	}
	return []events.Event{next}, nil
}

// DecideUpgrade raises the feature level by repeating the newest revision at that level. newest is zero if
// there is no revision. No event is needed if the fleet has the level already.
func DecideUpgrade(newest events.CompanyApplied, to int) ([]events.Event, error) {
	switch {
	case newest.Revision == 0:
		return nil, errcode.New(errcode.NoCompany, "the fleet has no company yet: run `tenure company apply`; the first revision takes the highest level that all nodes support")
	case level.Reported(newest.Level) >= to:
		return nil, nil
	}
	newest.Revision++
	newest.Level = to
	return []events.Event{newest}, nil
}
