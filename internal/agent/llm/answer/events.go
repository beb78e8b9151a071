package answer

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"strings"
)

const (
	// MaxSize is the most bytes of an answer that is not streamed, and of one line of a stream.
	MaxSize   = 8 << 20
	maxStream = 64 << 20 // bytes; each token comes in an event of some hundred
)

// IsStream reports whether a body is no JSON and no page. Endpoints that ignore the wish for a stream are not rare, and
// neither is a wrong Content-Type.
func IsStream(body *bufio.Reader) bool {
	for range MaxSize {
		start, err := body.Peek(1)
		if err != nil {
			break
		}
		if c := rune(start[0]); !strings.ContainsRune(" \t\r\n", c) {
			return !strings.ContainsRune("{[<", c)
		}
		_, _ = body.Discard(1) // routers send white space to keep the connection open
	}
	return true
}

// An EventReader reads server-sent events.
type EventReader struct {
	from       *bufio.Reader
	left       int // bytes that may still come
	beforeWait func() error

	line, data []byte // are used again
}

// NewEventReader returns a reader that calls beforeWait before each read that may have to wait for the endpoint.
func NewEventReader(from *bufio.Reader, beforeWait func() error) EventReader {
	return EventReader{from: from, left: maxStream, beforeWait: beforeWait}
}

// ErrTooLong is the error for an answer, or a line of one, that is past its limit.
var ErrTooLong = errors.New("it is too long")

// Next returns the next event that has data, or io.EOF. A last event that lacks its empty line counts: if it is cut
// off, it is no JSON. The data is valid until the next call.
func (r *EventReader) Next() (name string, data []byte, err error) {
	for data = r.data[:0]; ; {
		line, err := r.readLine()
		if err != nil && !errors.Is(err, io.EOF) {
			return "", nil, err
		}
		field, value, _ := bytes.Cut(line, []byte(":"))
		switch string(bytes.TrimPrefix(field, []byte("\ufeff"))) {
		case "event":
			name = string(bytes.TrimSpace(value))
		case "error": // older builds of llama.cpp
			name = "error"
			data = bytes.Clone(value)
		case "data":
			data = append(append(data, '\n'), value...)
		}
		if len(line) > 0 && err == nil {
			continue
		}
		r.data = data
		if data = bytes.TrimSpace(data); len(data) > 0 {
			return name, data, nil
		}
		name, data = "", r.data[:0]
		if err != nil {
			return "", nil, err
		}
	}
}

// readLine returns a line without its end. The line is valid until the next call.
func (r *EventReader) readLine() ([]byte, error) {
	if there, _ := r.from.Peek(r.from.Buffered()); bytes.IndexByte(there, '\n') < 0 {
		if err := r.beforeWait(); err != nil {
			return nil, err
		}
	}
	for r.line = r.line[:0]; ; {
		part, err := r.from.ReadSlice('\n')
		if r.left -= len(part); r.left < 0 || len(r.line) > MaxSize {
			return nil, ErrTooLong
		}
		r.line = append(r.line, part...)
		if !errors.Is(err, bufio.ErrBufferFull) {
			return bytes.TrimRight(r.line, "\r\n"), err
		}
	}
}
