package backup

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/spool"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// MaxEpochFloor leaves epochs room to rise and still be exact as JSON numbers.
const MaxEpochFloor = 1 << 52

// Target is an empty broker. *broker.Restorer and *broker.Memory implement it.
type Target interface {
	broker.Store
	Load(ctx context.Context, from broker.Restoration, st events.Stream, createdAt time.Time, fill func(add func(events.Message) error) error) error
}

// Plan is one restore of a file.
type Plan struct {
	broker.Restoration
	// StoppedAt is the last time at which the old fleet may have worked. It is the time of the restore, unless the caller
	// knows better.
	StoppedAt time.Time

	file *File
	now  time.Time
	meta events.Meta // of the events that the restore adds
}

// Plan decides whether the file may be restored now, and chooses an epoch floor of at least minFloor.
//
// The fleet went on claiming after the backup, and so may earlier restores of it. No seat is claimed a thousand
// times a second, so the time in milliseconds is above all those epochs.
func (f *File) Plan(prefix, reason string, minFloor uint64, now time.Time) (*Plan, error) {
	takenAt := f.Header.Backup.TakenAt
	switch {
	case prefix != f.Header.Prefix:
		return nil, errcode.New(errcode.OtherPrefix, "the backup has the stream prefix %q, and this node has %q; write stream.prefix: %[1]s", f.Header.Prefix, prefix)
	case now.Before(takenAt):
		return nil, errcode.New(errcode.ClockBehind, "this machine's clock says %s, before the backup was taken at %s; correct the clock, since new epochs are derived from it",
			now.UTC().Format(time.RFC3339), takenAt.Format(time.RFC3339))
	}
	return &Plan{
		Restoration: broker.Restoration{ID: rand.Text(), TakenAt: takenAt, EpochFloor: max(uint64(now.UnixMilli()), f.highest+1, minFloor)},
		StoppedAt:   now, file: f, now: now.UTC(),
		meta: events.Meta{Source: erasure.Restorer, Actor: events.RestoreActor, Reason: reason},
	}, nil
}

// FloorFromFile reports whether the file's epochs are ahead of the clock. The floor then says nothing about
// epochs that were issued after the backup.
func (p *Plan) FloorFromFile() bool { return p.EpochFloor == p.file.highest+1 }

// Sequel returns what the archive has shown, or nil if none was read.
func (p *Plan) Sequel() *Sequel { return p.file.Sequel }

// LeaseTTL returns the lease TTL of the fleet that was backed up.
func (p *Plan) LeaseTTL() time.Duration { return p.file.Header.Backup.LeaseTTL.Duration() }

// Load reads the file from r again and fills the target. It may spool to dir.
func (p *Plan) Load(ctx context.Context, r io.Reader, to Target, dir string) error {
	in, err := newReader(r, p.file.keys)
	if err != nil {
		return err
	}
	if p.outlived() {
		p.LostUntil = p.StoppedAt
	}

	marker := broker.Marker{Store: to, Source: p.meta.Source}
	for _, name := range streams.At(p.file.Header.Backup.Level) {
		s := streamOf(p.file.Header, name)
		createdAt, _ := time.Parse(time.RFC3339Nano, s.CreatedAt) // Verify has checked it
		err := to.Load(ctx, p.Restoration, name, createdAt, func(add func(events.Message) error) error { return p.fill(in, s, dir, add) })
		var id events.StreamIdentity
		if err == nil { // it tells this history from the one that followed the backup
			id, err = patiently(ctx, func() (events.StreamIdentity, error) { return marker.MarkStream(ctx, name) })
		}
		if err == nil && id.MarkerSeq <= s.Last {
			err = fmt.Errorf("the broker kept it only up to sequence %d of %d", id.MarkerSeq-1, s.Last)
		}
		if err != nil {
			return fmt.Errorf("restore %s: %w", name, err)
		}
	}
	if err := loadFiles(ctx, in, broker.ObjectsOf(to)); err != nil {
		return fmt.Errorf("restore the estate's files: %w", err)
	}
	if in.Chain() != p.file.Audit.Chain {
		return bad("the file changed during the restore")
	}
	return record(ctx, to, p.meta, p.file.Header, in.Chain()) // no backup contains its own record
}

// fill passes one stream to add, with the changes that a restore makes.
func (p *Plan) fill(in *reader, s audit.StreamHeader, dir string, add func(events.Message) error) error {
	last := s.Last
	appendNew := func(m events.Message) error {
		last++
		m.Stream, m.Seq, m.At = s.Stream, last, p.now
		return add(m)
	}
	switch s.Stream {
	case events.StreamFleet:
		if err := in.section(s, func(m events.Message) error { return p.markMailbox(m, add) }); err != nil {
			return err
		}
		return p.addEvents(append(p.closeTenures(s), p.file.Sequel.requests()...), appendNew)
	case events.StreamMail:
		return in.section(s, func(m events.Message) error { return p.markMail(m, add) })
	case events.StreamWork:
		return p.fillLedger(in, s, dir, add, appendNew)
	case events.StreamMemories:
		return in.section(s, func(m events.Message) error {
			return p.file.erased.filter(m, func(m events.Message) error { return p.disarm(m, add) })
		})
	case events.StreamBlobs:
		if err := in.section(s, func(m events.Message) error { return p.file.erased.filter(m, add) }); err != nil {
			return err
		}
		return p.addLostCalls(appendNew)
	case events.StreamTurns:
		return in.section(s, func(m events.Message) error { return p.file.erased.filter(m, add) })
	case streams.Chats:
		return in.section(s, func(m events.Message) error { return p.file.Sequel.filterChats(m, add) })
	case events.StreamEstate:
		return in.section(s, func(m events.Message) error {
			if r, _ := decode[events.EstateRecord](p.file.subjects, m); r.Kind == events.EstateNode {
				return nil // a node that never returns would block retention
			}
			return add(m)
		})
	default:
		return in.section(s, add)
	}
}

// closeTenures fences the open tenures, after a marker that records the reason even if there are none.
func (p *Plan) closeTenures(fleet audit.StreamHeader) []events.Event {
	added := []events.Event{events.StreamMarked{Stream: fleet.Stream, Marker: p.ID, CreatedAt: fleet.CreatedAt}}
	byName := func(a, b events.Lease) int { return strings.Compare(a.String(), b.String()) }
	for _, lease := range slices.SortedFunc(maps.Keys(p.file.leases), byName) {
		if l := p.file.leases[lease]; l.Status == aggregates.LeaseHeld {
			added = append(added, events.LeaseFenced{Lease: lease, Epoch: l.Epoch, Owner: l.Owner, Reason: p.meta.Reason, By: events.RestoreActor})
		}
	}
	return added
}

func (p *Plan) addEvents(added []events.Event, add func(events.Message) error) error {
	for _, e := range added {
		w, err := events.Encode(p.file.subjects, stamped(p.meta, p.now), e)
		if err == nil {
			err = add(events.Message{Subject: w.Subject, Header: w.Header, Data: w.Data})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// fillLedger moves the records about mail that is still present to the end of WORK. With their old timestamps they
// might expire at once, and the work would be repeated.
func (p *Plan) fillLedger(in *reader, s audit.StreamHeader, dir string, add, appendNew func(events.Message) error) error {
	moved, err := spool.New(dir, &spool.Limit{Bytes: math.MaxInt64})
	if err != nil {
		return err
	}
	defer moved.Close()
	if err := in.section(s, func(m events.Message) error {
		var present bool
		switch r, _ := events.Decode(p.file.subjects, m); e := r.Event.(type) {
		case events.TurnCompleted:
			present = p.file.mail.mayHave(e.Handle, e.EventID) || p.file.mail.mayHave(e.Handle, channel.MailOf(e.EventID))
		case events.ReplyAttempted:
			present = p.file.mail.mayHave(e.Handle, e.EventID)
		case events.ReplyPosted:
			present = p.file.mail.mayHave(e.Handle, e.EventID)
		default:
		}
		if present {
			return moved.Add(m)
		}
		return add(m)
	}); err != nil {
		return err
	}
	return moved.Replay(appendNew)
}

// markMailbox keeps a seat from answering the e-mail again that arrived after the backup, and is still on its server.
func (p *Plan) markMailbox(m events.Message, add func(events.Message) error) error {
	if !strings.HasPrefix(m.Subject, strings.TrimSuffix(p.file.subjects.Email("*"), "*")) {
		return add(m)
	}
	e, ok := decode[events.EmailRead](p.file.subjects, m)
	if !ok {
		return add(m)
	}
	e.LostUntil = max(e.LostUntil, p.StoppedAt.Unix())
	return rewrite(p.file.subjects, m, e, add)
}

// disarm keeps a job from repeating what the old fleet may have done after the backup, such as an approved call.
func (p *Plan) disarm(m events.Message, add func(events.Message) error) error {
	if p.file.jobs[m.Subject] != m.Seq || !p.outlived() {
		return add(m)
	}
	j, _ := decode[events.JobRecorded](p.file.subjects, m)
	if j.State == events.JobEnded && len(job.Owed(j)) == 0 {
		return add(m)
	}

	if j.Kind == events.JobApproval && j.State == events.JobWaiting {
		j.Why = warnOfRestore(p.file.Sequel.warnOfUse(j), p.TakenAt)
	}
	j.Spent = j.Spent || (j.Approved && job.Open(j))
	if p.parks(j.Baggage.ReplyTo) {
		j = job.Restored(j, p.now)
	}

	return rewrite(p.file.subjects, m, j, add)
}

// warnOfRestore adds to the warning of a waiting approval that it was restored. The warning of an earlier restore
// stays as it is, since it names the earlier time.
func warnOfRestore(warning string, taken time.Time) string {
	const restored = "restored from a backup of "
	switch {
	case warning == "":
		return restored + taken.Format(time.RFC3339) + ": the call may have been made since, or denied and the work finished; check before you approve it"
	case strings.Contains(warning, restored):
		return warning
	}
	return warning + "; also " + restored + taken.Format(time.RFC3339)
}
