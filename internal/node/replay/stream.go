package replay

import (
	"cmp"
	"context"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

// stream is the lines of one stream, as a broker.Stream that cannot be written. It keeps where each line is and its
// subject, and reads the rest when asked.
type stream struct {
	header  audit.StreamHeader
	in      io.ReaderAt
	missing error // of every read, if the export lacks the stream
	rank    int   // among the streams, whose lines come one stream after the other

	// These are by line.
	positions []uint64 // ascending
	subjects  []string
	from      []int64 // where each begins, and at the end where the last one ends

	byToken map[string][]int // the lines that have a token in their subject, ascending
}

var _ broker.Stream = (*stream)(nil)

// add notes the next line, which lies between two offsets.
func (s *stream) add(m events.Message, begin, end int64) {
	if len(s.from) == 0 {
		s.from, s.byToken = []int64{begin}, map[string][]int{}
	}
	i := len(s.positions)
	s.positions, s.subjects, s.from = append(s.positions, m.Seq), append(s.subjects, m.Subject), append(s.from, end)
	for token := range strings.SplitSeq(m.Subject, ".") {
		if lines := s.byToken[token]; len(lines) == 0 || lines[len(lines)-1] != i {
			s.byToken[token] = append(lines, i)
		}
	}
}

// newest is the position of the last line, 0 if there is none.
func (s *stream) newest() uint64 {
	if len(s.positions) == 0 {
		return 0
	}
	return s.positions[len(s.positions)-1]
}

// candidates returns the lines that have the filter's rarest token, so that a read of one subject does not grow with
// the stream. Every filter has a literal token: the fleet's prefix.
func (s *stream) candidates(filter string) []int {
	var fewest []int
	for token := range strings.SplitSeq(filter, ".") {
		if token == "*" || token == ">" {
			continue
		}
		lines := s.byToken[token]
		if len(lines) == 0 {
			return nil
		}
		if fewest == nil || len(lines) < len(fewest) {
			fewest = lines
		}
	}
	return fewest
}

// matches reports whether a NATS filter covers a subject.
func matches(filter, subject string) bool {
	for {
		want, filterRest, filterMore := strings.Cut(filter, ".")
		have, subjectRest, subjectMore := strings.Cut(subject, ".")
		switch {
		case want == ">":
			return true
		case want != "*" && want != have, filterMore != subjectMore:
			return false
		case !filterMore:
			return true
		}
		filter, subject = filterRest, subjectRest
	}
}

func (s *stream) line(i int) (events.Message, error) {
	line := make([]byte, s.from[i+1]-s.from[i])
	if _, err := s.in.ReadAt(line, s.from[i]); err != nil {
		return events.Message{}, model.Unavailablef("the export cannot be read any more: %v", err)
	}
	return audit.MessageOf(line)
}

func (s *stream) lines(ctx context.Context, indexes []int) ([]events.Message, error) {
	msgs := make([]events.Message, len(indexes))
	for k, i := range indexes {
		var err error
		if msgs[k], err = s.line(i); err != nil || ctx.Err() != nil {
			return nil, cmp.Or(err, context.Cause(ctx))
		}
	}
	return msgs, s.missing
}

func (s *stream) notFound() (events.Message, error) {
	return events.Message{}, cmp.Or(s.missing, events.ErrNotFound)
}

func (s *stream) Get(_ context.Context, position uint64) (events.Message, error) {
	if i, found := slices.BinarySearch(s.positions, position); found {
		return s.line(i)
	}
	return s.notFound()
}

func (s *stream) GetEach(ctx context.Context, positions ...uint64) ([]events.Message, error) {
	var indexes []int
	for _, position := range positions {
		if i, found := slices.BinarySearch(s.positions, position); found {
			indexes = append(indexes, i)
		}
	}
	return s.lines(ctx, indexes)
}

func (s *stream) last(filter string) (line int, found bool) {
	for _, i := range slices.Backward(s.candidates(filter)) {
		if matches(filter, s.subjects[i]) {
			return i, true
		}
	}
	return 0, false
}

func (s *stream) Last(_ context.Context, filter string) (events.Message, error) {
	if i, found := s.last(filter); found {
		return s.line(i)
	}
	return s.notFound()
}

func (s *stream) Next(_ context.Context, filter string, from uint64) (events.Message, error) {
	lines := s.candidates(filter)
	first, _ := slices.BinarySearchFunc(lines, from, func(i int, position uint64) int { return cmp.Compare(s.positions[i], position) })
	for _, i := range lines[first:] {
		if matches(filter, s.subjects[i]) {
			return s.line(i)
		}
	}
	return s.notFound()
}

func (s *stream) LastPerSubject(ctx context.Context, filter string) ([]events.Message, error) {
	return s.NewestUnder(ctx, []string{filter})
}

func (s *stream) NewestUnder(ctx context.Context, filters []string) ([]events.Message, error) {
	newest := map[string]int{}
	for _, filter := range filters {
		for _, i := range s.candidates(filter) {
			if matches(filter, s.subjects[i]) {
				newest[s.subjects[i]] = i
			}
		}
	}
	return s.lines(ctx, slices.Sorted(maps.Values(newest)))
}

func (s *stream) Newest(ctx context.Context, subjects ...string) ([]events.Message, uint64, error) {
	var indexes []int
	for _, subject := range subjects {
		if i, found := s.last(subject); found {
			indexes = append(indexes, i)
		}
	}
	slices.Sort(indexes)
	msgs, err := s.lines(ctx, indexes)
	return msgs, s.newest(), err
}

func (s *stream) Subjects(_ context.Context, filter string) (map[string]uint64, error) {
	counts := map[string]uint64{}
	for _, i := range s.candidates(filter) {
		if matches(filter, s.subjects[i]) {
			counts[s.subjects[i]]++
		}
	}
	return counts, s.missing
}

func (s *stream) SubjectsAt(ctx context.Context, filter string) (map[string]uint64, uint64, error) {
	counts, err := s.Subjects(ctx, filter)
	return counts, s.newest(), err
}

// Info leaves out Bytes and Now, which an export does not have.
func (s *stream) Info(context.Context) (broker.StreamInfo, error) {
	created, err := time.Parse(time.RFC3339Nano, s.header.CreatedAt)
	return broker.StreamInfo{Stream: s.header.Stream, CreatedAt: created, First: s.header.First, Last: s.newest(), Messages: s.header.Count}, cmp.Or(s.missing, err)
}

// atOnce is how many messages a follower gets at once.
const atOnce = 500

// Follow waits for ctx after the last line, since nothing comes any more.
func (s *stream) Follow(ctx context.Context, from uint64, filters []string, fn func(batch []events.Message, caughtUp bool) error) error {
	i, _ := slices.BinarySearch(s.positions, from)
	for ended := false; !ended && ctx.Err() == nil; {
		var indexes []int
		for ; i < len(s.positions) && len(indexes) < atOnce; i++ {
			if len(filters) == 0 || slices.ContainsFunc(filters, func(f string) bool { return matches(f, s.subjects[i]) }) {
				indexes = append(indexes, i)
			}
		}
		ended = i == len(s.positions)
		batch, err := s.lines(ctx, indexes)
		if err == nil {
			err = fn(batch, ended)
		}
		if err != nil {
			return err
		}
	}
	<-ctx.Done()
	return context.Cause(ctx)
}

func (*stream) Append(context.Context, events.Write) (uint64, error)        { return 0, errActs }
func (*stream) AppendBatch(context.Context, []events.Write) (uint64, error) { return 0, errActs }
func (*stream) Purge(context.Context, string, uint64) error                 { return errActs }
func (*stream) Delete(context.Context, uint64) error                        { return errActs }
func (*stream) Erase(context.Context, uint64) error                         { return errActs }

// store is an export as a broker.Store, which is what the readers of a live node take.
type store struct {
	broker.Store // an empty broker in memory, for all but the streams
	history      *history
}

func (s store) Stream(st events.Stream) broker.Stream { return s.history.stream(st) }
