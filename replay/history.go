package replay

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/audit"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/level"
	"github.com/seat-tenure/tenure/internal/streams"
)

// history is the lines of an export. It keeps where each is, and reads what it says when asked.
type history struct {
	in       io.ReaderAt
	subjects events.Subjects
	streams  map[events.Stream]*stream

	// What the end of the export says.
	ended   time.Time                        // stamp of the newest event of FLEET
	seen    map[events.Incarnation]time.Time // when each process wrote last
	renewed map[events.Lease]time.Time       // when each lease was written last
	claim   uint64                           // position of the newest claim, and
	company uint64                           // of the newest revision of the company; 0 for none
	cursors map[string]uint64                // newest position in CURSOR, by subject
	rows    map[string][]uint64              // positions in MEMORIES, by seat
}

// stream has the lines of one stream.
type stream struct {
	audit.StreamHeader
	rank      int      // among the streams, whose lines come one stream after the other
	positions []uint64 // ascending
	from      []int64  // where the line of each begins, and at the end where the last one ends
}

// newest is the position of the last line, 0 if there is none.
func (s *stream) newest() uint64 {
	if len(s.positions) == 0 {
		return 0
	}
	return s.positions[len(s.positions)-1]
}

// read reads all lines once. An export that was altered, or is not whole, is refused: what it
// shows might never have happened.
func read(in io.ReaderAt, lines io.Reader) (*history, error) {
	reader, err := audit.NewReader(lines)
	if err != nil {
		return nil, fmt.Errorf("it is not an export that this build can read: %w", err)
	}
	if err := reader.Header().Whole(); err != nil {
		return nil, err
	}
	h := &history{
		in: in, streams: map[events.Stream]*stream{}, seen: map[events.Incarnation]time.Time{}, renewed: map[events.Lease]time.Time{},
		cursors: map[string]uint64{}, rows: map[string][]uint64{},
	}
	if h.subjects, err = events.NewSubjects(reader.Header().Prefix); err != nil {
		return nil, err
	}
	for i, s := range reader.Header().Streams {
		h.streams[s.Stream] = &stream{StreamHeader: s, rank: i}
	}
	for end, rank := reader.End(), 0; ; {
		entry, err := reader.Next()
		if errors.Is(err, io.EOF) {
			return h, h.whole()
		}
		if err != nil {
			return nil, err
		}
		s := h.streams[entry.Message.Stream]
		if entry.Broken || s == nil || s.rank < rank || entry.Message.Seq <= s.newest() {
			return nil, fmt.Errorf("line %d does not fit the lines before it: the file was altered or damaged; `tenure audit --file` lists all such lines", entry.Line)
		}
		if len(s.from) == 0 {
			s.from = append(s.from, end)
		}
		end, rank = entry.End, s.rank
		s.positions, s.from = append(s.positions, entry.Message.Seq), append(s.from, end)
		h.note(entry.Message)
	}
}

// whole compares the lines with what the header announces.
func (h *history) whole() error {
	if fleet := h.streams[events.StreamFleet]; fleet.Count == 0 {
		return errors.New("it has nothing of FLEET, the stream that tells who held what; export it again without naming streams")
	}
	for name, s := range h.streams {
		if uint64(len(s.positions)) != s.Count {
			return fmt.Errorf("it is not whole: the header announces %d lines of %s, and there are %d; export it again", s.Count, name, len(s.positions))
		}
		_, err := time.Parse(time.RFC3339Nano, s.CreatedAt)
		if err != nil || s.Last != s.newest() || s.Count > 0 && s.First != s.positions[0] {
			return fmt.Errorf("its header does not fit the lines of %s: the file was altered; export it again", name)
		}
	}
	return nil
}

// note keeps what the newest lines say.
func (h *history) note(m events.Message) {
	tokens := strings.Split(m.Subject, ".")
	switch m.Stream {
	case events.StreamFleet:
		h.ended = m.At
		h.seen[events.Incarnation(m.Header.Get(events.HeaderSource))] = m.At
		if len(tokens) == 6 && tokens[2] == "lease" {
			h.renewed[events.Lease{Kind: events.LeaseKind(tokens[3]), ID: tokens[4]}] = m.At
		}
		switch name := m.Header.Get(events.HeaderType); {
		case strings.HasSuffix(name, "-claimed"):
			h.claim = m.Seq
		case name == "company-applied":
			h.company = m.Seq
		}
	case events.StreamCursor:
		h.cursors[m.Subject] = m.Seq
	case events.StreamMemories:
		if len(tokens) > 3 {
			h.rows[tokens[2]] = append(h.rows[tokens[2]], m.Seq)
		}
	default: // the views have what is asked about the others
	}
}

// Bounds implements graph.EventSource.
func (h *history) Bounds(_ context.Context, st events.Stream) (graph.Bounds, error) {
	s := h.streams[st]
	if s == nil {
		return graph.Bounds{}, absent(st)
	}
	created, err := time.Parse(time.RFC3339Nano, s.CreatedAt)
	return graph.Bounds{CreatedAt: created, First: s.First, Last: s.Last}, err
}

// GetEach implements graph.EventSource.
func (h *history) GetEach(ctx context.Context, st events.Stream, positions []uint64) (found []events.Message, err error) {
	for _, position := range positions {
		m, err := h.Get(ctx, st, position)
		switch {
		case errors.Is(err, events.ErrNotFound):
		case err != nil:
			return nil, err
		default:
			found = append(found, m)
		}
	}
	return found, nil
}

// Get reads one message.
func (h *history) Get(_ context.Context, st events.Stream, position uint64) (events.Message, error) {
	s := h.streams[st]
	if s == nil {
		return events.Message{}, absent(st)
	}
	i, found := slices.BinarySearch(s.positions, position)
	if !found {
		return events.Message{}, events.ErrNotFound
	}
	return h.line(s, i)
}

func (h *history) line(s *stream, i int) (events.Message, error) {
	line := make([]byte, s.from[i+1]-s.from[i])
	if _, err := h.in.ReadAt(line, s.from[i]); err != nil {
		return events.Message{}, model.Unavailablef("the export cannot be read any more: %v", err)
	}
	return audit.MessageOf(line)
}

// event reads an event.
func (h *history) event(ctx context.Context, st events.Stream, position uint64) (events.Recorded, error) {
	m, err := h.Get(ctx, st, position)
	if err != nil {
		return events.Recorded{}, err
	}
	return events.Decode(h.subjects, m)
}

// atOnce is how many messages a follower gets at once.
const atOnce = 500

// Follow implements graph.EventSource. Behind the last line nothing comes any more.
func (h *history) Follow(ctx context.Context, st events.Stream, from uint64, fn func(batch []events.Message, caughtUp bool) error) error {
	s := h.streams[st]
	if s == nil {
		return absent(st)
	}
	i, _ := slices.BinarySearch(s.positions, from)
	for ended := false; !ended; {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		var batch []events.Message
		for ; i < len(s.positions) && len(batch) < atOnce; i++ {
			m, err := h.line(s, i)
			if err != nil {
				return err
			}
			batch = append(batch, m)
		}
		ended = i == len(s.positions)
		if err := fn(batch, ended); err != nil {
			return err
		}
	}
	<-ctx.Done()
	return context.Cause(ctx)
}

func absent(st events.Stream) error {
	return model.Unavailablef("the export has nothing of %s", st)
}

// level returns the lowest feature level that has all streams of the history.
func (h *history) level(context.Context) (int, error) {
	highest := level.Base
	for st := range h.streams {
		highest = max(highest, streams.Of(st).Level)
	}
	return highest, nil
}
