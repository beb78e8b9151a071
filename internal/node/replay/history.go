package replay

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

// history is the lines of an export. It keeps where each is, and reads what it says when asked.
type history struct {
	subjects events.Subjects
	streams  map[events.Stream]*stream

	hasRenewals bool

	// What the end of the export says.
	ended   time.Time                        // stamp of the newest event of FLEET
	seen    map[events.Incarnation]time.Time // when each process wrote last
	renewed map[events.Lease]time.Time       // when each lease was written last
	claims  map[events.Lease]uint64          // position of each lease's newest claim
	claim   uint64                           // position of the newest claim that has the fleet's TTL, and
	company uint64                           // of the newest revision of the company; 0 for none
	cursors map[string]uint64                // newest position in CURSOR, by subject
	rows    map[string][]uint64              // positions in MEMORIES, by seat
}

// stream returns one of the streams. If the export lacks it, all its reads say so.
func (h *history) stream(st events.Stream) *stream {
	if s := h.streams[st]; s != nil {
		return s
	}
	return &stream{missing: absent(st)}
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
		streams: map[events.Stream]*stream{}, seen: map[events.Incarnation]time.Time{}, renewed: map[events.Lease]time.Time{},
		cursors: map[string]uint64{}, rows: map[string][]uint64{}, claims: map[events.Lease]uint64{},
	}
	if h.subjects, err = events.NewSubjects(reader.Header().Prefix); err != nil {
		return nil, err
	}
	for i, s := range reader.Header().Streams {
		h.streams[s.Stream] = &stream{header: s, in: in, rank: i}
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
		s.add(entry.Message, end, entry.End)
		end, rank = entry.End, s.rank
		h.note(entry.Message)
	}
}

// whole compares the lines with what the header announces.
func (h *history) whole() error {
	if fleet := h.streams[events.StreamFleet]; fleet.header.Count == 0 {
		return errors.New("it has nothing of FLEET, the stream that tells who held what; export it again without naming streams")
	}
	for name, s := range h.streams {
		if uint64(len(s.positions)) != s.header.Count {
			return fmt.Errorf("it is not whole: the header announces %d lines of %s, and there are %d; export it again", s.header.Count, name, len(s.positions))
		}
		_, err := time.Parse(time.RFC3339Nano, s.header.CreatedAt)
		if err != nil || s.header.Last != s.newest() || s.header.Count > 0 && s.header.First != s.positions[0] {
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
		var lease events.Lease
		if len(tokens) == 6 && tokens[2] == "lease" {
			lease = events.Lease{Kind: events.LeaseKind(tokens[3]), ID: tokens[4]}
			h.renewed[lease] = m.At
		}
		switch name := m.Header.Get(events.HeaderType); {
		case strings.HasSuffix(name, "-claimed"):
			h.claims[lease] = m.Seq
			if lease.Kind == events.KindNode || lease.Kind == events.KindWorker || h.claim == 0 { // the TTL of a pulse is shorter, and that of an old seat may be
				h.claim = m.Seq
			}
		case strings.HasSuffix(name, "-renewed"):
			h.hasRenewals = true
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
func (h *history) Bounds(ctx context.Context, st events.Stream) (graph.Bounds, error) {
	info, err := h.stream(st).Info(ctx)
	return graph.Bounds{CreatedAt: info.CreatedAt, First: info.First, Last: info.Last}, err
}

// GetEach implements graph.EventSource.
func (h *history) GetEach(ctx context.Context, st events.Stream, positions []uint64) ([]events.Message, error) {
	return h.stream(st).GetEach(ctx, positions...)
}

// Follow implements graph.EventSource.
func (h *history) Follow(ctx context.Context, st events.Stream, from uint64, fn func(batch []events.Message, caughtUp bool) error) error {
	return h.stream(st).Follow(ctx, from, nil, fn)
}

// event reads an event.
func (h *history) event(ctx context.Context, st events.Stream, position uint64) (events.Recorded, error) {
	m, err := h.stream(st).Get(ctx, position)
	if err != nil {
		return events.Recorded{}, err
	}
	return events.Decode(h.subjects, m)
}

// claimedTTL returns the TTL of the claim at that position, or 0 if the position is 0.
func (h *history) claimedTTL(ctx context.Context, position uint64) (time.Duration, error) {
	if position == 0 {
		return 0, nil
	}
	e, err := h.event(ctx, events.StreamFleet, position)
	if err != nil {
		return 0, fmt.Errorf("event %d: %w", position, err)
	}
	claimed, _ := e.Event.(events.LeaseClaimed)
	return claimed.TTL.Duration(), nil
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
