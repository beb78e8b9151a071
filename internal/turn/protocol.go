package turn

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// MaxLine is the longest line either side may write, in bytes and without its
// newline.
const MaxLine = 1 << 20

const (
	maxCallID  = 256 // bytes
	maxTool    = 128
	maxWhy     = 4 << 10 // of a program's or a tool's explanation that is kept
	maxExcerpt = 200     // of an offending line that is shown
	maxDid     = 50      // tools, and skills, that a turn says it used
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
	Did   Did             `json:"did,omitzero"`    // done and failed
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
	if len(line) > MaxLine {
		return Line{}, fmt.Errorf("a line of more than %d bytes", MaxLine)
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
		return Line{Type: LineDone, Reply: l.Reply, Did: l.Did.clipped()}, nil
	case LineFailed:
		return Line{Type: LineFailed, Why: clip(l.Why, maxWhy), Did: l.Did.clipped(), TooLong: l.TooLong}, nil
	case LineText, LineReset:
		return decodePreview(l)
	case "":
		return Line{}, errors.New(`no "type"`)
	default:
		return Line{}, fmt.Errorf("unknown type %q", clip(l.Type, maxTool))
	}
}

// clipped is what is kept of d.
func (d Did) clipped() Did {
	names := func(all []string) []string {
		kept := slices.Clone(all[:min(len(all), maxDid)])
		for i, name := range kept {
			kept[i] = clip(name, maxTool)
		}
		return kept
	}
	return Did{clip(d.Account, maxWhy), names(d.Tools), names(d.Skills)}
}

func decodeCall(l Line) (Line, error) {
	switch {
	case l.ID == "" || len(l.ID) > maxCallID:
		return Line{}, fmt.Errorf(`a call needs an "id" of 1 to %d bytes`, maxCallID)
	case l.Tool == "" || len(l.Tool) > maxTool:
		return Line{}, fmt.Errorf(`a call needs a "tool" of 1 to %d bytes`, maxTool)
	}
	if l.Args == nil || bytes.Equal(l.Args, []byte("null")) {
		l.Args = json.RawMessage("{}")
	}
	return Line{Type: LineCall, ID: l.ID, Tool: l.Tool, Args: l.Args}, nil
}

// encodeTurn is the first line a program reads.
func encodeTurn(req Request) ([]byte, error) {
	req = req.shown()
	memory := req.Memory()
	line, err := encodeLine(req, memory)
	if err == nil || req.Resume == nil {
		return line, err
	}
	short := *req.Resume // the line overflows, so the original mail loses its data
	short.Events, req.Resume = slices.Clone(short.Events), &short
	for i := range short.Events {
		short.Events[i].Data = nil
	}
	return encodeLine(req, memory)
}

func encodeLine(req Request, memory json.RawMessage) ([]byte, error) {
	events := req.Events
	if events == nil {
		events = []TriggerEvent{} // a program iterates over it; null would break the plain ones
	}
	// Without escapes for HTML, which would make six bytes of one: what mail may
	// say is bounded so that it fits.
	line, err := plainjson.Line(struct {
		Type    string `json:"type"`
		Seat    string `json:"seat"`
		AgentID string `json:"agent_id"`
		Epoch   uint64 `json:"epoch"`
		WorkKey string `json:"work_key"`
		Attempt int    `json:"attempt"`
		Run     string `json:"run,omitempty"`
		Trace   string `json:"traceparent,omitempty"`
		TTL     int64  `json:"lease_ttl_ms,omitempty"`
		Folder  string `json:"folder_notice,omitempty"`
		Briefing
		Events    []TriggerEvent  `json:"events"`
		Thread    json.RawMessage `json:"thread,omitempty"`
		Memory    json.RawMessage `json:"memory,omitempty"`
		Documents json.RawMessage `json:"documents,omitempty"`
		OpenJobs  []OpenJob       `json:"open_jobs,omitempty"`
		Before    []tool.Past     `json:"before,omitempty"`
		Resume    *Resume         `json:"resume,omitempty"`
	}{"turn", req.Seat, req.AgentID, req.Epoch, req.WorkKey, req.Attempt, req.run, req.traceParent, req.leaseTTL.Milliseconds(), req.folderNotice, req.Briefing, events, req.Thread, memory, req.Documents, req.OpenJobs, tool.Shown(req.Before), req.Resume})
	if err != nil {
		return nil, fmt.Errorf("the turn of seat %s cannot be written as JSON: %w", req.Seat, err)
	}
	if len(line)-1 > MaxLine { // only then, since some programs end a line at these separators
		line = plainjson.UnescapeSeparators(line)
	}
	if n := len(line) - 1; n > MaxLine {
		return nil, fmt.Errorf("the turn of seat %s is a line of %d bytes and a program reads at most %d: "+
			"coalesce fewer events into one turn, or send less data in one", req.Seat, n, MaxLine)
	}
	return line, nil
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
		if err == nil && len(line) <= MaxLine {
			return append(line, '\n')
		}
		if callErr = err; err == nil {
			callErr = fmt.Errorf("the call was done, but its result is a line of %d bytes and the limit is %d", len(line), MaxLine)
		}
	}

	onRecord := errcode.Is(callErr, errcode.OnRecord) && !suspended // a request for approval has that code too
	most := maxWhy
	if onRecord { // it may list the earlier calls
		most = MaxLine / 8
	}

	line, err := json.Marshal(struct {
		Type  string `json:"type"`
		Run   string `json:"run,omitempty"`
		ID    string `json:"id"`
		OK    bool   `json:"ok"`
		Error string `json:"error"`
		Over  bool   `json:"suspended,omitempty"`
		Past  bool   `json:"on_record,omitempty"`
	}{"result", run, id, false, clip(callErr.Error(), most), suspended, onRecord})
	if err != nil {
		panic(fmt.Sprintf("turn: strings and a bool do not encode: %v", err))
	}
	return append(line, '\n')
}

// fencedLine is the last line a program reads when its seat moved.
var fencedLine = []byte(`{"type":"fenced"}` + "\n")

// cancelLine tells a multiplexed program or a service to end one turn. A run's name needs no escapes.
func cancelLine(run string) []byte { return []byte(`{"type":"cancel","run":"` + run + "\"}\n") }

// clip keeps at most limit bytes of s, and marks a cut.
func clip(s string, limit int) string { return shorten.Bytes(s, limit, shorten.Ellipsis) }
