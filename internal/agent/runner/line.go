package runner

import (
	"encoding/json"
	"encoding/json/jsontext"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// EncodeTurn is the first line a program reads.
func EncodeTurn(req Request) ([]byte, error) {
	req = req.WithoutLocations()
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
		Journal bool   `json:"journal,omitempty"`
		Briefing
		Events    []TriggerEvent  `json:"events"`
		Thread    json.RawMessage `json:"thread,omitempty"`
		Memory    json.RawMessage `json:"memory,omitempty"`
		Documents json.RawMessage `json:"documents,omitempty"`
		OpenJobs  []OpenJob       `json:"open_jobs,omitempty"`
		Before    []tool.Past     `json:"before,omitempty"`
		Resume    *Resume         `json:"resume,omitempty"`
	}{"turn", req.Seat, req.AgentID, req.Epoch, req.WorkKey, req.Attempt, req.RunID, req.TraceParent, req.LeaseTTL.Milliseconds(), req.FolderNotice, req.Journal != nil, req.Briefing, events, req.Thread, memory, req.Documents, req.OpenJobs, tool.Shown(req.Before), req.Resume})
	if err != nil {
		return nil, fmt.Errorf("the turn of seat %s cannot be written as JSON: %w", req.Seat, err)
	}
	if req.Journal != nil {
		line = respelled(line)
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

// respelled returns a line whose texts have no escapes but those that they need. A program may put the line into its prompt as
// it is, and the record may escape a value differently.
func respelled(line []byte) []byte {
	value := jsontext.Value(line)
	if value.Format(jsontext.AllowInvalidUTF8(true), jsontext.AllowDuplicateNames(true), jsontext.EscapeForJS(true)) != nil {
		return line
	}

	return append(value, '\n')
}
