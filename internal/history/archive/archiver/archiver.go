// Package archiver is the duty that copies FLEET into the archive (docs/design/history.md).
//
// It creates a segment, records that in the event log with a seal, and then purges the calls and seals that the
// segment has. Its invariants are:
//
//  1. Nothing is purged until a seal covers it and the sealed segment was read back from the store.
//  2. Segments are only created, in a store that was seen to refuse a second creation.
//  3. A chapter does not go on, and nothing is purged, while the store lacks its sealed head.
//  4. Any number of archivers may run, stall or die at any point. The store picks one segment for each number, and a
//     compare-and-set picks one seal. The duty's lease only saves work.
//  5. The private key is used for signing alone, and no free text of an event reaches the store.
package archiver

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
)

const (
	// A round writes one segment at most. A longer backlog waits for the next tick.
	maxRounds    = 100
	roundTimeout = 2 * time.Minute
	// listTimeout is added for a chapter's first segment. Both together fit into a duty's tick.
	listTimeout = 6 * time.Minute
	// finalTimeout is how long the archive may delay a node's shutdown.
	finalTimeout = 5 * time.Second
	// maxRequired bounds the chapters whose heads a note lists. Those require the older ones in turn.
	maxRequired = 1000
)

// Seals reads and appends seals; *commands.Shell does.
type Seals interface {
	LastSeal(ctx context.Context) (e events.ArchiveSealed, position uint64, err error)
	Seal(ctx context.Context, e events.ArchiveSealed, last uint64) (position uint64, err error)
}

// Target is where a node writes segments, and the key that signs them.
type Target struct {
	Store objectstore.Store
	Key   *archive.Key
}

// An Archiver belongs to one goroutine at a time.
type Archiver struct {
	Target
	Broker broker.Store
	Seals  Seals
	Log    *slog.Logger

	createOnly bool    // the store has passed its test
	setting    setting // as of the revision at revisedAt
	revisedAt  uint64
}

// Tick archives what FLEET has. After the company has turned the archive off, it archives only until FLEET has no calls.
func (a *Archiver) Tick(ctx context.Context) error {
	for range maxRounds {
		more, err := a.round(ctx)
		if errors.Is(err, events.ErrConflict) {
			continue // another archiver sealed first
		}
		if err != nil || !more {
			return err
		}
	}
	return nil
}

// Finish ticks once more when a node stops, although ctx has ended. Every node with a key does so, because the duty's
// holder may have stopped before this node's last calls.
func (a *Archiver) Finish(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), finalTimeout)
	defer cancel()
	if err := a.Tick(ctx); err != nil {
		a.Log.Warn("archive_not_finished", "err", err, "do", "keep the event log until a node with the archive's key has run again")
	}
}

// round takes the next step, and reports whether there may be another.
func (a *Archiver) round(ctx context.Context) (more bool, err error) {
	s, err := a.observe(ctx)
	if err != nil || s.next() == rest {
		return false, err
	}
	timeout := roundTimeout
	if s.seal.Number == 0 {
		timeout += listTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	if !a.createOnly {
		if err := objectstore.CheckCreateOnly(ctx, a.Store); err != nil {
			return false, fmt.Errorf("test the archive's store: %w", err)
		}
		a.createOnly = true
	}

	switch {
	case s.next() == extendChapter:
		return a.extend(ctx, s)
	case s.restored:
		return true, a.open(ctx, s, "the event log was restored")
	default:
		return true, a.open(ctx, s, "the archive was turned on")
	}
}

func (a *Archiver) open(ctx context.Context, s state, why string) error {
	var suffix [4]byte
	_, _ = rand.Read(suffix[:]) // never fails, by its documentation
	seal := s.opening(time.Now(), hex.EncodeToString(suffix[:]))
	if _, err := a.Seals.Seal(ctx, seal, s.sealedAt); err != nil {
		return fmt.Errorf("open a chapter: %w", err)
	}
	a.Log.Info("archive_chapter_opened", "chapter", seal.Chapter, "why", why)
	return nil
}

// extend writes the chapter's next segment, if one is due.
func (a *Archiver) extend(ctx context.Context, s state) (more bool, err error) {
	if err := a.confirmAndPurge(ctx, s.seal); err != nil {
		return false, err
	}
	n, err := a.readNews(ctx, s.seal.Through)
	if err != nil || !s.due(n, a.Broker.Subjects()) {
		return false, err
	}

	draft := archive.Draft{
		Note:     archive.Note{Chapter: s.seal.Chapter, Number: s.seal.Number + 1, Time: n.through, Previous: s.previous()},
		Subjects: a.Broker.Subjects(), CreatedAt: n.createdAt, After: s.seal.Through, Messages: n.messages,
	}
	if draft.Number == 1 {
		if draft.Requires, err = a.otherHeads(ctx, s.seal, n.createdAt); err != nil {
			return false, err
		}
	}
	packed, head, err := draft.Pack(a.Key)
	if err != nil {
		return false, err
	}

	name := archive.Name(draft.Chapter, draft.Number)
	switch err := a.Store.Create(ctx, name, bytes.NewReader(packed)); {
	case errors.Is(err, objectstore.ErrExists):
		return true, a.adopt(ctx, s)
	case err != nil:
		return false, fmt.Errorf("create %s: %w", name, err)
	}

	return n.full, a.seal(ctx, s, draft.Note, head, n.messages[len(n.messages)-1].Seq)
}

// adopt seals the next segment, which an earlier attempt or another archiver created. If that is not this log's, the
// chapter cannot go on.
func (a *Archiver) adopt(ctx context.Context, s state) error {
	found, err := archive.Load(ctx, a.Store, a.Key.Trusted(), s.seal.Chapter, s.seal.Number+1)
	if errors.As(err, new(*archive.Damage)) {
		return a.open(ctx, s, err.Error())
	}
	if err != nil {
		return err
	}

	stored, err := a.fleet().Get(ctx, found.Last().Seq)
	if err != nil && !errors.Is(err, events.ErrNotFound) {
		return err
	}
	if !s.adopts(found, stored) {
		return a.open(ctx, s, archive.Name(found.Chapter, found.Number)+" does not match this event log")
	}

	return a.seal(ctx, s, found.Note, found.Head, found.Last().Seq)
}

func (a *Archiver) seal(ctx context.Context, s state, n archive.Note, head string, through uint64) error {
	seal := events.ArchiveSealed{Chapter: n.Chapter, Number: n.Number, Head: head, Through: through, Time: n.Time}
	name := archive.Name(n.Chapter, n.Number)
	if _, err := a.Seals.Seal(ctx, seal, s.sealedAt); err != nil {
		return fmt.Errorf("seal %s: %w", name, err)
	}
	a.Log.Info("archive_sealed", "segment", name, "head", head)
	return a.confirmAndPurge(ctx, seal)
}

// confirmAndPurge fails unless the store has the segment of a stored seal. It then purges what the seal covers.
func (a *Archiver) confirmAndPurge(ctx context.Context, seal events.ArchiveSealed) error {
	if seal.Number == 0 {
		return nil
	}
	head, _, err := archive.Peek(ctx, a.Store, seal.Chapter, seal.Number)
	if err != nil && !archive.Unusable(err) {
		return err
	}
	if head != seal.Head {
		return fmt.Errorf("the store lacks the sealed segment %s, or has it altered; give all nodes the same archive.store, or put the segment back; "+
			"if it is lost, pause the seats, and open a new chapter by turning `archive` off and on again in the company file", archive.Name(seal.Chapter, seal.Number))
	}

	return a.purge(ctx, seal.Through)
}

// otherHeads returns the heads that the first note of a chapter requires: the last one that this log sealed, even if the
// store lacks it, and the newest of each other chapter of this fleet. A stray chapter of another fleet stays removable.
func (a *Archiver) otherHeads(ctx context.Context, opening events.ArchiveSealed, createdAt string) (heads []string, err error) {
	if archive.IsHead(opening.Head) {
		heads = append(heads, opening.Head)
	}

	listing, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	listed, unread, err := archive.List(listing, a.Store)
	if err != nil && listing.Err() != nil && ctx.Err() == nil {
		// The next attempt would be no faster, and the chapter would never begin.
		a.Log.Warn("archive_not_listed", "chapter", opening.Chapter, "err", err, "do", "run `tenure audit --archive`, and keep the heads of the earlier chapters elsewhere")
		return heads, nil
	}
	if err != nil {
		return nil, err
	}

	// An attempt that failed may have left the chapter's own folder empty.
	unread = slices.DeleteFunc(unread, func(u archive.Unread) bool { return u.Name == opening.Chapter })
	if len(unread) > 0 {
		a.Log.Warn("archive_unread", "chapter", opening.Chapter, "count", len(unread), "first", unread[0].String(), "do", "run `tenure audit --archive`, which names them")
	}

	delete(listed, opening.Chapter)
	chapters := slices.Sorted(maps.Keys(listed))
	for _, chapter := range chapters[max(0, len(chapters)-maxRequired):] {
		files := listed[chapter]
		head, fleet, err := archive.Peek(ctx, a.Store, chapter, files[len(files)-1].Number)
		if err != nil && !archive.Unusable(err) { // old damage is for the audit to report, and must not stop new evidence
			return nil, err
		}
		if err == nil && fleet == createdAt {
			heads = append(heads, head)
		}
	}
	slices.Sort(heads)

	return slices.Compact(heads), nil
}
