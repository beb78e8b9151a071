package evidence

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

// ErrOverlap says that the caller must name a chapter. After a restore, two chapters tell different stories of one time.
var ErrOverlap = errors.New("several chapters cover that moment; choose one with --chapter")

// A Choice says which chapter to export, and how much of it. The zero value chooses all of the one
// that was written to last.
type Choice struct {
	Chapter  string    // "" for any. With a name, no other chapter is verified
	Time     time.Time // unless zero, the chapter must cover it
	Position uint64    // unless zero, the chapter must reach it

	// Tenures leaves out the calls and seals, which are most of an archive. Each writer's newest stays, as its last
	// sign of life.
	Tenures bool
}

// An Export is a verified chapter, which can be written as an ordinary export. That takes two passes over the store,
// since an export's header counts its lines.
type Export struct {
	Chapter
	Header audit.ExportHeader
	Ended  time.Time // when its last event was stored

	from     *archive.Reader
	subjects events.Subjects
	calls    string            // how the subjects of calls begin
	tally    *audit.Tally      // of all events
	newest   map[string]uint64 // position of the last call or seal, by writer; nil unless Choice.Tenures
	omitted  uint64
}

// Choose verifies the archive, and finds the one chapter that fits.
func Choose(ctx context.Context, from *archive.Reader, choice Choice) (*Export, error) {
	exports := map[string]*Export{}
	chapters, err := verify(ctx, from, choice.Chapter, func(s *archive.Segment) (err error) {
		if exports[s.Chapter] == nil {
			exports[s.Chapter], err = newExport(from, s, choice.Tenures)
		}
		if err == nil {
			exports[s.Chapter].count(s)
		}
		return err
	})
	if err != nil {
		return nil, err
	}

	chosen, err := choice.among(chapters)
	if err != nil {
		return nil, err
	}
	e := exports[chosen.Name]
	e.Chapter = describe(chosen)

	return e, nil
}

// verify reads one chapter, or all. Damage is an error.
func verify(ctx context.Context, from *archive.Reader, name string, each func(*archive.Segment) error) ([]archive.Chapter, error) {
	if name != "" {
		chapter, err := from.Read(ctx, strings.TrimRight(name, "/"), each)
		return []archive.Chapter{chapter}, err
	}
	chapters, damages, err := verifyAll(ctx, from, nil, each)
	if err == nil && len(damages) > 0 {
		err = fmt.Errorf("%w; --chapter can still read a chapter that is intact", firstDamage(damages))
	}
	return chapters, err
}

// among chooses from at least one chapter.
func (c Choice) among(chapters []archive.Chapter) (archive.Chapter, error) {
	if c.Time.IsZero() && c.Position == 0 {
		// The name would not do: the chapter of a practice restore begins later, while the real fleet's goes on.
		return slices.MaxFunc(chapters, func(a, b archive.Chapter) int {
			return cmp.Or(a.Through.Compare(b.Through), cmp.Compare(a.Name, b.Name))
		}), nil
	}
	covering := slices.DeleteFunc(slices.Clone(chapters), func(chapter archive.Chapter) bool {
		outside := c.Time.Before(chapter.From) || c.Time.After(chapter.Through)
		return !c.Time.IsZero() && outside || c.Position > chapter.Last
	})

	switch len(covering) {
	case 0:
		return archive.Chapter{}, fmt.Errorf("no chapter that was read covers that moment:%s", lines(chapters))
	case 1:
		return covering[0], nil
	default:
		return archive.Chapter{}, fmt.Errorf("%w:%s", ErrOverlap, lines(covering))
	}
}

func lines(chapters []archive.Chapter) string {
	var b strings.Builder
	for _, c := range chapters {
		fmt.Fprintf(&b, "\n  %v, up to position %d", describe(c), c.Last)
	}
	return b.String()
}

func newExport(from *archive.Reader, first *archive.Segment, tenures bool) (*Export, error) {
	subjects, err := events.NewSubjects(first.Header.Prefix)
	if err != nil {
		return nil, err
	}
	e := &Export{
		Header: first.Header, from: from, subjects: subjects,
		calls: strings.TrimSuffix(subjects.Calls(), "*"), tally: audit.NewTally(subjects),
	}
	if tenures {
		e.newest = map[string]uint64{}
	}
	return e, nil
}

// dispensable reports whether m is left out unless it is its writer's newest. The first event always stays.
func (e *Export) dispensable(m events.Message) bool {
	if e.newest == nil || m.Seq == e.Header.Streams[0].First {
		return false
	}
	return strings.HasPrefix(m.Subject, e.calls) || m.Subject == e.subjects.Archive()
}

// count extends the header by the next segment.
func (e *Export) count(s *archive.Segment) {
	for _, m := range s.Messages {
		e.tally.Add(m)
		if !e.dispensable(m) {
			continue
		}
		writer := m.Header.Get(events.HeaderSource)
		if e.newest[writer] != 0 {
			e.omitted++
		}
		e.newest[writer] = m.Seq
	}

	e.Ended = s.Last().At
	e.Header = e.tally.Header(map[events.Stream]string{events.StreamFleet: e.Header.Streams[0].CreatedAt})
	e.Header.Streams[0].Count -= e.omitted
}

// Write verifies the chapter again while it writes the export, and returns the export's chain.
func (e *Export) Write(ctx context.Context, w io.Writer) (chain string, err error) {
	out, err := audit.NewWriter(w, e.Header)
	if err != nil {
		return "", err
	}
	read, err := e.from.Read(ctx, e.Name, func(s *archive.Segment) error {
		for _, m := range s.Messages {
			if e.dispensable(m) && m.Seq != e.newest[m.Header.Get(events.HeaderSource)] {
				continue
			}
			if err := out.Add(m); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	if read.Head != e.Head {
		return "", fmt.Errorf("chapter %s was rewritten while it was read", e.Name)
	}

	return out.Close()
}
