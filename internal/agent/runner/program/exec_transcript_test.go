package program_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
)

// overheard is a transcript that a test reads after the run.
type overheard struct {
	mu  sync.Mutex
	all []string
}

func (h *overheard) add(line string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.all = append(h.all, line)
}

func (h *overheard) Began(r runner.Request) { h.add("began " + r.Events[0].ID) }
func (h *overheard) Wrote(_ runner.Request, line string, cut bool) {
	h.add(fmt.Sprintf("%.12s %v", line, cut))
}
func (h *overheard) Ended(_ runner.Request, how string) { h.add("ended: " + how) }

// panicking is a tool that panics.
type panicking struct{ runnertest.Calls }

func (panicking) Call(context.Context, string, string, json.RawMessage) (json.RawMessage, error) {
	panic("a defect")
}

// TestExecTranscript: a transcript has each line that a program writes, between when its run began and how
// it ended, which does not repeat the lines.
func TestExecTranscript(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		program []string
		calls   runner.Calls
		want    []string
	}{
		"done":      {[]string{"chatter", "2"}, nil, []string{"began e1", "endless endl true", "line 0 false", "line 1 false", "ended: done"}},
		"failed":    {[]string{"exit", "3", "first", "last"}, nil, []string{"began e1", "first false", "last false", "ended: BEHAVE exit 3 first last exited with 3; run it by hand with a turn line on its stdin"}},
		"panicked":  {[]string{"calls", "1"}, panicking{}, []string{"began e1", "ended: broken off by a panic; the node's log has it"}},
		"not found": {nil, nil, []string{"began e1", "ended: an empty program could not be started: the runner names none"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := &overheard{}
			e, _ := execOf(t, c.program...)
			if e.Transcript = h; c.program == nil {
				e.Program = nil
			}
			func() {
				defer func() { _ = recover() }()
				_, _ = e.Run(t.Context(), runnertest.Request(), c.calls)
			}()
			last := len(h.all) - 1
			if len(e.Program) > 0 {
				h.all[last] = strings.Replace(h.all[last], strings.Join(e.Program[:2], " "), "BEHAVE", 1)
			}
			if !slices.Equal(h.all, c.want) {
				t.Errorf("got %q, want %q", h.all, c.want)
			}
		})
	}
}
