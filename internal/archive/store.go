package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"

	"github.com/seat-tenure/tenure/internal/fleet/objects"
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

var segmentName = regexp.MustCompile(`^([\w-]+)/(\d{10})\.seg$`)

// List returns the highest number of each chapter in the store. It ignores files that are not named as segments are.
func List(ctx context.Context, store objects.Store) (map[string]uint64, error) {
	all, err := store.List(ctx, "")
	if err != nil {
		return nil, fmt.Errorf("list the archive: %w", err)
	}

	highest := map[string]uint64{}
	for _, object := range all {
		parts := segmentName.FindStringSubmatch(object.Name)
		if parts == nil {
			continue
		}
		if number, _ := strconv.ParseUint(parts[2], 10, 64); number > highest[parts[1]] {
			highest[parts[1]] = number
		}
	}

	return highest, nil
}

// Load returns one segment, verified by itself. The error is a *Damage, objects.ErrNotFound, or another of the store.
func Load(ctx context.Context, store objects.Store, trusted Trusted, chapter string, number uint64) (*Segment, error) {
	u, err := fetch(ctx, store, chapter, number)
	if err != nil {
		return nil, err
	}
	s, err := u.open(trusted)
	if err != nil {
		return nil, &Damage{chapter, number, err.Error()}
	}
	return s, nil
}

// HeadOf returns the head of a segment that is whole. It does not check the signature, because a writer does not know
// the keys that were used before its own. Its errors are those of Load.
func HeadOf(ctx context.Context, store objects.Store, chapter string, number uint64) (string, error) {
	u, err := fetch(ctx, store, chapter, number)
	if err != nil {
		return "", err
	}
	return hashOf(u.signed), nil
}

func fetch(ctx context.Context, store objects.Store, chapter string, number uint64) (unpacked, error) {
	name := Name(chapter, number)
	content, err := store.Open(ctx, name)
	if err != nil {
		return unpacked{}, fmt.Errorf("read %s: %w", name, err)
	}
	defer content.Close()

	// It is read whole first, so that a broken connection is not taken for a truncated segment.
	packed, err := io.ReadAll(io.LimitReader(content, MaxSize+1))
	if err != nil {
		return unpacked{}, fmt.Errorf("read %s: %w", name, err)
	}
	u, err := unpack(packed)
	if err != nil {
		return unpacked{}, &Damage{chapter, number, err.Error()}
	}
	if u.Chapter != chapter || u.Number != number {
		return unpacked{}, &Damage{chapter, number, fmt.Sprintf("it was written as %.80q", Name(u.Chapter, u.Number))}
	}

	return u, nil
}

// Unusable reports whether an error of Load or HeadOf proves that the segment is missing or damaged. After any other
// error, nothing is known about it.
func Unusable(err error) bool {
	return errors.Is(err, objects.ErrNotFound) || errors.As(err, new(*Damage))
}
