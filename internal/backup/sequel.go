package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/archive"
	"github.com/seat-tenure/tenure/internal/erasure"
	"github.com/seat-tenure/tenure/internal/erasure/eraser"
)

// longestCall is how long before a backup a call may have begun to count as under way at it.
const longestCall = time.Hour

// Sequel is what an archive shows to have happened after a backup.
type Sequel struct {
	// Recorded: the archive has the backup's chain. Encryption does not show who wrote a file, and this does.
	Recorded bool
	// Through is when the archive ends. It knows nothing later.
	Through time.Time
	// Calls are those that were made or may have been, oldest first. They include those that were under way.
	Calls []*Call
	// Used are the calls whose approval still waits in the backup.
	Used []*Call
	// Erasures are those that the backup lacks.
	Erasures []erasure.State
	// Repeats: the restore requests them again. It cannot if the backup lacks the key under which they name customers.
	Repeats bool
}

// Call is an outside call that the archive attests.
type Call struct {
	events.CallAttested
	At      time.Time
	Outcome events.CallOutcome // "" if it is unknown
}

// jobRef names a job in the fleet.
type jobRef struct{ seat, id string }

func (c *Call) job() jobRef { return jobRef{c.Handle, c.Approval.Job} }

// ReadArchive verifies an archive and sets f.Sequel, so that a restore repeats the later erasures and warns on the
// approvals that were used.
//
// Every chapter of the backup's fleet counts, also those of its restores: none of them can be told to be the real one.
func (f *File) ReadArchive(ctx context.Context, from *archive.Reader) error {
	fold := sequelFold{
		file: f, attested: map[events.CallRef]bool{}, omitted: map[events.CallRef]bool{}, outcomes: map[events.CallRef]events.CallOutcome{},
	}
	_, damages, err := from.Verify(ctx, nil, fold.addSegment)
	switch {
	case err != nil:
		return err
	case len(damages) > 0:
		return fmt.Errorf("%w; use another copy of the archive, or restore without it and repeat the erasures yourself", damages[0])
	case fold.Through.IsZero():
		return errors.New("no chapter is of the backup's fleet; name the archive that this fleet wrote")
	}
	f.Sequel = fold.finish()

	return nil
}

// sequelFold builds a Sequel. Chapters repeat events of earlier ones, and it counts each once.
type sequelFold struct {
	Sequel
	file     *File
	attested map[events.CallRef]bool
	omitted  map[events.CallRef]bool // refused, or concluded before the backup
	outcomes map[events.CallRef]events.CallOutcome
}

func (q *sequelFold) addSegment(s *archive.Segment) error {
	ours := streamOf(q.file.Header, events.StreamFleet)
	// A restore keeps the time at which a stream was created.
	if s.Header.Prefix != q.file.Header.Prefix || streamOf(s.Header, events.StreamFleet).CreatedAt != ours.CreatedAt {
		return nil
	}
	if s.Time.After(q.Through) {
		q.Through = s.Time
	}

	for _, m := range s.Messages {
		r, err := events.Decode(q.file.subjects, m)
		if errors.As(err, new(*events.UnknownError)) {
			return fmt.Errorf("a newer build wrote the archive; restore with that build: %w", err)
		}
		q.add(r)
	}

	return nil
}

func (q *sequelFold) add(r events.Recorded) {
	recent := q.file.fleetEnd.Sub(r.At) < longestCall
	switch e := r.Event.(type) {
	case events.BackupTaken:
		// A restore records whatever file it was given.
		if e.Chain == q.file.Audit.Chain && r.Meta.Source != eraser.Restorer {
			q.Recorded = true
		}
	case events.ErasureRequested:
		listed := slices.ContainsFunc(q.Erasures, func(s erasure.State) bool { return s.ID == e.ID })
		if !listed && !slices.Contains(q.file.erasures, e.ID) {
			q.Erasures = append(q.Erasures, erasure.Evolve(erasure.State{}, r))
		}
	case events.CallAttested:
		if recent && !q.attested[e.CallRef] {
			q.attested[e.CallRef] = true
			q.Calls = append(q.Calls, &Call{CallAttested: e, At: r.At})
		}
	case events.CallConcluded:
		if recent {
			q.outcomes[e.CallRef] = e.Outcome
			q.omitted[e.CallRef] = q.omitted[e.CallRef] || e.Outcome == events.CallRefused || q.file.covers(r)
		}
	default:
	}
}

// covers reports whether an event of FLEET came before the backup. Restores reuse positions, and the clocks of two
// leaders differ, so neither tells by itself.
func (f *File) covers(r events.Recorded) bool {
	return r.Seq <= streamOf(f.Header, events.StreamFleet).Last && !r.At.After(f.fleetEnd)
}

func (q *sequelFold) finish() *Sequel {
	sequel := q.Sequel
	sequel.Repeats = q.file.hasErasureKey
	sequel.Calls = slices.DeleteFunc(sequel.Calls, func(c *Call) bool { return q.omitted[c.CallRef] })
	slices.SortStableFunc(sequel.Calls, func(a, b *Call) int { return a.At.Compare(b.At) })
	for _, c := range sequel.Calls {
		c.Outcome = q.outcomes[c.CallRef]
		if q.file.waiting[c.job()] {
			sequel.Used = append(sequel.Used, c)
		}
	}
	return &sequel
}

// Repeated returns the erasures that a restore requests again. q may be nil.
func (q *Sequel) Repeated() []erasure.State {
	if q == nil || !q.Repeats {
		return nil
	}
	return q.Erasures
}

// requests returns the events that have the nodes repeat those erasures. They keep their ids, so that the restore of a
// later backup does not repeat them once more.
func (q *Sequel) requests() (requests []events.Event) {
	for _, e := range q.Repeated() {
		reason := "repeated after a restore; first requested at " + e.Requested.UTC().Format(time.RFC3339)
		requests = append(requests, events.ErasureRequested{ID: e.ID, Kind: e.Kind, Subject: e.Subject, By: e.By, Reason: reason})
	}
	return requests
}

// warnOfUse returns the warning of a waiting approval, led by the call that has used it, if any. q may be nil.
func (q *Sequel) warnOfUse(j events.JobRecorded) string {
	if q == nil {
		return j.Why
	}
	i := slices.IndexFunc(q.Used, func(c *Call) bool { return c.job() == jobRef{j.Handle, j.ID()} })
	if i < 0 {
		return j.Why
	}

	warning := q.Used[i].Warning()
	if j.Why != "" {
		warning += "; " + j.Why
	}

	return warning
}

// Warning tells whoever is asked to approve the call a second time what became of the first.
func (c *Call) Warning() string {
	fate := "may have been made"
	switch c.Outcome {
	case events.CallMade:
		fate = "was made"
	case events.CallFailed:
		fate = "was tried and failed"
	default:
	}
	return fmt.Sprintf("%s has approved this before, and the call %s at %s; approving it again repeats the call", c.Approval.By, fate, c.At.UTC().Format(time.RFC3339))
}
