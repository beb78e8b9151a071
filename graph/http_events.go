package graph

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

const mediaLines = "application/x-ndjson"

// formerMemories is the name that MEMORIES had in the first release.
const formerMemories = "MEMORY"

// afterNewest is the value of after that skips all events there are.
const afterNewest = "newest"

// wanted is what a request to /events asks for.
type wanted struct {
	streams []events.Stream // none: those of a default export
	after   uint64
	newest  bool // after the newest event there is
	follow  bool
}

// events streams the log in the format of exports (package audit). Without
// parameters it is a whole export. stream, which may be repeated, names the
// streams; after, a position, leaves out what lies at or below it; follow goes
// on with what is stored from now on. The last two are for one stream, FLEET
// when none is named. A follower's header does not say how many lines follow,
// because that is not known.
func (a *api) events(w http.ResponseWriter, r *http.Request) {
	want, err := wantedOf(r.URL.Query())
	if err == nil {
		want.streams, err = a.existing(r.Context(), want.streams)
	}
	if err != nil {
		a.fail(w, r, err)
		return
	}
	places, stream := a.exports, a.export
	if want.follow {
		places, stream = a.followers, a.follow
	}
	ctx, leave := a.takePlace(r.Context(), w, r, places)
	if leave == nil {
		return
	}
	defer leave()
	stream(ctx, w, r, want)
}

// existing checks that the fleet's feature level has the named streams. For none it returns those of a
// default export.
func (a *api) existing(ctx context.Context, named []events.Stream) ([]events.Stream, error) {
	if len(named) > 0 && !slices.ContainsFunc(named, func(st events.Stream) bool { return streams.Of(st).Level > level.Base }) {
		return named, nil
	}
	fleet, err := whileUnavailable(ctx, func() (int, error) { return a.deps.Level(ctx) })
	if err != nil {
		return nil, err
	}
	if len(named) == 0 {
		return streams.Exported(fleet), nil
	}
	for _, st := range named {
		if err := level.Check("the stream "+string(st), streams.Of(st).Level, fleet); err != nil {
			return nil, err
		}
	}
	return named, nil
}

func wantedOf(q url.Values) (wanted, error) {
	var want wanted
	for name, values := range q {
		switch {
		case !slices.Contains([]string{"stream", "after", "follow"}, name):
			return want, model.Badf(name, "no such parameter; there are stream, after and follow")
		case name != "stream" && len(values) > 1:
			return want, model.Badf(name, "name it once")
		}
	}
	for _, name := range q["stream"] {
		st := events.Stream(name)
		if name == formerMemories {
			st = events.StreamMemories
		}
		if all := streams.All(); !slices.Contains(all, st) {
			return want, model.Badf("stream", "no such stream; there are %s", strings.Join(streams.Strings(all), ", "))
		}
		want.streams = append(want.streams, st)
	}
	// In the order of the format, each once.
	want.streams = slices.DeleteFunc(streams.All(), func(st events.Stream) bool { return !slices.Contains(want.streams, st) })
	var err error
	if s := q.Get("after"); s == afterNewest {
		want.newest = true
	} else if s != "" {
		if want.after, err = strconv.ParseUint(s, 10, 64); err != nil {
			return want, model.Badf("after", "a position is a decimal number")
		}
	}
	if s := q.Get("follow"); s != "" {
		if want.follow, err = strconv.ParseBool(s); err != nil {
			return want, model.Badf("follow", "write true or false")
		}
	}
	one := want.follow || want.after > 0
	switch {
	case want.newest && !want.follow:
		return want, model.Badf("after", "%s needs follow=true", afterNewest)
	case len(want.streams) == 0 && one:
		want.streams = []events.Stream{events.StreamFleet}
	case len(want.streams) > 1 && one:
		return want, model.Badf("stream", "after and follow are for one stream at a time: each counts its own positions")
	}
	return want, nil
}

// from is where the stream is read from.
func (b Bounds) from(after uint64) (uint64, error) {
	switch {
	case after > b.Last:
		return 0, model.Badf("after", "position %d is beyond the newest, %d", after, b.Last)
	case after > 0 && after+1 < b.First:
		return 0, beforeHistory(b.First)
	}
	return max(after+1, b.First), nil
}

func (b Bounds) createdAt() string { return b.CreatedAt.UTC().Format(time.RFC3339Nano) }

// lines writes an export's lines to a caller.
type lines struct {
	*audit.Writer
	out  *bufio.Writer
	conn *http.ResponseController
}

func newLines(w http.ResponseWriter, h audit.ExportHeader) (*lines, error) {
	w.Header().Set("Content-Type", mediaLines)
	conn := http.NewResponseController(w)
	// audit.NewWriter takes a buffered writer of this size as it is, so that
	// flushing it sends what was added.
	out := bufio.NewWriterSize(patient{w, conn}, 64<<10)
	l, err := audit.NewWriter(out, h)
	return &lines{l, out, conn}, err
}

func (l *lines) flush() error {
	if err := l.out.Flush(); err != nil {
		return err
	}
	return l.conn.Flush()
}

// patient gives a caller writeTimeout for each piece, not for the whole.
type patient struct {
	w    http.ResponseWriter
	conn *http.ResponseController
}

func (p patient) Write(b []byte) (int, error) {
	_ = p.conn.SetWriteDeadline(time.Now().Add(writeTimeout)) // a test's writer has none
	return p.w.Write(b)
}

// follow sends what the stream has and what comes, until the caller leaves or
// the node stops.
func (a *api) follow(ctx context.Context, w http.ResponseWriter, r *http.Request, want wanted) {
	st := want.streams[0]
	bounds, err := a.deps.Events.Bounds(ctx, st)
	if err != nil {
		a.fail(w, r, err)
		return
	}
	if want.newest {
		want.after = bounds.Last
	}
	from, err := bounds.from(want.after)
	if err != nil {
		a.fail(w, r, err)
		return
	}
	header := audit.ExportHeader{
		Prefix:  a.deps.Subjects.Prefix(),
		Streams: []audit.StreamHeader{{Stream: st, CreatedAt: bounds.createdAt(), After: want.after}},
	}
	out, err := newLines(w, header)
	if err == nil {
		err = out.flush()
	}
	mask := exportMask{deps: a.deps}
	if err == nil {
		add := mask.before(out.Add)
		err = a.deps.Events.Follow(ctx, st, from, func(batch []events.Message, _ bool) error {
			if !a.admits(r) {
				return errRevoked
			}
			if slices.ContainsFunc(batch, maskableMessage) {
				if err := mask.catchUp(ctx); err != nil {
					return err
				}
			}
			for _, m := range batch {
				if err := add(m); err != nil {
					return err
				}
			}
			return out.flush()
		})
	}
	if errors.Is(context.Cause(ctx), errStopping) {
		return // all that was sent is whole
	}
	a.breakOff(ctx, r, err)
}

// errRevoked ends a follower whose token is taken no more.
var errRevoked = errors.New("its token is no longer valid")

// breakOff ends an answer that has begun, so that the caller sees that it is
// not whole.
func (a *api) breakOff(ctx context.Context, r *http.Request, err error) {
	if ctx.Err() == nil {
		a.deps.Log.WarnContext(ctx, logBroken, keyErr, fmt.Sprint(err), keyPath, r.URL.Path)
	}
	panic(http.ErrAbortHandler)
}
