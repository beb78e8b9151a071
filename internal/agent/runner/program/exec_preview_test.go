package program_test

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

var programKinds = []string{"plain", "kept", "multiplex"}

// scriptOfKind runs a shell script that has read its turn. $run is the start of a line, and $text a text line.
func scriptOfKind(t *testing.T, kind, script string, timeout time.Duration) runner.Runner {
	t.Helper()
	const begin = `read -r turn; run='{'
case $turn in *'"run":"'*) run=${turn#*'"run":"'}; run='{"run":"'${run%%'"'*}'",' ;; esac
text=$run'"type":"text","text":"piece"}'
`
	return execOfKind(t, kind, func(e *program.Exec) {
		e.Program = []string{"sh", "-c", begin + script}
		e.Timeout = timeout
	})
}

// TestTextDoesNotCountAsCalls: more lines and bytes than calls may queue arrive behind a call.
func TestTextDoesNotCountAsCalls(t *testing.T) {
	const lines, size = 5000, 1000
	for _, kind := range programKinds {
		var got atomic.Int64
		all := make(chan struct{})
		ctx := preview.With(t.Context(), preview.NewWriter(func(e preview.Event) {
			if got.Add(int64(len(e.Text))) == lines*size {
				close(all)
			}
		}))
		r := scriptOfKind(t, kind, `echo $run'"type":"call","id":"1","tool":"slow"}'
yes $run'"type":"text","text":"`+strings.Repeat("x", size)+`"}' | head -5000
read -r result; echo $run'"type":"done","reply":"'$SEAT_STDIO'"}'`, time.Minute)
		reply, err := r.Run(ctx, runnertest.Request(), &witness{t: t, answer: func(ctx context.Context, _ string, _ json.RawMessage) (json.RawMessage, error) {
			if kind == "multiplex" { // other programs wait at their pipe
				select {
				case <-all:
				case <-ctx.Done():
				}
			}
			return nil, nil
		}})
		if err != nil || got.Load() != lines*size || string(reply.JSON) != `"exec"` {
			t.Errorf("%s: %d bytes were shown, and then came %s, %v", kind, got.Load(), reply.JSON, err)
		}
	}
}

func TestEndlessTextEndsAtTheTimeout(t *testing.T) {
	for _, kind := range programKinds {
		r := scriptOfKind(t, kind, `exec yes "$text"`, 200*time.Millisecond)
		if k, is := r.(*program.KeptExec); is {
			k.CancelGrace = 10 * time.Millisecond
		}
		if _, err := r.Run(t.Context(), runnertest.Request(), &witness{t: t}); !errors.As(err, new(*program.TimeoutError)) {
			t.Errorf("%s: got %v", kind, err)
		}
	}
}

func TestTextMustBeAString(t *testing.T) {
	for line, valid := range map[string]bool{
		`{"type":"text","text": ""}`: true, `{"type":"text"}`: false, `{"type":"text","text":null}`: false, `{"type":"text","text":["a"]}`: false,
		`{"type":"done","text":{"as":"before there were text lines"}}`: true,
	} {
		if _, err := program.DecodeLine([]byte(line)); (err == nil) != valid {
			t.Errorf("%s: %v", line, err)
		}
	}
}
