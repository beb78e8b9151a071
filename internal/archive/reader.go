package archive

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/objects"
)

// ErrEmpty says that a store has no segment.
var ErrEmpty = errors.New("the archive has no segments; name the folder or prefix that has the chapters, as archive.store in the node's file does")

// A Chapter describes the segments of a chapter that were verified.
type Chapter struct {
	Name     string
	Prefix   string // of the fleet's subjects
	Head     string // of the last segment
	Segments uint64
	From     time.Time // when FLEET stored the first event
	Through  time.Time // the time of the last note
	Last     uint64    // the position of the last event
}

// add extends c by the next segment.
func (c *Chapter) add(s *Segment) error {
	if err := s.Continues(c.Head, c.Last); err != nil {
		return err
	}
	if c.Segments == 0 {
		c.Prefix = s.Header.Prefix
		c.From = s.Messages[0].At
	}
	c.Head = s.Head
	c.Segments = s.Number
	c.Through = s.Time
	c.Last = s.Last().Seq
	return nil
}

// A Reader reads the segments that an archive had when it was opened. It is safe for concurrent use.
type Reader struct {
	store   objects.Store
	trusted Trusted
	highest map[string]uint64 // by chapter
}

// Open lists an archive, and verifies nothing yet. It returns ErrEmpty if there is no segment.
func Open(ctx context.Context, store objects.Store, trusted Trusted) (*Reader, error) {
	highest, err := List(ctx, store)
	if err != nil {
		return nil, err
	}
	if len(highest) == 0 {
		return nil, ErrEmpty
	}
	return &Reader{store, trusted, highest}, nil
}

// Chapters returns the names of the chapters, oldest first.
func (r *Reader) Chapters() []string { return slices.Sorted(maps.Keys(r.highest)) }

// Read verifies the segments of one chapter in order, and passes each that is good to each, which may be nil. It stops at
// the first error, which is a *Damage, the store's or that of each. The Chapter then describes the good segments.
func (r *Reader) Read(ctx context.Context, chapter string, each func(*Segment) error) (Chapter, error) {
	read := Chapter{Name: chapter}
	if r.highest[chapter] == 0 {
		return read, fmt.Errorf("the archive has no chapter %q; it has %s", chapter, strings.Join(r.Chapters(), ", "))
	}
	for s, err := range r.segments(ctx, chapter) {
		if errors.Is(err, objects.ErrNotFound) {
			return read, &Damage{chapter, read.Segments + 1, "it is missing"}
		}
		if err == nil {
			err = read.add(s)
		}
		if err == nil && each != nil {
			err = each(s)
		}
		if err != nil {
			return read, err
		}
	}

	return read, nil
}

// segments yields a chapter's segments. It loads the next one while the caller works, so two are in memory.
func (r *Reader) segments(ctx context.Context, chapter string) iter.Seq2[*Segment, error] {
	return func(yield func(*Segment, error) bool) {
		var loading sync.WaitGroup
		defer loading.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()

		next, nextErr := Load(ctx, r.store, r.trusted, chapter, 1)
		for number := uint64(1); number <= r.highest[chapter]; number++ {
			loading.Wait()
			s := next
			err := nextErr
			if err == nil {
				err = context.Cause(ctx)
			}
			if err == nil && number < r.highest[chapter] {
				loading.Go(func() { next, nextErr = Load(ctx, r.store, r.trusted, chapter, number+1) })
			}
			if !yield(s, err) || err != nil {
				return
			}
		}
	}
}

// Verify reads all chapters as Read does, and goes on with the next after damage. It also reports as damage each head
// that is in heads, or that a chapter requires, and that no good segment has. The error is the store's or that of each.
func (r *Reader) Verify(ctx context.Context, heads []string, each func(*Segment) error) (chapters []Chapter, damages []*Damage, err error) {
	missing, err := r.required(ctx, heads)
	if err != nil {
		return nil, nil, err
	}
	for _, name := range r.Chapters() {
		chapter, err := r.Read(ctx, name, func(s *Segment) error {
			delete(missing, s.Head)
			if each == nil {
				return nil
			}
			return each(s)
		})
		chapters = append(chapters, chapter)
		if damage, is := errors.AsType[*Damage](err); is {
			damages = append(damages, damage)
		} else if err != nil {
			return chapters, damages, err
		}
	}
	for _, head := range slices.Sorted(maps.Keys(missing)) {
		damages = append(damages, missing[head])
	}

	return chapters, damages, nil
}

// required returns the heads that the archive must have, each with what its absence means. They are collected first
// so that Verify need not remember the heads of years of segments.
func (r *Reader) required(ctx context.Context, heads []string) (map[string]*Damage, error) {
	required := map[string]*Damage{}
	for _, chapter := range r.Chapters() {
		first, err := fetch(ctx, r.store, chapter, 1)
		if err != nil && !Unusable(err) {
			return nil, err
		}
		if err != nil || r.trusted.verify(first.signed) != nil {
			continue // Read reports it
		}
		for _, head := range first.Requires {
			required[head] = &Damage{chapter, 1, "it requires the head " + head + ", which no intact segment has: an earlier chapter is missing, cut short or damaged"}
		}
	}
	for _, head := range heads {
		head = strings.ToLower(strings.TrimSpace(head))
		required[head] = &Damage{Why: "no intact segment has the head " + head + ": the archive was cut short or rewritten, or the head is another archive's"}
	}

	return required, nil
}
