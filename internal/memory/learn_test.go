package memory_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// learns has the desk's memories looked through.
func (d *desk) learns() {
	d.t.Helper()
	ctx, stop := context.WithCancel(d.t.Context())
	ended := make(chan error)
	go func() { ended <- d.Run(ctx) }()
	d.Learn()
	synctest.Wait()
	stop()
	<-ended
}

// episodes counts the seat's episodes in the log.
func episodes(t *testing.T, f *seattest.Fleet) (n int) {
	t.Helper()
	subjects, err := f.Conn.Stream(events.StreamMemories).Subjects(t.Context(), f.Subjects.Memory("dev"))
	if err != nil {
		t.Fatal(err)
	}
	for subject := range subjects {
		if strings.Contains(subject, "."+string(events.KindEpisode)+".") {
			n++
		}
	}
	return n
}

// TestMemoryLearns: similar old turns become a few summaries, and their own rows go a week later. Every
// turn counts once at each moment, also on the next holder.
func TestMemoryLearns(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		for i := range 600 {
			if err := a.turned(a.tenure, fmt.Sprint("w", i), fmt.Sprint("r", i), "restart the nightly build"); err != nil {
				t.Fatal(err)
			}
		}
		f.Advance(31 * 24 * time.Hour)
		at := a
		for _, step := range []struct {
			name   string
			do     func()
			stored int
		}{
			{"merged", at.learns, 606},
			{"moved", func() {
				a.down(component.Voluntary)
				at = deskOf(t, f, "b").up()
			}, 606},
			{"a day later", func() { f.Advance(24 * time.Hour); at.learns() }, 606},
			{"a week later", func() { f.Advance(7 * 24 * time.Hour); at.learns() }, 6},
			{"moved again", func() {
				at.down(component.Voluntary)
				at = deskOf(t, f, "c").up()
			}, 6},
		} {
			step.do()
			if n := episodes(t, f); n != step.stored {
				t.Errorf("%s: %d episodes in the log, want %d", step.name, n, step.stored)
			}
			at.says("person", `{"handle":"ops"}`, `"turns":600,`)
			at.says("recall", `{"query":"nightly build"}`, `"searched":6}`, "Stands for 100 turns")
		}
	})
}

// TestBusySeatStaysBounded: a seat that outgrows its bounds does not wait for the daily pass. Every turn still counts,
// and the newest stay as they are.
func TestBusySeatStaysBounded(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- a.Run(ctx) }()
		defer func() { stop(); <-ended }()
		turns := 0
		for _, step := range []struct{ turns, stored, searched int }{
			{10_000, 10_000, 10_000},
			{10_500, 10_500 + 100, 500 + 100},
			{11_000, 4900 + 1000 + 100, 1000 + 100},
		} {
			for ; turns < step.turns; turns++ {
				if err := a.turned(a.tenure, fmt.Sprint("w", turns), fmt.Sprint("r", turns), "restart the nightly build"); err != nil {
					t.Fatal(err)
				}
			}
			synctest.Wait()
			if n := episodes(t, f); n != step.stored {
				t.Errorf("after %d turns the log has %d episodes, want %d", turns, n, step.stored)
			}
			a.says("person", `{"handle":"ops"}`, fmt.Sprintf(`"turns":%d,`, turns))
			a.says("recall", `{"query":"nightly build"}`, fmt.Sprintf(`"searched":%d}`, step.searched))
		}
	})
}

// TestWrongDateErasesNothing: nothing is dropped for its age while the wall clock alone says how old it is.
func TestWrongDateErasesNothing(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.says("person", `{"handle":"ops","learned":"is on call in March"}`, `"stored"`)
		stopped := clock.FromTime()
		a.Now = func() clock.Instant { return stopped }
		f.Advance(200 * 24 * time.Hour)
		a.learns()
		a.says("person", `{"handle":"ops"}`, "on call")
		if n := a.log.Count("memory_pass_skipped"); n != 1 {
			t.Errorf("the log says it %d times", n)
		}
		a.Now = clock.FromTime
		a.learns()
		a.says("person", `{"handle":"ops"}`, "!on call")
	})
}

// TestMemoryForgetsSummaries: nothing is left of the turns that a forgotten summary stood for.
func TestMemoryForgetsSummaries(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		for i := range 501 {
			if err := a.turned(a.tenure, fmt.Sprint("w", i), fmt.Sprint("r", i), "restart the nightly build"); err != nil {
				t.Fatal(err)
			}
		}
		f.Advance(31 * 24 * time.Hour)
		a.learns()
		b := deskOf(t, f, "b")
		if err := b.Warm(t.Context(), "dev"); err != nil {
			t.Fatal(err)
		}
		answer, _ := a.call("recall", `{"query":"nightly build","limit":20}`)
		ids := regexp.MustCompile(`episode-[0-9a-f]{32}`).FindAllString(answer, -1)
		if len(ids) != 6 { // five summaries, and one turn that was left over
			t.Fatalf("found %s", answer)
		}
		for _, id := range ids {
			a.says("forget", args(`{"id":%q,"why":"private"}`, id), `"stored"`)
		}
		if n := found(t, f, "nightly"); n != 0 {
			t.Errorf("%d messages still say it", n)
		}
		a.down(component.Voluntary)
		b.up().says("person", `{"handle":"ops"}`, `"turns":0,`)
		if old := b.asks(knowledge.Inquiry{Want: knowledge.WantRows, At: &knowledge.When{Time: time.Now()}}); len(old.Rows) > 0 {
			t.Errorf("people can still read %d turns", len(old.Rows))
		}
	})
}

// words is a language model that says the same about everything, or nothing.
type words string

func (w words) RoundTrip(*http.Request) (*http.Response, error) {
	if w == "" {
		return nil, errors.New("no route")
	}
	body := args(`{"choices":[{"message":{"content":%q}}]}`, string(w))
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}, nil
}

// falters is a language model that breaks its first answer off.
type falters struct {
	words
	asked atomic.Int32
}

func (m *falters) RoundTrip(r *http.Request) (*http.Response, error) {
	if m.asked.Add(1) > 1 {
		return m.words.RoundTrip(r)
	}
	body := `{"choices":[{"finish_reason":"length","message":{"content":"The"}}]}`
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}, nil
}

// TestSummariesAreWorded: with a language model, summaries say what their turns were about. One that does
// not answer costs nothing else, and an answer that it breaks off costs one summary its words.
func TestSummariesAreWorded(t *testing.T) {
	const full = "The build server had run out of disk."
	for _, c := range []struct {
		model http.RoundTripper
		want  int // of five summaries
	}{{words(full), 5}, {words(""), 0}, {&falters{words: full}, 4}} {
		play(t, func(t *testing.T, f *seattest.Fleet) {
			a := deskOf(t, f, "a")
			a.Chat = &llm.Chat{Endpoint: llm.Endpoint{URL: "https://models.acme.example/", Client: http.Client{Transport: c.model}}}
			a.up()
			for i := range 501 {
				if err := a.turned(a.tenure, fmt.Sprint("w", i), fmt.Sprint("r", i), "restart the nightly build"); err != nil {
					t.Fatal(err)
				}
			}
			f.Advance(31 * 24 * time.Hour)
			a.learns()
			answer, _ := a.call("recall", `{"query":"nightly build","limit":20}`)
			if all, worded := strings.Count(answer, "Stands for 100 turns"), strings.Count(answer, full); all != 5 || worded != c.want {
				t.Errorf("%d of %d summaries have words, want %d of 5", worded, all, c.want)
			}
		})
	}
}

// TestSkillIsDrafted: a model makes one text of several. A node without one, or whose model is silent, says so.
func TestSkillIsDrafted(t *testing.T) {
	t.Parallel()
	texts := []string{"Read the log.", "Ask the team."}
	for _, c := range []struct {
		chat *llm.Chat
		want string
	}{
		{nil, "has no language model"},
		{&llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: words("")}}}, "no route"},
		{&llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: words("Read, then ask.")}}}, "Read, then ask."},
	} {
		a := memory.Asker{Here: memory.New(memory.Deps{Chat: c.chat, Now: clock.FromTime})}
		text, err := a.Draft(t.Context(), "release notes", texts)
		if err != nil && errcode.Is(err, errcode.NoModel) {
			text = err.Error()
		}
		if !strings.Contains(text, c.want) {
			t.Errorf("got %q, %v; want %q", text, err, c.want)
		}
	}
}
