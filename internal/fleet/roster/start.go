package roster

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/companydiff"
	"github.com/seat-tenure/tenure/internal/fleet/upgrade"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/projections"
)

// Start applies the document that the start brings, if the log has never had it, and then reads
// the log's newest revision, which counts.
func (r *Keeper) Start(ctx context.Context, doc *Document) error {
	var brought parsed
	if doc != nil {
		var err error
		if brought, err = r.bring(ctx, doc); err != nil {
			return err
		}
	}

	newest, found, err := r.Shell.Company(ctx)
	if err != nil {
		return err
	}
	if !found {
		r.Log.Warn("company_missing", "do", "apply one with `tenure company apply`, or start a node with --company FILE; until then there are no seats")
		return nil
	}
	if err := r.set(newest.Event.(events.CompanyApplied), brought.read); err != nil {
		return fmt.Errorf("this build cannot read the company in force; run a build at least as new as the one that applied it: %w", err)
	}
	return nil
}

// parsed is a document that a start has parsed already. The zero value is none.
type parsed struct {
	digest  string
	company company.Company
}

// read is Read, but does not parse the same document again: with thousands of roles, that is much of a start.
func (p parsed) read(e events.CompanyApplied) (company.Company, error) {
	if p.digest != "" && p.digest == e.Digest {
		return p.company, nil
	}
	return Read(e)
}

// bring makes the start's document the newest revision. If others apply a revision
// meanwhile, it judges the document again.
func (r *Keeper) bring(ctx context.Context, doc *Document) (parsed, error) {
	c, next, err := Pack(doc.Name, doc.Text)
	if err != nil {
		return parsed{}, r.refuseUnlessApplied(ctx, doc, err)
	}
	for range bringTries {
		err = r.bringOnce(ctx, doc, next)
		if !errors.As(err, new(*aggregates.StaleRevisionError)) {
			break
		}
	}
	var other *aggregates.OtherCompanyError
	if errors.As(err, &other) {
		return parsed{}, &exitcode.Error{Code: exitcode.BadConfig, Err: &wrongCompanyError{doc.Name, other}}
	}

	return parsed{next.Digest, c}, err
}

// refuseUnlessApplied lets a node restart with a file that an earlier build applied and this one refuses.
func (r *Keeper) refuseUnlessApplied(ctx context.Context, doc *Document, problems error) error {
	if _, err := company.ParseApplied(doc.Name, doc.Text); err == nil {
		had, err := r.hadCompany(ctx, company.Digest(doc.Text), math.MaxUint64)
		if err != nil {
			return err
		}
		if had {
			r.Log.Warn("company_file_outdated", "file", doc.Name, "err", problems, "do", "correct the file and apply it; until then the stored revision stays in force")
			return nil
		}
	}
	return &exitcode.Error{Code: exitcode.BadConfig, Err: problems}
}

// bringTries bounds how often others may apply a revision while this start judges one.
const bringTries = 5

// bringOnce applies a document that the log has never had. It does not apply one that was
// replaced since: a node that is restarted with its old file would undo what others applied.
func (r *Keeper) bringOnce(ctx context.Context, doc *Document, next events.CompanyApplied) error {
	newest, found, err := r.Shell.Company(ctx)
	if err != nil {
		return err
	}
	now, _ := newest.Event.(events.CompanyApplied)
	var lost []string // the changes in force that the document lacks
	if found && now.Digest != next.Digest {
		if doc.First {
			return nil // as every fleet that has grown past its first company
		}
		had, err := r.hadCompany(ctx, next.Digest, newest.Seq)
		if err != nil {
			return err
		}
		if had {
			r.Log.Warn("company_file_superseded", "file", doc.Name, "revision", now.Revision,
				"do", "nothing, or `tenure company apply FILE` to go back to it: the log has had this document, and it was replaced since")
			return nil
		}
		if lost, err = r.lostBy(ctx, doc, newest); err != nil {
			return err
		}
	}
	// The file of another company is refused below, whatever it lacks.
	if len(lost) > 0 && r.KeepApplied && next.Name == now.Name {
		r.Log.Warn("company_file_conflicts", "file", doc.Name, "revision", now.Revision, "changes", len(lost), "diff", diffOf(lost),
			"do", "copy these changes from `tenure company show` into the file and restart, or drop them with `tenure company apply FILE --reason ...`; until then the stored revision stays in force")
		return nil
	}
	if !found {
		fleet := upgrade.Fleet{Store: r.Store, Shell: r.Shell}
		if next.Level, err = fleet.First(ctx); err != nil {
			return err
		}
	}
	reason := doc.reason()
	if len(lost) > 0 {
		reason += fmt.Sprintf(", which drops changes of revision %d", now.Revision)
	}
	applied, err := r.Shell.ApplyAtStart(commands.Acting(ctx, companydiff.StartActor+r.Node, reason), now.Revision, next)
	if errcode.Is(err, errcode.NeedsUpgrade) {
		r.Log.Warn("company_file_needs_upgrade", "file", doc.Name, "revision", now.Revision, "err", err,
			"do", level.Advice+" and `tenure company apply FILE`; until then the stored revision stays in force")
		return nil
	}
	if err != nil || !applied.New {
		return err
	}
	r.Log.Info("company_applied", "company", next.Name, "revision", applied.Revision, "seats", len(next.Seats))
	if len(lost) > 0 {
		r.Log.Error("company_changes_dropped", "file", doc.Name, "revision", applied.Revision, "replaced", now.Revision, "changes", len(lost), "diff", diffOf(lost),
			"do", fmt.Sprintf("nothing, if that was meant; else go back with `tenure company show --revision %d | tenure company apply - --reason 'undo the restart'`, "+
				"and copy these changes into the file; a node with company.keep_applied, which is the default of `tenure run`, does not drop them", now.Revision))
	}
	if gone := removed(now.Seats, next.Seats); len(gone) > 0 {
		r.Log.Warn("company_seats_removed", "file", doc.Name, "revision", applied.Revision, "removed", len(gone), "seats", gone[:min(len(gone), maxNamed)],
			"do", fmt.Sprintf("nothing, if that was meant; else `tenure company show --revision %d | tenure company apply - --reason ...` within mailbox.grace, which is how long their mail is kept", now.Revision))
	}
	return nil
}

// lostBy returns the changes that people have applied since a start last brought a document, and that doc lacks. That
// document is the best guess at what doc was edited from. If there is none, all of the newest revision counts as changed.
func (r *Keeper) lostBy(ctx context.Context, doc *Document, newest events.Recorded) ([]string, error) {
	var base events.CompanyApplied
	for rev, err := range broker.FactsOf(r.Store, events.StreamFleet).After(ctx, r.Store.Subjects().Company(), 0) {
		if err != nil {
			return nil, err
		}
		if strings.HasPrefix(rev.Meta.Actor, companydiff.StartActor) {
			base = rev.Event.(events.CompanyApplied)
		}
		if rev.Seq >= newest.Seq {
			break
		}
	}

	return dropped(storedSettings(base), storedSettings(newest.Event.(events.CompanyApplied)), companydiff.Of(doc.Text)), nil
}

// storedSettings returns none for a revision that cannot be read, which must not keep a start from replacing it.
func storedSettings(e events.CompanyApplied) companydiff.Values {
	doc, err := company.Unpack(e.Document)
	if err != nil {
		return nil
	}
	return companydiff.Of(doc)
}

// diffOf returns the first changes as one value of a log line.
func diffOf(changes []string) string {
	return strings.Join(changes[:min(len(changes), maxNamed)], "; ")
}

// maxNamed bounds how many seats or changes one log line names.
const maxNamed = 20

// removed lists the seats that only the first roster has.
func removed(before, after []events.RosterSeat) []string {
	stays := map[string]bool{}
	for _, s := range after {
		stays[s.Handle] = true
	}
	var gone []string
	for _, s := range before {
		if !stays[s.Handle] {
			gone = append(gone, s.Handle)
		}
	}
	return gone
}

// wrongCompanyError refuses a start with another company's file, which would take every
// seat from the company in force.
type wrongCompanyError struct {
	file string
	*aggregates.OtherCompanyError
}

func (e *wrongCompanyError) Error() string {
	return fmt.Sprintf("company file %s is for company %q, but this fleet runs company %q (revision %d); the node did not start, and %[3]q is unchanged. "+
		"To join %[3]q, leave out --company; to run %[2]q beside it, give the node another --data-dir, and on a shared broker another --stream-prefix; "+
		"to rename %[3]q, use `tenure company apply`", e.file, e.Given, e.InForce, e.Revision)
}

// maxSearched bounds how many revisions a start looks through.
const maxSearched = 10_000

// hadCompany says whether a revision before that position had this document.
func (r *Keeper) hadCompany(ctx context.Context, digest string, before uint64) (bool, error) {
	searched := 0
	for rev, err := range broker.FactsOf(r.Store, events.StreamFleet).After(ctx, r.Store.Subjects().Company(), 0) {
		if err != nil {
			return false, err
		}
		switch c := rev.Event.(events.CompanyApplied); {
		case c.Digest == digest:
			return true, nil
		case rev.Seq >= before:
			return false, nil
		}
		if searched++; searched == maxSearched {
			return false, fmt.Errorf("the log has more than %d revisions of the company: start without --company, and apply the document with `tenure company apply`", maxSearched)
		}
	}
	return false, nil
}

// Converged says whether this node runs the revision that its view has. It does not when a newer
// build applied a document that this one cannot read. The node does not know the new agents then:
// it keeps its seats, claims none, and takes none for removed (P10, R5).
func (r *Keeper) Converged() bool {
	seen, err := r.revisionSeen()
	return err == nil && seen <= r.Applied()
}

// revisionSeen is the company's newest revision in this node's view, 0 for none.
func (r *Keeper) revisionSeen() (uint64, error) {
	var c projections.Company
	err := r.Views.View(func(v projections.View) (err error) {
		c, _, err = v.Company()
		return err
	})
	return c.Revision, err
}
