package steps_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

const (
	owner = events.Incarnation("a:0000abcd")
	key   = "sk-0123456789abcdef"
)

type rig struct {
	*steps.Writer
	steps.Reader
	t       *testing.T
	conn    *broker.Memory
	trimmer *steps.Trimmer
	keep    time.Duration
	size    int64
	runs    int
	advance func(time.Duration)
}

func withRig(t *testing.T, test func(*testing.T, *rig)) {
	synctest.Test(t, func(t *testing.T) {
		f, log := seattest.New(t, 15*time.Second), slog.New(slog.DiscardHandler)
		r := &rig{t: t, conn: f.Conn.Peer(), keep: time.Hour, size: 1 << 30, advance: f.Advance}
		defer r.conn.Close()
		shell := commands.New(broker.NewLog(r.conn), f.Subjects, owner)
		r.conn.Recreate(events.StreamTurns) // without a marker, so that the tests count only steps
		stream := r.conn.Stream(events.StreamTurns)
		r.Writer, r.Reader = steps.NewWriter(shell, log), steps.Reader{Stream: stream, Subjects: f.Subjects, Keep: func() time.Duration { return r.keep }}
		r.Hider = func() func(string) string { return secret.Hide(key) }
		r.trimmer = steps.NewTrimmer(&steps.Trimmer{
			Stream: stream, Subjects: f.Subjects, Log: log, Limits: func() (time.Duration, int64, bool) { return r.keep, r.size, true },
			Extent: func(ctx context.Context) (steps.Extent, error) {
				i, err := stream.Info(ctx)
				return steps.Extent{First: i.First, Last: i.Last, Bytes: i.Bytes, Now: i.Now}, err
			},
		})
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- r.Run(ctx) }()
		defer func() { stop(); <-ended }()
		test(t, r)
	})
}

func (r *rig) begin(seat, conversation string, ids ...string) *steps.Recorder {
	r.runs++
	var alone []string
	for _, id := range ids {
		alone = append(alone, events.DigestAll(id))
	}
	return r.Writer.Begin(seat, events.TurnAttempt{
		Run: fmt.Sprint(r.runs), Attempt: 1, Epoch: 1, Owner: owner, Began: time.Now(), WorkKey: events.DigestAll(ids...), EventIDs: ids, Conversation: conversation,
	}, alone)
}

func (r *rig) mail(id string) []steps.Attempt {
	r.t.Helper()
	all, err := r.Mail(r.t.Context(), "s", id)
	if err != nil {
		r.t.Fatal(err)
	}
	return all
}

func (r *rig) info() broker.StreamInfo {
	i, _ := r.conn.Stream(events.StreamTurns).Info(r.t.Context())
	return i
}

func quoted(text string) json.RawMessage { return json.RawMessage(`"` + text + `"`) }

func TestAQuickTurnIsOneMessage(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		a := r.begin("s", "c", "1")
		a.Add(events.TurnStep{Kind: events.StepStarted})
		a.Used(steps.Use{Tool: "Bash", Args: []byte("ls -l"), Error: "no such file"})
		a.End(events.TurnStep{}, false)
		a.Add(events.TurnStep{Kind: events.StepCall})
		a.Sync(t.Context())
		got := r.mail("1")[0].Steps
		if r.info().Messages != 1 || len(got) != 3 || string(got[1].Input) != `"ls -l"` || got[1].Outcome != "failed" || got[2].Kind != events.StepEnded {
			t.Errorf("%d messages with %+v", r.info().Messages, got)
		}
	})
}

func TestMailIsFoundInEachBatch(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		r.begin("s", "c", "1", "2").End(events.TurnStep{}, true)
		r.begin("other", "c", "2").End(events.TurnStep{}, false)
		last := r.begin("s", "c", "2")
		last.End(events.TurnStep{}, false)
		last.Sync(t.Context())
		if one, two := r.mail("1"), r.mail("2"); len(one) != 1 || len(two) != 2 || two[0].Run != "1" || two[1].Run != "3" || len(r.mail("3")) > 0 {
			t.Errorf("found %+v and %+v", one, two)
		}
	})
}

func TestLongValuesAndSecrets(t *testing.T) {
	// A cut would split the secret, wherever it falls.
	secrets := strings.Repeat(key+" ", steps.MaxValue/10)
	for name, c := range map[string]struct {
		step          events.TurnStep
		cut, redacted bool
	}{
		"the largest mail":     {events.TurnStep{Kind: events.StepMail, Input: quoted(strings.Repeat("m", events.MaxMailData))}, false, false},
		"mail that JSON grows": {events.TurnStep{Kind: events.StepMail, Input: quoted(strings.Repeat("<", events.MaxMailData))}, true, false},
		"a long result":        {events.TurnStep{Output: quoted(strings.Repeat("é", steps.MaxValue))}, true, false},
		"control characters":   {events.TurnStep{Text: strings.Repeat("\x01", steps.MaxValue), Error: strings.Repeat("\x01", steps.MaxValue)}, true, false},
		"no UTF-8":             {events.TurnStep{Output: quoted("\xff")}, false, false},
		"deep":                 {events.TurnStep{Output: []byte(strings.Repeat("[", 20_000) + strings.Repeat("]", 20_000))}, false, false},
		"a secret":             {events.TurnStep{Input: quoted(key), Output: quoted(key), Message: quoted(key), Text: key, Error: key, Tool: key}, false, true},
		"secrets at the cut":   {events.TurnStep{Text: strings.Repeat("x", steps.MaxValue/2) + secrets}, true, true},
	} {
		withRig(t, func(t *testing.T, r *rig) {
			a := r.begin("s", "", "1")
			a.Add(events.TurnStep{})
			a.Add(c.step)
			a.End(events.TurnStep{}, true)
			a.Sync(t.Context())
			got := r.mail("1")[0].Steps
			stored, _ := json.Marshal(got)
			if len(got) != 3 || got[1].Cut != c.cut || got[1].Redacted != c.redacted || strings.Contains(string(stored), "… cut") != c.cut || strings.Contains(string(stored), key[:5]) {
				t.Errorf("%s: %.400s", name, stored)
			}
			if failed, _, _ := r.List(t.Context(), steps.Query{Failed: true}); len(failed) != 1 || failed[0].Steps[0].Kind != events.StepEnded {
				t.Errorf("%s: listed as %+v", name, failed)
			}
		})
	}
}

func TestTheQueueIsBoundedAndGapsShow(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		r.Hider = nil
		a, big := r.begin("s", "", "1"), strings.Repeat("x", 20<<20)
		for range 5 {
			a.Add(events.TurnStep{Text: big})
		}
		r.advance(time.Second)
		a.End(events.TurnStep{}, false)
		a.Sync(t.Context())
		if got := r.mail("1")[0]; got.Missing() != 2 || len(got.Steps) != 4 {
			t.Errorf("%d steps, and %d are missing", len(got.Steps), got.Missing())
		}
	})
}

func TestWritesOutlastAnElection(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		r.conn.Faults.CutOff(true)
		a, began := r.begin("s", "", "1"), time.Now()
		for range 10 {
			a.Add(events.TurnStep{})
			a.Sync(t.Context())
		}
		if waited := time.Since(began); waited > 2*time.Second {
			t.Errorf("the turn waited for %v", waited)
		}
		r.advance(9 * time.Second)
		r.conn.Faults.DropAnswer(events.StreamTurns, ">", 1) // so one is stored twice
		r.conn.Faults.CutOff(false)
		r.advance(15 * time.Second)
		if got := r.mail("1"); len(got) != 1 || len(got[0].Steps) != 10 || got[0].Missing() != 0 {
			t.Errorf("stored %+v", got)
		}
	})
}

// copied is a stream whose Next goes from its position on, as a broker's does. The twin's looks at every subject.
type copied struct {
	steps.Stream
	all []events.Message
}

func copyOf(t *testing.T, s broker.Stream) copied {
	c := copied{Stream: s}
	for m, err := s.Get(t.Context(), 1); err == nil; m, err = s.Get(t.Context(), m.Seq+1) {
		c.all = append(c.all, m)
	}
	return c
}

func (c copied) Next(_ context.Context, filter string, from uint64) (events.Message, error) {
	for _, m := range c.all[min(int(from)-1, len(c.all)):] {
		if matches, _ := path.Match(filter, m.Subject); matches {
			return m, nil
		}
	}
	return events.Message{}, events.ErrNotFound
}

// Pages of List add up to what a plain filter finds, however the seats' records lie among each other.
func TestListAgreesWithAFilter(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		type ended struct {
			seat, conversation, run string
			failed                  bool
		}
		var all []ended
		random := rand.New(rand.NewPCG(1, 2))
		for _, stretch := range []struct {
			seat string
			n    int
		}{{"a", 2600}, {"b", 4000}, {"a", 3}, {"b", 100}} {
			for range stretch.n {
				e := ended{stretch.seat, fmt.Sprint("c", random.IntN(40)), fmt.Sprint(r.runs + 1), random.IntN(50) == 0}
				r.begin(e.seat, e.conversation, e.run).End(events.TurnStep{}, e.failed)
				all = append(all, e)
			}
		}
		r.advance(time.Second)
		r.Stream = copyOf(t, r.conn.Stream(events.StreamTurns))
		for _, q := range []steps.Query{{Handle: "a"}, {Handle: "a", Failed: true, Limit: 30}, {Conversation: "c7", Limit: 200}, {Handle: "c"}} {
			var got, want []string
			for _, e := range slices.Backward(all) {
				if (q.Handle == "" || q.Handle == e.seat) && (q.Conversation == "" || q.Conversation == e.conversation) && (!q.Failed || e.failed) {
					want = append(want, e.run)
				}
			}
			for more := true; more; more = q.Before > 0 {
				page, next, err := r.List(t.Context(), q)
				if q.Before = next; err != nil {
					t.Fatal(err)
				}
				for _, a := range page {
					got = append(got, a.Run)
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("%+v: listed %d, want %d", q, len(got), len(want))
			}
		}
	})
}

func TestTrimTakesTheOldest(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		if _, err := (broker.Marker{Store: r.conn, Source: owner}).MarkStream(t.Context(), events.StreamTurns); err != nil {
			t.Fatal(err)
		}
		for i := range 100 { // the old ones are the large ones
			r.begin("s", "", fmt.Sprint(i)).End(events.TurnStep{Text: strings.Repeat("x", 100*(100-i))}, false)
			r.advance(time.Minute)
		}
		oldest := func() int {
			t.Helper()
			if err := r.trimmer.Trim(t.Context()); err != nil {
				t.Fatal(err)
			}
			return 101 - int(r.info().Messages) // with the marker
		}
		if len(r.mail("10")) > 0 || len(r.mail("50")) == 0 {
			t.Error("what has expired is read before it is purged, or what has not is not")
		}
		if n := oldest(); n != 40 || len(r.mail("40")) == 0 {
			t.Errorf("after an hour the oldest is %d", n)
		}
		r.size = 100_000
		if n, bytes := oldest(), r.info().Bytes; bytes > 100_000 || bytes < 50_000 || len(r.mail(fmt.Sprint(n))) == 0 {
			t.Errorf("%d bytes are left, from %d on", bytes, n)
		}
		if r.keep = 0; oldest() != 100 {
			t.Errorf("%d messages are left, want a backup's marker", r.info().Messages)
		}
		r.advance(25 * time.Hour)
		r.begin("s", "", "late").End(events.TurnStep{}, false)
		r.advance(time.Second)
		oldest()
		if _, err := r.Stream.Last(t.Context(), r.Subjects.Marker(events.StreamTurns, "*")); !errors.Is(err, events.ErrNotFound) {
			t.Errorf("an old marker stays: %v", err)
		}
	})
}

// On a busy node somebody always waits for a write. The steps of the others still collect, but no longer than on an idle one.
func TestSyncStoresOnlyWhatIsDue(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		waits, other, ended := r.begin("s", "", "waits"), r.begin("s", "", "other"), r.begin("s", "", "ended")
		ended.End(events.TurnStep{}, false)
		for range 3 {
			other.Add(events.TurnStep{Kind: events.StepCall})
			waits.Add(events.TurnStep{Kind: events.StepCall})
			waits.Sync(t.Context())
			r.advance(60 * time.Millisecond)
		}
		if len(r.mail("waits")[0].Steps) != 3 || len(r.mail("ended")) != 1 || len(r.mail("other")) != 0 {
			t.Errorf("stored %+v, %+v and %+v", r.mail("waits"), r.mail("ended"), r.mail("other"))
		}
		r.advance(30 * time.Millisecond)
		if got := r.mail("other"); len(got) != 1 || len(got[0].Steps) != 3 || r.info().Messages != 5 {
			t.Errorf("%d messages with %+v", r.info().Messages, got)
		}
		for i, all := range []func(){func() { r.Sync(t.Context()) }, func() { r.Flush(t.Context()) }} {
			other.Add(events.TurnStep{Kind: events.StepCall})
			all()
			if got := len(r.mail("other")[0].Steps); got != 4+i {
				t.Errorf("%d steps are stored, want %d", got, 4+i)
			}
		}
	})
}

func TestAnEarlierAttemptIsFoundBehindALaterOne(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		for _, want := range []bool{false, true} {
			a := r.begin("s", "c", "1")
			a.Add(events.TurnStep{Kind: events.StepStarted})
			a.Sync(t.Context())
			if got, err := r.HasOther(t.Context(), "s", "c", events.DigestAll("1"), fmt.Sprint(r.runs)); got != want || err != nil {
				t.Errorf("run %d has another before it: %t, %v", r.runs, got, err)
			}
		}
	})
}
