package archiver

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

// patience is how long a read of FLEET may give nothing.
const patience = 30 * time.Second

func (a *Archiver) fleet() broker.Stream { return a.Broker.Stream(events.StreamFleet) }
func (a *Archiver) facts() broker.Facts  { return broker.FactsOf(a.Broker, events.StreamFleet) }

// observe reads the state from FLEET's leader. The node's own company may lag behind the seals.
func (a *Archiver) observe(ctx context.Context) (s state, err error) {
	ctx, cancel := context.WithTimeout(ctx, roundTimeout)
	defer cancel()

	if s.seal, s.sealedAt, err = a.Seals.LastSeal(ctx); err != nil {
		return s, fmt.Errorf("read the archive's seal: %w", err)
	}
	if s.setting, err = a.readSetting(ctx); err != nil {
		return s, fmt.Errorf("read whether the company has an archive: %w", err)
	}
	if s.calls, err = a.hasEvent(ctx, 1, follow.End, a.Broker.Subjects().Calls()); err != nil {
		return s, err
	}
	if s.next() == extendChapter { // otherwise it changes nothing, and the seal may be years back
		s.restored, err = a.restoredAfter(ctx, s.sealedAt)
	}

	return s, err
}

// readSetting reads the revisions that are new since its last call.
func (a *Archiver) readSetting(ctx context.Context) (setting, error) {
	var unreadable error // of the newest revision: a later one replaces it
	for r, err := range a.facts().After(ctx, a.Broker.Subjects().Company(), a.revisedAt) {
		if err != nil {
			return setting{}, err
		}
		revision, _ := r.Event.(events.CompanyApplied)
		var on bool
		if on, unreadable = hasArchive(revision); unreadable != nil {
			continue
		}
		if on != a.setting.on {
			a.setting = setting{on, r.Seq}
		}
		a.revisedAt = r.Seq
	}
	if a.setting.on { // nodes keep the last revision that they could read, so they go on attesting
		return a.setting, nil
	}

	return a.setting, unreadable
}

func hasArchive(revision events.CompanyApplied) (bool, error) {
	if revision.Level < level.Five {
		return false, nil
	}
	document, err := company.Unpack(revision.Document)
	if err != nil {
		return false, err
	}
	c, err := company.ParseApplied(fmt.Sprint("revision ", revision.Revision), document)
	return c.Archive != nil, err
}

// restoredAfter reports whether a restore left its marker after that position.
func (a *Archiver) restoredAfter(ctx context.Context, position uint64) (bool, error) {
	for r, err := range a.facts().After(ctx, a.Broker.Subjects().FleetLog(), position) {
		if err != nil || r.Meta.Actor == events.RestoreActor {
			return err == nil, err
		}
	}
	return false, nil
}

// hasEvent asks the leader whether one of the filters has an event at the positions from..to.
func (a *Archiver) hasEvent(ctx context.Context, from, to uint64, filters ...string) (bool, error) {
	for _, filter := range filters {
		switch m, err := a.facts().Next(ctx, filter, from); {
		case errors.Is(err, events.ErrNotFound):
		case err != nil:
			return false, err
		case m.Seq <= to:
			return true, nil
		}
	}
	return false, nil
}

// news is what the next segment would have. Its messages lack no archived event before their last.
type news struct {
	messages  []events.Message
	full      bool      // FLEET may have more
	through   time.Time // see archive.Note.Time
	createdAt string    // of FLEET
}

// archived returns the subjects that the archive copies.
func archived(s events.Subjects) []string {
	return append(s.FleetEdges(), s.Calls(), s.Backups(), s.Archive())
}

func (a *Archiver) readNews(ctx context.Context, after uint64) (news, error) {
	n := news{through: time.Now().UTC()} // before the end of FLEET is asked for
	info, err := a.fleet().Info(ctx)
	if err != nil {
		return news{}, err
	}
	n.createdAt = info.CreatedAt.UTC().Format(time.RFC3339Nano)

	reached := after
	span := follow.Span{From: after + 1, To: info.Last, Filters: archived(a.Broker.Subjects()), Patience: patience, Name: events.StreamFleet}
	// The reader may be on a replica that lags, so the leader says whether it has caught up.
	span.More = func(ctx context.Context) (bool, error) { return a.hasEvent(ctx, reached+1, span.To, span.Filters...) }

	var size int
	var line []byte
	for m, err := range follow.Read(ctx, a.fleet(), span) {
		if err != nil {
			return news{}, fmt.Errorf("read FLEET after position %d: %w", reached, err)
		}
		reached = m.Seq
		if m.Foreign() {
			continue // nothing is known about what it contains
		}
		if m, err = withhold(a.Broker.Subjects(), m); err != nil {
			return news{}, err
		}

		n.messages = append(n.messages, m)
		line = audit.AppendMessage(line[:0], m)
		if size += len(line); size >= archive.FullSize {
			n.full = true
			n.through = m.At.UTC()
			break
		}
	}

	return n, nil
}

// purge removes the calls and seals up to that position. A seal comes after what it covers, so the newest stays.
func (a *Archiver) purge(ctx context.Context, through uint64) error {
	for _, filter := range []string{a.Broker.Subjects().Calls(), a.Broker.Subjects().Archive()} {
		found, err := a.hasEvent(ctx, 1, through, filter)
		if err != nil {
			return err
		}
		if !found {
			continue // a purge delays the renewals of leases, even if it finds nothing
		}
		// Info fails if the log was restored while this process stalled. The positions are then those of other calls.
		if _, err := a.fleet().Info(ctx); err != nil {
			return err
		}
		if err := a.fleet().Purge(ctx, filter, through+1); err != nil {
			return fmt.Errorf("purge what is archived: %w", err)
		}
	}

	return nil
}
