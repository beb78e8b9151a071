package cases

import (
	"bytes"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
)

// A Script gives out the results of one play of a case. It is for one goroutine.
type Script struct {
	of   Case
	used map[*Result]bool
}

// Script returns a script of which no result is used yet.
func (c Case) Script() *Script { return &Script{c, map[*Result]bool{}} }

// Take returns the result of a call in a turn, counted from 0. The turn's results come before the case's, and those before the
// file's. Within each list, the first of those that name the most arguments is taken.
func (s *Script) Take(turn int, name string, args json.RawMessage) (Result, bool) {
	for _, list := range append([][]Result{s.of.Turns[turn].Results}, s.of.Results...) {
		var best *Result
		for i := range list {
			r := &list[i]
			if !s.used[r] && r.match(name, args) && (best == nil || len(members(r.Args)) > len(members(best.Args))) {
				best = r
			}
		}
		if best != nil {
			s.used[best] = best.Once
			return *best, true
		}
	}
	return Result{}, false
}

// Text returns what a server would send: the error, the text, or the JSON.
func (r Result) Text() string {
	text := r.Error
	if r.Value != nil && (r.Value[0] != '"' || json.Unmarshal(r.Value, &text) != nil) {
		return string(r.Value)
	}
	return text
}

// answer returns the result as its tool would. That of a server's tool has MCP's envelope, also for a REST API.
func (r Result) answer() rehearsal.Result {
	a := rehearsal.Result{Fate: rehearsal.Recorded}
	type part struct {
		Type string `json:"type"`
		Text string `json:"text"`
	}
	enveloped, _ := json.Marshal(struct { // strings always encode
		Content []part `json:"content"`
		IsError bool   `json:"isError,omitempty"`
	}{[]part{{"text", r.Text()}}, r.Error != ""})
	switch {
	case ofServer(r.Tool) && r.Error != "":
		a.Err = &tool.ResultError{Text: r.Error, Result: enveloped}
	case ofServer(r.Tool):
		a.Value = enveloped
	case r.Error != "":
		a.Err = errors.New(r.Error)
	default:
		a.Value = r.Value
	}
	return a
}

func ofServer(name string) bool { return strings.Contains(name, "__") }

func (c Calls) match(name string, args json.RawMessage) bool {
	return c.Tool == name && within(members(c.Args), members(args))
}

// members returns those of a JSON object, with numbers as they are written. It returns nil for any other value.
func members(value json.RawMessage) map[string]any {
	var object map[string]any
	dec := json.NewDecoder(bytes.NewReader(value))
	dec.UseNumber()
	if dec.Decode(&object) != nil {
		return nil
	}
	return object
}

// within reports whether got equals want, apart from further members of its objects.
func within(want, got any) bool {
	switch want := want.(type) {
	case map[string]any:
		object, isObject := got.(map[string]any)
		for name, value := range want {
			if other, has := object[name]; !has || !within(value, other) {
				return false
			}
		}
		return isObject
	case []any:
		list, isList := got.([]any)
		return isList && slices.EqualFunc(want, list, within)
	case json.Number:
		number, isNumber := got.(json.Number)
		return isNumber && sameNumber(want, number)
	}
	return want == got
}

// sameNumber takes 38 and 38.0 as equal. It compares whole numbers by their digits, since ids can be too long for a float.
func sameNumber(a, b json.Number) bool {
	if a == b || !strings.ContainsAny(string(a+b), ".eE") {
		return a == b
	}
	x, _ := a.Float64() // infinite if it is too large
	y, _ := b.Float64()
	return x == y && !math.IsInf(x, 0)
}
