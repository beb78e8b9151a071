package program_test

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
)

// Every form a line may take, and the defaults for what it leaves out.
func TestDecodeLine(t *testing.T) {
	for text, want := range map[string]program.Line{
		`{"type":"call","id":"7","tool":"send","args":{"to":"cto"}}`:    {Type: program.LineCall, ID: "7", Tool: "send", Args: json.RawMessage(`{"to":"cto"}`)},
		`{"type":"call","id":"7","tool":"send"}`:                        {Type: program.LineCall, ID: "7", Tool: "send", Args: json.RawMessage(`{}`)},
		`{"type":"call","id":"7","tool":"send","args":null}`:            {Type: program.LineCall, ID: "7", Tool: "send", Args: json.RawMessage(`{}`)},
		`{"type":"done","reply":{"a":[1]}}`:                             {Type: program.LineDone, Reply: json.RawMessage(`{"a":[1]}`)},
		`{"type":"done"}`:                                               {Type: program.LineDone, Reply: json.RawMessage(`null`)},
		`{"type":"failed","why":"tired","since":1}` + "\r":              {Type: program.LineFailed, Why: "tired"},
		`{"type":"failed"}`:                                             {Type: program.LineFailed},
		`{"type":"failed","why":"` + strings.Repeat("é", 3000) + `"}`:   {Type: program.LineFailed, Why: strings.Repeat("é", 2048) + "…"},
		` {"type":"done","reply":"` + strings.Repeat("x", 5000) + `"} `: {Type: program.LineDone, Reply: json.RawMessage(`"` + strings.Repeat("x", 5000) + `"`)},
	} {
		got, err := program.DecodeLine([]byte(text))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%.80s\ngot  %+v, %v\nwant %+v", text, got, err, want)
		}
	}
}

// Lines that are not of the protocol are refused: nothing is guessed.
func TestDecodeLineRefuses(t *testing.T) {
	for _, text := range []string{
		"", " ", "null", "[]", `"done"`, "{", `{"type":"done"} {"type":"done"}`, `{"type":"done"}x`,
		"{}", `{"type":""}`, `{"type":7}`, `{"type":"turn"}`, `{"type":"result"}`, `{"type":"fenced"}`,
		`{"type":"call","id":"","tool":"send"}`, `{"type":"call","id":"1","tool":""}`, `{"type":"call","id":1,"tool":"send"}`,
		`{"type":"call","id":"` + strings.Repeat("i", 257) + `","tool":"send"}`,
		`{"type":"call","id":"1","tool":"` + strings.Repeat("t", 129) + `"}`,
		`{"type":"done","reply":"` + strings.Repeat("x", runner.MaxLine) + `"}`,
	} {
		if got, err := program.DecodeLine([]byte(text)); err == nil {
			t.Errorf("%.80q passed as %+v", text, got)
		}
	}
}

// No input panics, and what is accepted is complete and says the same when it is
// written and read again.
func FuzzDecodeLine(f *testing.F) {
	for _, seed := range []string{
		`{"type":"call","id":"1","tool":"send","args":{"to":"cto","data":[1,"é",null]}}`,
		`{"type":"done","reply":{"a":1}}`, `{"type":"failed","why":"\ud800 broken"}`,
		`{"type":"text","text":"\ud800"}`, `{"type":"text","text":null}`, `{"type":"reset"}`,
		`{"TYPE":"done","type":"failed"}`, `{"type":"call","id":"\u0000","tool":"x","args":null}`, "null", "{", "\xff",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		l, err := program.DecodeLine(text)
		if err != nil {
			return
		}
		switch l.Type {
		case program.LineCall:
			if l.ID == "" || l.Tool == "" || !json.Valid(l.Args) {
				t.Fatalf("an incomplete call passed: %+v", l)
			}
		case program.LineDone:
			if !json.Valid(l.Reply) {
				t.Fatalf("a reply that is no JSON passed: %+v", l)
			}
		case program.LineText:
			if err := json.Unmarshal(l.Text, new(string)); err != nil {
				t.Fatalf("a text that is no string passed: %+v", l)
			}
		case program.LineReset:
		case program.LineFailed:
			if len(l.Why) > 5<<10 {
				t.Fatalf("%d bytes of why passed", len(l.Why))
			}
			return // a why at its limit is marked as cut, once
		default:
			t.Fatalf("type %q passed", l.Type)
		}
		again, err := json.Marshal(l)
		if err != nil {
			t.Fatal(err)
		}
		if len(again) > runner.MaxLine {
			return // escapes made it longer
		}
		l2, err := program.DecodeLine(again)
		if err != nil || l2.Type != l.Type || l2.ID != l.ID || l2.Tool != l.Tool {
			t.Fatalf("%s\nread again: %+v, %v\nwant %+v", again, l2, err, l)
		}
	})
}
