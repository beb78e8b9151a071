package llm

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"
)

// Limits that tests go by.
const (
	MaxPieceEvent = maxPieceEvent
	MaxPause      = maxPause
)

// Assembled returns all that comes of an event in the middle of a stream.
func Assembled(api API, event string) string {
	frame := map[API][2]string{
		ChatCompletions: {`{"choices":[{"delta":{"content":"<"}}]}`, `{"choices":[{"finish_reason":"stop"}]}`},
		Anthropic:       {`{"type":"content_block_start","content_block":{"type":"text"}}`, `{"type":"message_stop"}`},
		Responses:       {`{"type":"response.created"}`, `{"type":"response.incomplete","response":{}}`},
	}[api]
	var seen strings.Builder
	s := protocols[api].assemble(func(piece string) { seen.WriteString(piece) }, maxCalls)
	for _, data := range []string{frame[0], event, frame[1]} {
		last, err := s.add([]byte(data))
		whole, _ := json.Marshal(s.whole())
		fmt.Fprintln(&seen, last, err != nil, s.made().steps, s.made().written, string(whole))
	}
	return seen.String()
}

// IsPiece reports whether an event is read without package json.
func IsPiece(api API, event string) (ok bool) {
	r := newPieceReader()
	defer r.release()
	switch api {
	case Anthropic:
		_, ok = r.blockDelta([]byte(event))
	case Responses:
		_, _, ok = r.responseDelta([]byte(event))
	default:
		ok = r.chunk([]byte(event))
	}
	return ok
}

// ReadStream returns the response that a stream adds up to. With join, it reads as a busy node does.
func ReadStream(api API, from io.Reader, join bool, text func(string)) ([]byte, error) {
	silence := startStallTimer(time.Hour, func() {})
	defer silence.stop()
	x := exchange{most: maxAnswer, stream: protocols[api].assemble(text, maxCalls)}
	return new(Endpoint).readStream(bufio.NewReaderSize(from, streamBuffer), x, silence, func() bool { return join })
}

var PauseFor = pauseFor

// Paced returns the reader of one of so many streams on two processors.
func Paced(ctx context.Context, from io.Reader, streams int64, asked time.Time) io.Reader {
	r := pace(ctx, from, asked)
	r.end()
	r.processors, r.streams = 2, func() int64 { return streams }
	return r
}

// Schemas as endpoints get them, without and with the cache.
var MendSchema, MendedSchema = mendSchema, mendedSchema

// ForgetRefusedMarks keeps one test's refusals from the next.
func ForgetRefusedMarks() { marksRefusedAt.Purge() }
