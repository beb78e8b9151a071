package backup

import (
	"cmp"
	"compress/gzip"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/spool"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// Source is a fleet to back up.
type Source struct {
	Store broker.Store
	Self  events.Incarnation
	Dir   string // for spools; "" is the system's temporary directory
	Room  int64  // bytes that the spools may take; 0 for a share of the disk
	// Pause asks the nodes to delay their writes until resume is called. It only makes success likely, and may be nil.
	Pause func(context.Context) (resume func())
}

// snapshot is a backup in the making.
type snapshot struct {
	Source
	limit  spool.Limit
	facts  audit.BackupHeader
	copies []*streamCopy // in the order of the file

	start        uint64 // the end of FLEET before the copy began
	marks        erasure.Marks
	firstRenewal uint64 // in FLEET; those below it were pruned

	newest  map[string]uint64 // by subject, in the streams that keep one message for each
	erased  erasures
	objects map[string]fileRef // by the subject of the file's record
}

// Create writes a backup to w and then records it in the log. It writes nothing until the instant is captured.
func (src Source) Create(ctx context.Context, w io.Writer, actor string) error {
	return src.Deliver(ctx, w, actor, nil)
}

// Deliver is Create for a writer that may still lose what it has accepted. After the last write it calls commit, unless
// that is nil, and records the backup only if that succeeds.
func (src Source) Deliver(ctx context.Context, w io.Writer, actor string, commit func() error) (err error) {
	s := &snapshot{Source: src, marks: erasure.Marks{}, newest: map[string]uint64{}, erased: newErasures(src.Store.Subjects()), objects: map[string]fileRef{}}
	defer func() {
		for _, c := range s.copies {
			c.spool.Close()
		}
	}()
	if s.limit.Bytes = src.Room; src.Room == 0 {
		if s.limit.Bytes, err = spool.Room(src.Dir); err != nil {
			return err
		}
	}
	for _, step := range []func(context.Context) error{s.ensureKeys, s.noteStart, s.capture, s.findRenewals, s.index, s.copyFiles} {
		if err := step(ctx); errors.Is(err, spool.ErrFull) {
			return errcode.New(errcode.TooLarge, "the backup needs more than the %d MiB that it may use on the disk of %s: a quarter of the free space, 8 GiB at most; free space there, or set the node's TMPDIR",
				s.limit.Bytes>>20, cmp.Or(src.Dir, os.TempDir()))
		} else if err != nil {
			return err
		}
	}

	header, chain, err := s.write(ctx, w)
	if err == nil && commit != nil {
		err = commit()
	}
	if err != nil {
		return err
	}
	return record(ctx, src.Store, events.Meta{Source: src.Self, Actor: actor}, header, chain)
}

func (s *snapshot) addCopy(name events.Stream, stream broker.Stream) (*streamCopy, error) {
	file, err := spool.New(s.Dir, &s.limit)
	if err != nil {
		return nil, err
	}
	c := &streamCopy{name: name, stream: stream, spool: file, moved: make(chan struct{}, 1)}
	s.copies = append(s.copies, c)
	return c, nil
}

func (s *snapshot) capture(ctx context.Context) error {
	readLevel := func() (int, error) { return broker.FleetLevel(ctx, s.Store) }
	fleet, err := patiently(ctx, readLevel)
	if err != nil {
		return err
	}
	if fleet > level.Max {
		return fmt.Errorf("the fleet has feature level %d, and this build supports %d; back it up with its own build", fleet, level.Max)
	}
	s.facts = audit.BackupHeader{Level: fleet, LeaseTTL: events.MillisOf(s.Store.LeaseTTL()), Floor: broker.RestorationOf(s.Store).EpochFloor}
	c := capture{marker: broker.Marker{Store: s.Store, Source: s.Self}, pause: s.Pause}
	for _, name := range streams.At(fleet) {
		switch added, err := s.addCopy(name, s.Store.Stream(name)); {
		case err != nil:
			return err
		case name == events.StreamMail:
			c.mail = added
		default:
			c.others = append(c.others, added)
		}
	}
	if err := c.run(ctx); err != nil {
		return err
	}
	if now, err := patiently(ctx, readLevel); err != nil || now == fleet {
		return err
	}
	return errcode.New(errcode.BackupBusy, "the fleet was upgraded during the backup; try again")
}

// findRenewals finds out how far renewals were pruned during the copy. The file must leave those out: a later
// claim has not seen them, which would fail the audit.
func (s *snapshot) findRenewals(ctx context.Context) error {
	first, err := patiently(ctx, func() (events.Message, error) {
		return s.Store.Stream(events.StreamFleet).Next(ctx, s.Store.Subjects().Renewals(), 1)
	})
	if s.firstRenewal = first.Seq; errors.Is(err, events.ErrNotFound) {
		s.firstRenewal, err = math.MaxUint64, nil
	}
	return err
}

// keepsNewest reports whether a stream keeps one message per subject and overwrites it.
func keepsNewest(st events.Stream) bool {
	return streams.Of(st).Compacted && st != events.StreamMemories && st != streams.Chats
}

// index finds what had been overwritten or forgotten at the instant, and which files existed.
func (s *snapshot) index(ctx context.Context) error {
	for _, c := range s.copies {
		if err := c.replay(ctx, func(m events.Message) error {
			switch {
			case keepsNewest(m.Stream):
				s.newest[m.Subject] = m.Seq
			case m.Stream == events.StreamFleet:
				return s.noteErasure(m)
			case m.Stream == events.StreamMail:
				s.facts.TakenAt = m.At // the last is the marker
			case m.Stream == events.StreamMemories:
				s.erased.note(m, m.Seq)
			case m.Stream == events.StreamEstate:
				s.noteFile(m)
			}
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}

// lines calls fn with the messages of the file.
func (s *snapshot) lines(ctx context.Context, fn func(events.Message) error) error {
	for _, c := range s.copies {
		if err := c.replay(ctx, func(m events.Message) error {
			if m.Seq < s.newest[m.Subject] || m.Seq < s.firstRenewal && isRenewal(m) {
				return nil
			}
			if len(s.marks) > 0 {
				var err error
				if m, err = s.marks.Mask().Message(s.Store.Subjects(), m); err != nil {
					return err
				}
			}
			return s.erased.filter(m, fn)
		}); err != nil {
			return err
		}
	}
	return nil
}

func (s *snapshot) write(ctx context.Context, w io.Writer) (header audit.ExportHeader, chain string, err error) {
	tally, created := audit.NewTally(s.Store.Subjects()), map[events.Stream]string{}
	if err := s.lines(ctx, func(m events.Message) error { tally.Add(m); return nil }); err != nil {
		return header, "", err
	}
	for _, c := range s.copies {
		created[c.name] = c.cut.CreatedAt
	}
	header = tally.Header(created)
	header.Backup = &s.facts
	packed, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // the level is valid
	out, err := audit.NewWriter(packed, header)
	if err == nil {
		err = s.lines(ctx, out.Add)
	}
	if err == nil {
		chain, err = out.Close()
	}
	if err == nil {
		err = packed.Close()
	}
	return header, chain, err
}

// record appends backup-taken, if the fleet's level allows it.
func record(ctx context.Context, store broker.Store, meta events.Meta, header audit.ExportHeader, chain string) error {
	if header.Backup.Level < level.Two {
		return nil
	}
	taken := events.BackupTaken{TakenAt: header.Backup.TakenAt, Chain: chain, Estate: streamOf(header, events.StreamEstate).Last}
	w, err := events.Encode(store.Subjects(), stamped(meta, time.Now()), taken)
	if err == nil { // a duplicate does no harm
		_, err = patiently(ctx, func() (uint64, error) {
			ctx, cancel := context.WithTimeout(ctx, broker.DefaultTimeout)
			defer cancel()
			return store.Stream(events.StreamFleet).Append(ctx, w)
		})
	}
	if err != nil {
		return fmt.Errorf("record the backup: %w", err)
	}
	return nil
}

// stamped completes the envelope of a new event.
func stamped(meta events.Meta, now time.Time) events.Meta {
	meta.ID, meta.Command, meta.Time = rand.Text(), rand.Text(), now
	return meta
}
