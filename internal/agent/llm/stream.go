package llm

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm/answer"
)

// Limits of a stream.
const (
	defaultStall = 5 * time.Minute // a model may think that long without a word
	lingerFor    = 250 * time.Millisecond
	streamBuffer = 4 << 10
)

// An assembler puts the events of a stream together. Its result is the body that the endpoint would have sent without
// streaming, so that one decoder checks both.
type assembler interface {
	// add takes an event's data, and reports whether that was the last.
	add(data []byte) (last bool, err error)
	// whole returns the response, or nil if its end has not come.
	whole() object
	// soFar returns the text and the calls that have come, in the form of a response.
	soFar() object
	// made returns the progress of the events so far.
	made() *progress
}

// A textSink takes the pieces of an answer's text while they arrive.
type textSink func(piece string)

// doneEvent ends the streams of chat completions. Some proxies send it in the other protocols too.
const doneEvent = "[DONE]"

// readStream returns the response that a stream of events adds up to. While bursts reports true, pieces of text that have
// arrived together are taken as one.
func (e *Endpoint) readStream(from *bufio.Reader, x exchange, silence *stallTimer, bursts func() bool) ([]byte, error) {
	silence.byEvent = true
	progress := x.stream.made()
	add := func(data []byte) (last bool, err error) {
		if data == nil {
			return false, nil
		}
		progress.frame.forget()
		before := progress.steps
		last, err = x.stream.add(data)
		if progress.steps > before {
			silence.timer.Reset(silence.limit)
		}
		return last, err
	}
	release := func() error {
		_, err := add(progress.frame.release())
		return err
	}
	events := answer.NewEventReader(from, release)
	for last := false; !last; {
		name, data, err := events.Next()
		if err == nil && name != "error" && bursts() && progress.frame.hold(data) {
			continue
		}
		if err := release(); err != nil {
			return nil, e.streamBroke(err, progress)
		}
		if errors.Is(err, io.EOF) || err == nil && string(data) == doneEvent {
			break
		}
		if err == nil {
			if answer.Failed(name, data) {
				return nil, e.failedMidway(failureIn(data))
			}
			last, err = add(data)
		}
		if err != nil {
			return nil, e.streamBroke(err, progress)
		}
	}
	whole := x.stream.whole()
	if whole == nil {
		return nil, e.streamBroke(errEndedEarly, progress)
	}
	silence.linger()
	_, _ = io.CopyN(io.Discard, from, streamBuffer) // a connection is used again only after its response has been read
	body, err := json.Marshal(whole)
	if err != nil || len(body) > x.most {
		return nil, later("%s answers with more than %d bytes", e.where(), x.most)
	}
	return body, nil
}

var errEndedEarly = errors.New("it ended before the answer did")

// streamBroke returns the error of a stream that has broken off after that progress.
func (e *Endpoint) streamBroke(cause error, p *progress) error {
	if !p.written {
		cause = classed{cause, ErrUnexplained}
	}
	return later("the stream of %s broke: %w", e.where(), cause)
}

// failedMidway is refused for an error within a stream. What the model wrote before a breakdown may be billed.
func (e *Endpoint) failedMidway(f failure) error {
	err := e.refused(f, 0)
	if later, is := errors.AsType[*LaterError](err); is && !later.Limited && !later.Refused {
		later.rejected = false
	}
	return err
}

// A stallTimer ends a request whose endpoint is silent for too long.
type stallTimer struct {
	timer   *time.Timer
	limit   time.Duration
	fired   atomic.Bool
	byEvent bool // the reader of the stream restarts it, since only progress counts
	body    io.Reader
}

func startStallTimer(limit time.Duration, cancel func()) *stallTimer {
	s := &stallTimer{limit: limit}
	s.timer = time.AfterFunc(limit, func() {
		s.fired.Store(true)
		cancel()
	})
	return s
}

func (s *stallTimer) stop() { s.timer.Stop() }

func (s *stallTimer) expired() bool { return s != nil && s.fired.Load() }

// watch returns a reader of body that restarts the timer whenever more than white space comes.
func (s *stallTimer) watch(body io.Reader) io.Reader {
	s.body = body
	s.timer.Reset(s.limit)
	return s
}

func (s *stallTimer) Read(p []byte) (int, error) {
	n, err := s.body.Read(p)
	if !s.byEvent && s.limit > 0 && len(bytes.TrimSpace(p[:n])) > 0 {
		s.timer.Reset(s.limit)
	}
	return n, err
}

// linger leaves the endpoint a moment to end its response, however much it still sends.
func (s *stallTimer) linger() {
	s.limit = 0
	s.timer.Reset(lingerFor)
}

// pieces is a JSON string that arrives in pieces.
type pieces struct{ strings.Builder }

// MarshalJSON implements json.Marshaler.
func (p *pieces) MarshalJSON() ([]byte, error) { return json.Marshal(p.String()) }

// extend appends a piece to the string under key.
func extend(o object, key, piece string) {
	p, is := o[key].(*pieces)
	if !is {
		start, _ := o[key].(string)
		p = &pieces{}
		p.WriteString(start)
		o[key] = p
	}
	p.WriteString(piece)
}

// stringOf returns a value that is a string, whole or in pieces, or else "".
func stringOf(value any) string {
	if p, is := value.(*pieces); is {
		return p.String()
	}
	s, _ := value.(string)
	return s
}
