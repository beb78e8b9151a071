package program

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/seat-tenure/tenure/internal/agent/runner"
)

const (
	maxCallID = 256 // bytes
)

// What a program may write.
const (
	LineCall   = "call"
	LineDone   = "done"
	LineFailed = "failed"
)

// Line is one decoded line of a program's output.
type Line struct {
	Type  string          `json:"type"`           // one of the Line constants
	ID    string          `json:"id,omitempty"`   // call: the program's own name for it
	Tool  string          `json:"tool,omitempty"` // call
	Args  json.RawMessage `json:"args,omitempty"` // call: {} when it gave none
	Reply json.RawMessage `json:"reply,omitempty"`
	Why   string          `json:"why,omitempty"`
	Did   runner.Did      `json:"did,omitzero"`    // done and failed
	Text  json.RawMessage `json:"text,omitempty"`  // text: a JSON string; other lines may have anything here
	About json.RawMessage `json:"about,omitempty"` // any line: the program's version and instructions

	TooLong bool `json:"too_long,omitempty"` // failed: something was over MaxLine, so a retry is of no use
}

// failure returns the error of a failed line.
func (l Line) failure(t Trace) error { return &FailedError{Why: l.Why, tooLong: l.TooLong, Trace: t} }

// DecodeLine reads one line of a program's output. It ignores unknown fields, so that a program
// may write more than this version reads. An unknown type is an error, because it may ask for
// something.
func DecodeLine(line []byte) (Line, error) {
	if len(line) > runner.MaxLine {
		return Line{}, fmt.Errorf("a line of more than %d bytes", runner.MaxLine)
	}
	var l Line
	if err := json.Unmarshal(line, &l); err != nil {
		return Line{}, fmt.Errorf("not a JSON object: %w", err)
	}
	return l.checked()
}

// checked returns what counts of a line of its type.
func (l Line) checked() (Line, error) {
	kept, err := l.ofItsType()
	if err == nil {
		kept.About = l.About
	}
	return kept, err
}

func (l Line) ofItsType() (Line, error) {
	switch l.Type {
	case LineCall:
		return decodeCall(l)
	case LineDone:
		if l.Reply == nil {
			l.Reply = json.RawMessage("null")
		}
		return Line{Type: LineDone, Reply: l.Reply, Did: l.Did.Clipped()}, nil
	case LineFailed:
		return Line{Type: LineFailed, Why: runner.Clip(l.Why, runner.MaxWhy), Did: l.Did.Clipped(), TooLong: l.TooLong}, nil
	case LineText, LineReset:
		return decodePreview(l)
	case "":
		return Line{}, errors.New(`no "type"`)
	default:
		return Line{}, fmt.Errorf("unknown type %q", runner.Clip(l.Type, runner.MaxToolName))
	}
}

func decodeCall(l Line) (Line, error) {
	switch {
	case l.ID == "" || len(l.ID) > maxCallID:
		return Line{}, fmt.Errorf(`a call needs an "id" of 1 to %d bytes`, maxCallID)
	case l.Tool == "" || len(l.Tool) > runner.MaxToolName:
		return Line{}, fmt.Errorf(`a call needs a "tool" of 1 to %d bytes`, runner.MaxToolName)
	}
	if l.Args == nil || bytes.Equal(l.Args, []byte("null")) {
		l.Args = json.RawMessage("{}")
	}
	return Line{Type: LineCall, ID: l.ID, Tool: l.Tool, Args: l.Args}, nil
}

// encodeResult answers a call. A value that is not JSON, or that would make the
// line too long, becomes an error the program can read: the call was done. run is "" unless the program is multiplexed.
func encodeResult(run, id string, value json.RawMessage, callErr error, suspended bool) []byte {
	if callErr == nil {
		line, err := json.Marshal(struct {
			Type  string          `json:"type"`
			Run   string          `json:"run,omitempty"`
			ID    string          `json:"id"`
			OK    bool            `json:"ok"`
			Value json.RawMessage `json:"value"`
			Over  bool            `json:"suspended,omitempty"`
		}{"result", run, id, true, value, suspended})
		if err == nil && len(line) <= runner.MaxLine {
			return append(line, '\n')
		}
		callErr = err
		if err == nil {
			callErr = fmt.Errorf("the call was done, but its result is a line of %d bytes and the limit is %d", len(line), runner.MaxLine)
		}
	}

	line, err := json.Marshal(struct {
		Type  string `json:"type"`
		Run   string `json:"run,omitempty"`
		ID    string `json:"id"`
		OK    bool   `json:"ok"`
		Error string `json:"error"`
		Over  bool   `json:"suspended,omitempty"`
	}{"result", run, id, false, runner.Clip(callErr.Error(), runner.MaxWhy), suspended})
	if err != nil {
		panic(fmt.Sprintf("turn: strings and a bool do not encode: %v", err))
	}

	return append(line, '\n')
}

// fencedLine is the last line a program reads when its seat moved.
var fencedLine = []byte(`{"type":"fenced"}` + "\n")

// cancelLine tells a multiplexed program or a service to end one turn. A run's name needs no escapes.
func cancelLine(run string) []byte { return []byte(`{"type":"cancel","run":"` + run + "\"}\n") }
