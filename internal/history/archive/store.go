package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
)

// Damage says that an archive is not as it was written. An error of the store is never a Damage, because it says
// nothing about the archive.
type Damage struct {
	Chapter string // "" if it concerns no single segment
	Number  uint64
	Why     string
}

func (d *Damage) Error() string {
	if d.Chapter == "" {
		return d.Why
	}
	return Name(d.Chapter, d.Number) + ": " + d.Why
}

// Name returns the name of a segment in its store.
func Name(chapter string, number uint64) string { return fmt.Sprintf("%s/%010d.seg", chapter, number) }

var segmentName = lazy.Regexp(`^([\w-]+)/(\d{10})\.seg$`)

// Listed is a segment's file in a listing.
type Listed struct {
	Number uint64
	Size   int64
}

// List returns the segments of each chapter, in order, and what looks like a part of an archive but is none of those.
func List(ctx context.Context, store objectstore.Store) (chapters map[string][]Listed, unread []Unread, err error) {
	all, err := store.List(ctx, "")
	if err != nil {
		return nil, nil, fmt.Errorf("list the archive: %w", err)
	}

	chapters = map[string][]Listed{}
	var others []objectstore.Object
	for _, object := range all {
		var number uint64
		parts := segmentName.FindStringSubmatch(object.Name)
		if parts != nil {
			number, _ = strconv.ParseUint(parts[2], 10, 64) // ten digits always fit
		}
		if number == 0 {
			others = append(others, object)
			continue
		}
		chapters[parts[1]] = append(chapters[parts[1]], Listed{number, object.Size})
	}

	return chapters, findUnread(others, chapters), nil
}

// Load returns one segment, verified by itself. The error is a *Damage, objectstore.ErrNotFound, or another of the store.
func Load(ctx context.Context, store objectstore.Store, trusted Trusted, chapter string, number uint64) (*Segment, error) {
	packed, err := download(ctx, store, chapter, number)
	if err != nil {
		return nil, err
	}
	return openAt(packed, trusted, chapter, number)
}

// Peek returns the head of a segment that is whole, and the creation time of its fleet's FLEET. It does not check the
// signature, because a writer does not know the keys that were used before its own. Its errors are those of Load.
func Peek(ctx context.Context, store objectstore.Store, chapter string, number uint64) (head, createdAt string, err error) {
	u, err := fetch(ctx, store, chapter, number)
	if err != nil {
		return "", "", err
	}
	in, err := audit.NewReader(bytes.NewReader(u.export))
	if err != nil || len(in.Header().Streams) == 0 {
		return "", "", &Damage{chapter, number, "its export has no header"}
	}
	return hashOf(u.signed), in.Header().Streams[0].CreatedAt, nil
}

func fetch(ctx context.Context, store objectstore.Store, chapter string, number uint64) (unpacked, error) {
	packed, err := download(ctx, store, chapter, number)
	if err != nil {
		return unpacked{}, err
	}
	return unpackAt(packed, chapter, number)
}

// download reads a file whole before it is unpacked, so that a broken connection is not taken for a truncated segment.
func download(ctx context.Context, store objectstore.Store, chapter string, number uint64) ([]byte, error) {
	name := Name(chapter, number)
	content, err := store.Open(ctx, name)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	defer content.Close()

	packed, err := io.ReadAll(io.LimitReader(content, MaxSize+1))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}

	return packed, nil
}

// unpackAt also checks that the segment was written for the place where it was found.
func unpackAt(packed []byte, chapter string, number uint64) (unpacked, error) {
	u, err := unpack(packed)
	if err != nil {
		return unpacked{}, &Damage{chapter, number, err.Error()}
	}
	if u.Chapter != chapter || u.Number != number {
		return unpacked{}, &Damage{chapter, number, fmt.Sprintf("it was written as %.80q", Name(u.Chapter, u.Number))}
	}
	return u, nil
}

func openAt(packed []byte, trusted Trusted, chapter string, number uint64) (*Segment, error) {
	u, err := unpackAt(packed, chapter, number)
	if err != nil {
		return nil, err
	}
	s, err := u.open(trusted)
	if err != nil {
		return nil, &Damage{chapter, number, err.Error()}
	}
	return s, nil
}

// Unusable reports whether an error of Load or Peek proves that the segment is missing or damaged. After any other
// error, nothing is known about it.
func Unusable(err error) bool {
	return errors.Is(err, objectstore.ErrNotFound) || errors.As(err, new(*Damage))
}
