package backup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/internal/job/lostcalls"
	"github.com/seat-tenure/tenure/projections/erasure"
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
	// Untied counts the calls whose work is not known. Each counts for all the open work of its seat.
	Untied int
	// Repeated are the erasures that the restore requests again.
	Repeated []erasure.State
	// Unrepeated are the other erasures that the backup lacks. Either it also lacks the key under which they name
	// customers, or they are older than it: an earlier restore lost them, and the customer may have come back since.
	Unrepeated []erasure.State
	// Blocks has the digests of the senders who were blocked or unblocked after the backup. The restore does not repeat that.
	Blocks map[string]bool
	// Cancelled maps the token of each chain that was cancelled after the backup to who cancelled it. The restore cancels them
	// again if Recancels is set, which needs a backup from feature level 7 or above.
	Cancelled map[string]string
	Recancels bool
	// Damages are what is wrong with the archive. The other fields come from the segments that verify.
	Damages []*archive.Damage

	erased finder.Set                  // what Repeated had found
	lost   map[string][]lostcalls.Call // Calls, by seat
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

// ReadArchive verifies an archive and sets f.Sequel, so that a restore repeats the later erasures and tells the
// seats of the later calls. The caller decides whether Sequel.Damages stop the restore.
//
// Every chapter of the backup's fleet counts, also those of its restores: none of them can be told to be the real one.
func (f *File) ReadArchive(ctx context.Context, from *archive.Reader) error {
	fold := sequelFold{
		Sequel: Sequel{Blocks: map[string]bool{}, Cancelled: map[string]string{}, Recancels: f.Header.Backup.Level >= level.Seven},
		file:   f, attested: map[events.CallRef]bool{}, omitted: map[events.CallRef]bool{}, outcomes: map[events.CallRef]events.CallOutcome{},
	}
	_, damages, err := from.PastDamage().Verify(ctx, nil, fold.addSegment)
	switch {
	case err != nil:
		return err
	case fold.Through.IsZero() && len(damages) > 0:
		return fmt.Errorf("no segment of the backup's fleet verifies: %w", damages[0])
	case fold.Through.IsZero():
		return errors.New("no chapter is of the backup's fleet; name the archive that this fleet wrote")
	}
	fold.Damages = damages
	f.Sequel = fold.finish()
	f.Sequel.sortCalls(f.stateKey(lostcalls.KeyName))

	return nil
}

// sequelFold builds a Sequel. Chapters repeat events of earlier ones, and it counts each once.
type sequelFold struct {
	Sequel
	file     *File
	lacking  []erasure.State       // the erasures that the backup lacks
	found    []events.ErasureFound // by those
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
		if e.Chain == q.file.Audit.Chain && r.Meta.Source != erasure.Restorer {
			q.Recorded = true
		}
	case events.ErasureRequested:
		if !hasErasure(q.lacking, e.ID) && !hasErasure(q.file.erasures, e.ID) {
			q.lacking = append(q.lacking, erasure.Evolve(erasure.State{}, r))
		}
	case events.ErasureFound:
		if hasErasure(q.lacking, e.ID) {
			q.found = append(q.found, e)
		}
	case events.SenderBlocked:
		q.noteBlock(e.Digest, r.At)
	case events.SenderUnblocked:
		q.noteBlock(e.Digest, r.At)
	case events.ChainCancelled:
		if r.At.After(q.file.fleetEnd) && !q.file.cancelled[e.Chain] { // another restore may have repeated it
			q.Cancelled[e.Chain] = e.By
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

func (q *sequelFold) noteBlock(digest string, at time.Time) {
	if at.After(q.file.fleetEnd) {
		q.Blocks[digest] = true
	}
}

// covers reports whether an event of FLEET came before the backup. Restores reuse positions, and the clocks of two
// leaders differ, so neither tells by itself.
func (f *File) covers(r events.Recorded) bool {
	return r.Seq <= streamOf(f.Header, events.StreamFleet).Last && !r.At.After(f.fleetEnd)
}

// sortErasures decides which of the erasures that the backup lacks are repeated.
func (q *sequelFold) sortErasures() {
	for _, e := range q.lacking {
		redone := func(s erasure.State) bool { return s.Subject == e.Subject && s.Requested.After(e.Requested) }
		switch {
		case slices.ContainsFunc(q.file.erasures, redone):
		case len(q.file.erasureKey) == 0 || q.file.fleetEnd.Sub(e.Requested) > maxSkew:
			q.Unrepeated = append(q.Unrepeated, e)
		default:
			q.Repeated = append(q.Repeated, e)
		}
	}
	found := slices.DeleteFunc(q.found, func(e events.ErasureFound) bool { return !hasErasure(q.Repeated, e.ID) })
	q.erased = finder.NewSet(q.file.erasureKey, found)
}

func (q *sequelFold) finish() *Sequel {
	q.sortErasures()
	sequel := q.Sequel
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

// filterChats passes a message of CHATS on, unless it is of an erased customer's web chat. The nodes find a chat only by
// its visitor's name, which nothing else in the backup may have any more. q may be nil.
func (q *Sequel) filterChats(m events.Message, next func(events.Message) error) error {
	if q != nil && q.erased.HasTranscript(m.Subject) {
		return nil
	}
	return next(m)
}

// requests returns the events that have the nodes repeat erasures and cancellations. Erasures keep their ids, so that the restore of a
// later backup does not repeat them once more. q may be nil.
func (q *Sequel) requests() (requests []events.Event) {
	if q == nil {
		return nil
	}
	for _, e := range q.Repeated {
		reason := "repeated after a restore; first requested at " + e.Requested.UTC().Format(time.RFC3339)
		requests = append(requests, events.ErasureRequested{ID: e.ID, Kind: e.Kind, Subject: e.Subject, By: e.By, Reason: reason})
	}
	if !q.Recancels {
		return requests
	}

	for _, chain := range slices.Sorted(maps.Keys(q.Cancelled)) {
		requests = append(requests, events.ChainCancelled{Chain: chain, By: q.Cancelled[chain], Reason: "repeated after a restore"})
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
