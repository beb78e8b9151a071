package program_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
)

// FuzzRouter: a line reaches the turn that it names and no other, as DecodeLine reads it, and none does after the turn's
// last. Only a line that names no run ends the program.
func FuzzRouter(f *testing.F) {
	for _, seed := range []string{
		`{"type":"call","run":"a","id":"1","tool":"t"}|{"type":"done","run":"b","reply":1}|{"type":"failed","run":"a"}`,
		`{"type":"done","run":"a"}|{"type":"call","run":"a","id":"1","tool":"t"}|{"type":"done","run":"a"}`,
		`{"type":"call","run":"a","id":1}|{"type":"x","run":"a"}|{"type":"done","run":"a","did":1}`,
		`{"type":"done","run":"\u0061","reply":{"run":"b"}}|{"type":"done","run":"c"}`,
		`{"type":"text","run":"a","text":"x"}|{"type":"reset","run":"b"}|{"type":"text","run":"a","text":1}|{"type":"text","run":"c"}`,
		`{"type":"done"}|{"type":"done","run":7}|{"run":"a"|[]||null`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, output []byte) {
		r := program.NewRouter("a", "b")
		running := map[string]bool{"a": true, "b": true}
		faulted := map[string]bool{}
		for line := range bytes.SplitSeq(output[:min(len(output), runner.MaxLine)], []byte("|")) {
			var named struct{ Run, Type string }
			json.Unmarshal(line, &named)
			if stray, fatal := r.Route(line); stray == running[named.Run] || fatal != (named.Run == "") {
				t.Fatalf("%q: stray %v, fatal %v", line, stray, fatal)
			}
			for _, run := range []string{"a", "b"} {
				var want []program.Line
				mine := run == named.Run && running[run]
				last := mine && (named.Type == program.LineDone || named.Type == program.LineFailed)
				l, err := program.DecodeLine(line)
				if err != nil || json.Unmarshal(line, new(struct{ Run string })) != nil { // a second "run" may be no text
					l = program.Line{}
					err = runner.ErrFenced
				}
				previews := l.Type == program.LineText || l.Type == program.LineReset
				if mine && !previews && (err == nil || last || !faulted[run]) {
					want, faulted[run], running[run] = append(want, l), faulted[run] || err != nil, !last
				}
				if got, over := r.Take(run); !reflect.DeepEqual(got, want) || over != last {
					t.Fatalf("%q: turn %s got %+v (over: %v), want %+v", line, run, got, over, want)
				}
			}
		}
	})
}

// TestRouterBoundsEachTurn: a turn that takes no lines gets one fault and its last line, and holds up no other.
func TestRouterBoundsEachTurn(t *testing.T) {
	for _, size := range []int{1, runner.MaxLine / 2} {
		r := program.NewRouter("a", "b")
		call := fmt.Appendf(nil, `{"type":"call","run":"a","id":"1","tool":"t","args":%q}`, strings.Repeat("x", size))
		fit := min(program.MaxQueued, program.MaxQueuedBytes/len(call))
		for range fit + 5 {
			r.Route(call)
		}
		r.Route([]byte(`{"type":"done","run":"b"}`))
		r.Route([]byte(`{"type":"done","run":"a"}`))
		if lines, over := r.Take("a"); len(lines) != fit+2 || lines[fit].Type != "" || !over {
			t.Errorf("calls of %d bytes: %d lines were queued, want %d, a fault and the last", size, len(lines), fit)
		}
		if lines, over := r.Take("b"); len(lines) != 1 || !over {
			t.Errorf("the other turn got %v", lines)
		}
	}
}
