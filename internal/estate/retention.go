package estate

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/projections"
)

// What can hold the retention floor.
const (
	heldByAge    = "age"
	heldByNode   = "node"
	heldByBackup = "backup"
	heldByHold   = "hold"
)

// BackupTerms is what backups need of retention.
type BackupTerms struct {
	Taken    bool   // in the last 30 days
	Position uint64 // of ESTATE in the newest one
	Running  bool
}

// term is a position up to which something allows purging. One that is unreadable allows nothing.
type term struct {
	name, node string
	position   uint64
}

// lowest prefers the earlier of equal terms.
func lowest(terms []term) term {
	return slices.MinFunc(terms, func(a, b term) int { return cmp.Compare(a.position, b.position) })
}

// copyTerms returns what the registered nodes allow.
func copyTerms(copies []records.CopyStatus, generation uint64) (terms []term) {
	for _, c := range copies {
		switch {
		case c.State == string(projections.CopyRebuilding), c.Generation == generation && !c.Complete:
			terms = append(terms, term{heldByHold, c.Node, 0})
		case c.Generation != generation || c.Reason == reasonWrongStream:
			terms = append(terms, term{heldByNode, c.Node, 0})
		default:
			terms = append(terms, term{heldByNode, c.Node, c.Position})
		}
	}
	return terms
}

func (s *Service) backups(ctx context.Context) (BackupTerms, error) {
	if s.Backups == nil {
		return BackupTerms{}, nil
	}
	return s.Backups(ctx)
}

// readerTerms returns the terms node, backup and hold.
func (s *Service) readerTerms(ctx context.Context, generation uint64) (terms []term) {
	nodes, err := s.registered(ctx)
	if err != nil {
		terms = append(terms, term{name: heldByNode})
	}
	maps.DeleteFunc(nodes, func(_ string, evicted bool) bool { return evicted })
	terms = append(terms, copyTerms(s.survey(ctx, slices.Collect(maps.Keys(nodes))), generation)...)
	switch b, err := s.backups(ctx); {
	case err != nil:
		terms = append(terms, term{name: heldByBackup}, term{name: heldByHold})
	case b.Running:
		terms = append(terms, term{name: heldByHold})
	case b.Taken:
		terms = append(terms, term{name: heldByBackup, position: b.Position})
	}
	return terms
}

// ageTerm bisects for the newest event that is older than keep, by the broker's clock.
func (s *Service) ageTerm(ctx context.Context, info broker.StreamInfo, floor uint64, keep time.Duration) term {
	low, high := floor, info.Last
	for low < high {
		mid := high - (high-low)/2
		m, err := s.stream().Next(ctx, s.Store.Subjects().Estate(), mid)
		if err == nil && m.Seq <= high && info.Now.Sub(m.At) >= keep {
			low = m.Seq
		} else {
			high = mid - 1
		}
	}
	return term{name: heldByAge, position: low}
}

// retentionState belongs to the goroutine of the duty.
type retentionState struct {
	purged point // what this process has purged up to
}

// Retain is a tick of the duty retention. It publishes the floor, then purges the versions replaced below it.
func (s *Service) Retain(ctx context.Context) error {
	settings := s.Company().Estate
	if settings == nil {
		return nil
	}
	a, err := s.readAnchor(ctx)
	if err != nil || a.Generation == 0 {
		return err
	}
	info, err := s.verifyStream(ctx, a)
	if err = cmp.Or(err, s.Confirm(ctx)); err != nil { // a newer revision may keep versions for longer
		return err
	}
	old := a
	held := lowest(append([]term{s.ageTerm(ctx, info, a.Floor, settings.KeepVersions)}, s.readerTerms(ctx, a.Generation)...))
	if a.HeldBy != held.name || a.Node != held.node {
		a.HeldBy, a.Node, a.Since = held.name, held.node, time.Now().UTC()
	}
	if a.Floor = max(a.Floor, held.position); a.Floor != old.Floor || a.HeldBy != old.HeldBy || a.Node != old.Node {
		if a, err = s.publish(ctx, a); err != nil {
			return err
		}
	}
	if s.retention.purged.Generation != a.Generation {
		s.retention.purged = point{Generation: a.Generation}
	}
	if held.position <= s.retention.purged.Position {
		return nil
	}
	if err := s.purgeReplaced(ctx, a, s.retention.purged.Position, held.position); err != nil {
		return err
	}
	s.retention.purged.Position = held.position
	// A copy may just be checking the marker of the old anchor.
	return s.stream().Purge(ctx, s.markers(), min(held.position, old.MarkerSeq))
}

// purgeReplaced purges the versions that events after from, up to floor, have replaced.
func (s *Service) purgeReplaced(ctx context.Context, a anchor, from, floor uint64) error {
	counts, err := s.stream().Subjects(ctx, s.Store.Subjects().EstateRecords("*"))
	if err != nil {
		return err
	}
	kept := map[string]uint64{}
	for m, err := range follow.Read(ctx, s.stream(), follow.Span{From: from + 1, To: floor}) {
		if err != nil {
			return err
		}
		if counts[m.Subject] < 2 {
			continue
		}
		if r, _, err := decode[records.Record](s, m, nil); err == nil && a.Includes(r, m.Seq) {
			kept[m.Subject] = m.Seq
		}
	}
	return s.purge(ctx, a, kept)
}

// purge removes the events of each subject below a position. A marker goes first, so that the head is never a gap.
func (s *Service) purge(ctx context.Context, a anchor, below map[string]uint64) error {
	if len(below) == 0 {
		return nil
	}
	if err := s.mark(ctx, a); err != nil {
		return err
	}
	for _, subject := range slices.SortedFunc(maps.Keys(below), func(a, b string) int { return cmp.Compare(below[a], below[b]) }) {
		// In a recreated stream, the same positions would be current records.
		if _, err := s.verifyStream(ctx, a); err != nil {
			return err
		}
		if err := s.stream().Purge(ctx, subject, below[subject]); err != nil {
			return err
		}
	}
	return nil
}
