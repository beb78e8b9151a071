package archive

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/objectstore"
)

// ErrEmpty says that a store has no segment.
var ErrEmpty = errors.New("the archive has no segments; name the folder or prefix that has the chapters, as archive.store in the node's file does")

// EmptyError is ErrEmpty, with what the store has instead.
type EmptyError struct{ Unread []Unread }

func (e *EmptyError) Error() string {
	if len(e.Unread) == 0 {
		return ErrEmpty.Error()
	}
	return fmt.Sprintf("%v; %v", ErrEmpty, e.Unread[0])
}

func (e *EmptyError) Unwrap() error { return ErrEmpty }

// A Reader reads the segments that an archive had when it was opened. It is safe for concurrent use.
type Reader struct {
	store      objectstore.Store
	trusted    Trusted
	listed     map[string][]Listed // by chapter
	unread     []Unread
	pastDamage bool
	strict     bool
}

// Open lists an archive, and verifies nothing yet. It returns an *EmptyError if there is no segment.
func Open(ctx context.Context, store objectstore.Store, trusted Trusted) (*Reader, error) {
	listed, unread, err := List(ctx, store)
	if err != nil {
		return nil, err
	}
	if len(listed) == 0 {
		return nil, &EmptyError{unread}
	}
	return &Reader{store: store, trusted: trusted, listed: listed, unread: unread}, nil
}

// Chapters returns the names of the chapters, oldest first.
func (r *Reader) Chapters() []string { return slices.Sorted(maps.Keys(r.listed)) }

// Unread returns what the reader passes over. Whoever reads the archive must warn of it, or use Strict.
func (r *Reader) Unread() []Unread { return r.unread }

// Strict returns a reader whose Verify also reports each Unread as damage.
func (r *Reader) Strict() *Reader {
	strict := *r
	strict.strict = true
	return &strict
}

// PastDamage returns a reader that also hands on the genuine segments after a chapter's first damage, so that one lost
// file does not hide the years after it. Those cannot be judged or replayed as a whole history.
func (r *Reader) PastDamage() *Reader {
	past := *r
	past.pastDamage = true
	return &past
}

// Read verifies the segments of one chapter in order, and passes those before the first damage to each, which may be nil.
// The error is the store's, that of each, or else the first *Damage.
func (r *Reader) Read(ctx context.Context, chapter string, each func(*Segment) error) (Chapter, error) {
	if len(r.listed[chapter]) == 0 {
		return Chapter{Name: chapter}, fmt.Errorf("the archive has no chapter %q; it has %s", chapter, strings.Join(r.Chapters(), ", "))
	}
	w, err := r.walk(ctx, chapter, func(s *Segment) error { return r.handOn(s, each) })
	if err == nil && len(w.damages) > 0 {
		err = w.damages[0]
	}
	return w.Chapter, err
}

func (r *Reader) handOn(s *Segment, each func(*Segment) error) error {
	if each == nil || s.AfterDamage && !r.pastDamage {
		return nil
	}
	return each(s)
}

// walk passes every genuine segment of a listed chapter to each. Without PastDamage, it ends at the first damage.
func (r *Reader) walk(ctx context.Context, chapter string, each func(*Segment) error) (walk, error) {
	w := walk{Chapter: Chapter{Name: chapter}}
	var last uint64
	for l := range r.segments(ctx, chapter) {
		last = l.Number
		switch {
		case Unusable(l.err):
			damage, _ := errors.AsType[*Damage](l.err)
			w.skip(damage)
		case l.err != nil:
			return w, l.err
		default:
			w.add(l.segment)
			if err := each(l.segment); err != nil {
				return w, err
			}
		}
		if len(w.damages) > 0 && !r.pastDamage {
			return w, nil
		}
	}
	w.endRun(last)

	return w, nil
}

// Verify reads all chapters to their ends, and passes to each what Read would. It also reports as damage each head that
// is in heads, or that a chapter requires, and that no genuine segment has. The error is the store's or that of each.
func (r *Reader) Verify(ctx context.Context, heads []string, each func(*Segment) error) (chapters []Chapter, damages []*Damage, err error) {
	missing, err := r.required(ctx, heads)
	if err != nil {
		return nil, nil, err
	}
	if r.strict {
		for _, unread := range r.unread {
			damages = append(damages, &Damage{Why: unread.String()})
		}
	}

	for _, name := range r.Chapters() {
		w, err := r.PastDamage().walk(ctx, name, func(s *Segment) error {
			delete(missing, s.Head)
			return r.handOn(s, each)
		})
		chapters = append(chapters, w.Chapter)
		damages = append(damages, w.damages...)
		if err != nil {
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
			continue // the walk reports it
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
