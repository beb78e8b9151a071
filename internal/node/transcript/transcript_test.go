package transcript_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/node/transcript"
)

func on(seat string) runner.Request {
	return runner.Request{Seat: seat, Epoch: 3, Attempt: 2, Events: []runner.TriggerEvent{{ID: "mail-1"}}}
}

// shown lists entries by kind, number and text.
func shown(entries []graph.TranscriptEntry) string {
	var all []string
	for _, e := range entries {
		all = append(all, fmt.Sprintf("%s %d %s", e.Kind, e.Number, e.Text))
	}
	return strings.Join(all, "\n")
}

func want(t *testing.T, got []graph.TranscriptEntry, lines ...string) {
	t.Helper()
	if shown(got) != strings.Join(lines, "\n") {
		t.Errorf("got\n%s\nwant\n%s", shown(got), strings.Join(lines, "\n"))
	}
}

// TestTurnsInOrder: a seat's entries come in order, each with its turn, and only those that were not read.
func TestTurnsInOrder(t *testing.T) {
	t.Parallel()
	all, looksBack := transcript.New(), on("dev")
	looksBack.Events = []runner.TriggerEvent{{ID: "due", Type: events.ReflectionDue}}
	all.Began(on("dev"))
	all.Wrote(on("ops"), "of another seat", false)
	all.Wrote(on("dev"), "reads", true)
	all.Ended(on("dev"), "done")
	all.Began(looksBack)
	got := all.Since("dev", 0, 100)
	want(t, got, "began 1 a turn begins, attempt 2", "line 2 reads", "ended 3 done", "began 4 the agent looks back at its turns")
	if e := got[1]; e.Epoch != 3 || e.Event != "mail-1" || !e.Cut || e.At.IsZero() {
		t.Errorf("a line of the turn is %+v", e)
	}
	want(t, all.Since("dev", 2, 100), "ended 3 done", "began 4 the agent looks back at its turns")
	want(t, all.Since("dev", 1, 1), "missing 3 2 earlier lines are missing: only the newest are kept", "began 4 the agent looks back at its turns")
	want(t, all.Since("dev", 4, 100))
	want(t, all.Since("nobody", 0, 100))
}

// TestBounds: a seat keeps its newest entries, in number and in bytes, and says how many are missing.
func TestBounds(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		line  string
		lines int
		kept  int
	}{
		"many": {"x", transcript.MaxEntries + 5, transcript.MaxEntries},
		"long": {strings.Repeat("x", transcript.MaxSeat/4), 9, 3},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all := transcript.New()
			for range c.lines {
				all.Wrote(on("dev"), c.line, false)
			}
			got := all.Since("dev", 0, transcript.MaxEntries)
			if len(got) != c.kept+1 || got[0].Kind != graph.TranscriptMissing || got[c.kept].Number != uint64(c.lines) {
				t.Fatalf("%d entries from %+v to %+v", len(got), got[0].Kind, got[len(got)-1].Number)
			}
			want(t, got[:1], fmt.Sprintf("missing %d %[1]d earlier lines are missing: only the newest are kept", c.lines-c.kept))
		})
	}
}

// TestAllTogetherAreBounded: when the seats take too much, the lines of the one that wrote longest ago go,
// and are still counted.
func TestAllTogetherAreBounded(t *testing.T) {
	t.Parallel()
	all, long := transcript.New(), strings.Repeat("x", transcript.MaxSeat/2)
	all.Wrote(on("busy"), "1", false)
	all.Wrote(on("old"), long, false)
	all.Wrote(on("busy"), "2", false)
	seats := 0
	for ; all.Since("old", 0, 1)[0].Kind == graph.TranscriptLine; seats++ {
		if seats > transcript.MaxAll/len(long) {
			t.Fatal("more is kept than may be")
		}
		all.Wrote(on(fmt.Sprint("seat-", seats)), long, false)
	}
	if least := transcript.MaxAll/len(long) - 2; seats < least {
		t.Errorf("only %d seats are kept, want %d", seats, least)
	}
	want(t, all.Since("busy", 0, 100), "line 1 1", "line 2 2")
	all.Wrote(on("old"), "back", false)
	want(t, all.Since("old", 0, 100), "missing 1 1 earlier lines are missing: only the newest are kept", "line 2 back")
}

// TestAwait: a wait ends with the next line of that seat, with its caller, and with the node.
func TestAwait(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		all := transcript.New()
		ctx, stop := context.WithCancel(t.Context())
		go func() { _ = all.Run(ctx) }()
		waits := func(after uint64, limit time.Duration) time.Duration {
			began := time.Now()
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			defer cancel()
			all.Await(ctx, "dev", after)
			return time.Since(began)
		}
		time.AfterFunc(time.Second, func() { all.Wrote(on("ops"), "x", false) })
		time.AfterFunc(2*time.Second, func() { all.Wrote(on("dev"), "x", false) })
		time.AfterFunc(10*time.Second, stop)
		if got := waits(0, time.Minute); got != 2*time.Second {
			t.Errorf("for the first line: %v", got)
		}
		if got := waits(0, time.Minute); got != 0 {
			t.Errorf("for a line that is there: %v", got)
		}
		if got := waits(1, 3*time.Second); got != 3*time.Second {
			t.Errorf("for as long as the caller waits: %v", got)
		}
		if got := waits(1, time.Minute); got != 5*time.Second {
			t.Errorf("until the node ends: %v", got)
		}
	})
}
