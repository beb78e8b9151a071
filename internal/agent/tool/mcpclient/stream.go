package mcpclient

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	resumeDelay    = 500 * time.Millisecond // unless the server names one
	minResumeDelay = 10 * time.Millisecond
	maxResumes     = 5 // that fail in a row
	drainTimeout   = 5 * time.Millisecond
)

// await reads an event stream up to the response with this id. If the stream breaks and its events have ids, it is
// resumed with a GET, which repeats nothing.
func (t *streamable) await(ctx context.Context, id string, body io.ReadCloser, hangUp func()) (answer message, err error) {
	position := streamPosition{retry: resumeDelay}
	for {
		err = position.read(body, func(data []byte) bool {
			m, ok := decode(data)
			if ok {
				t.session.handle(ctx, m)
			}
			answer = m
			return ok && m.respondsTo() == id
		})
		if err == nil { // the connection is reused only if the body is read to its end
			timer := time.AfterFunc(drainTimeout, hangUp)
			_, _ = io.Copy(io.Discard, body)
			timer.Stop()
		}
		_ = body.Close()
		if err == nil || errors.Is(err, errTooLong) || position.lastID == "" {
			return answer, err
		}
		if body, err = t.resume(ctx, position); err != nil {
			return message{}, fmt.Errorf("its stream broke and could not be resumed: %w", err)
		}
	}
}

func (t *streamable) resume(ctx context.Context, from streamPosition) (body io.ReadCloser, err error) {
	for attempt := range maxResumes {
		if !retry.Sleep(ctx, max(from.retry, minResumeDelay)<<attempt) {
			return nil, context.Cause(ctx)
		}
		var response *http.Response
		if response, err = t.do(ctx, http.MethodGet, nil, http.Header{"Accept": {eventStream}, "Last-Event-Id": {from.lastID}}); err != nil {
			continue
		}
		if response.StatusCode == http.StatusOK && mediaType(response) == eventStream {
			return response.Body, nil
		}
		err = t.statusError(response)
		_ = response.Body.Close()
		switch response.StatusCode {
		case http.StatusBadRequest, http.StatusNotFound, http.StatusMethodNotAllowed:
			return nil, err // the stream is gone for good
		}
	}
	return nil, err
}

// streamPosition is what it takes to resume an event stream.
type streamPosition struct {
	lastID string // of the last complete event
	retry  time.Duration
}

// read passes the data of each message event to done, and returns nil once that reports true.
func (p *streamPosition) read(r io.Reader, done func(data []byte) bool) error {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, MaxMessage)
	var data []byte
	id, isMessage := p.lastID, true
	for lines.Scan() {
		line := bytes.TrimPrefix(lines.Bytes(), []byte("\ufeff"))
		if len(line) == 0 {
			p.lastID = id
			if isMessage && len(data) > 0 && done(data) {
				return nil
			}
			data, isMessage = nil, true
		}
		field, value, _ := bytes.Cut(line, []byte(":"))
		switch value = bytes.TrimPrefix(value, []byte(" ")); string(field) {
		case "data":
			if data = append(append(data, value...), '\n'); len(data) > MaxMessage {
				return errTooLong
			}
		case "event":
			isMessage = len(value) == 0 || string(value) == "message"
		case "id":
			id = string(value)
		case "retry":
			if ms, err := strconv.ParseUint(string(value), 10, 32); err == nil {
				p.retry = time.Duration(ms) * time.Millisecond
			}
		}
	}
	switch {
	case errors.Is(lines.Err(), bufio.ErrTooLong):
		return errTooLong
	case isMessage && json.Valid(data) && done(data): // some servers omit the last blank line
		return nil
	}
	return errDisconnected
}
