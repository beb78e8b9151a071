package turn_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/turn"
)

// helpdesk is a metered seat whose model takes a tenth of a second for each request.
type helpdesk struct {
	*desk
	t *testing.T

	mu       sync.Mutex
	requests []string
}

// A responder is a provider. It returns nil to answer "Done."
type responder func(ctx context.Context, request string) *http.Response

// atBothWidths runs a test on a seat that runs one turn at a time, and on one with lanes.
func atBothWidths(t *testing.T, respond func() responder, test func(*helpdesk), changes ...func(*turn.Worker)) {
	t.Helper()
	for _, width := range []int{1, 20} {
		t.Run(fmt.Sprint("concurrency ", width), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { test(openHelpdesk(t, width, respond(), changes)) })
		})
	}
}

func openHelpdesk(t *testing.T, width int, respond responder, changes []func(*turn.Worker)) *helpdesk {
	t.Helper()
	h, f, a := &helpdesk{t: t}, fleetOf(t), &agent{}
	c, err := company.Parse("", fmt.Appendf(nil, "company: {name: Acme}\nroles: [{handle: dev, concurrency: %d, runner: {model: {prompt: Help.}}}]", width))
	if err != nil {
		t.Fatal(err)
	}
	m := meter.New(f.Conn, f.Op, func() (company.Company, bool) { return c, true }, slog.New(slog.DiscardHandler))
	var running sync.WaitGroup
	running.Go(func() { _ = m.Run(t.Context()) })
	t.Cleanup(running.Wait)
	pool := &provider.Pool{Transport: runnertest.Endpoint(func(r *http.Request) (*http.Response, error) {
		body, _ := io.ReadAll(r.Body)
		h.mu.Lock()
		h.requests = append(h.requests, string(body))
		h.mu.Unlock()
		<-time.After(100 * time.Millisecond)
		if answer := respond(r.Context(), string(body)); answer != nil {
			return answer, nil
		}
		return runnertest.Response(http.StatusOK, `{"choices":[{"message":{"role":"assistant","content":"Done."},"finish_reason":"stop"}]}`), nil
	})}
	models := pool.Chain([]company.ModelChoice{{Name: "m", Provider: company.Provider{Name: "p", API: company.APIChat, URL: "http://m.example/v1"}}})
	a.set(model.Model{Models: models, Task: "Help.", Timeout: time.Minute}.Run)
	h.desk = sit(t, f, a, append(slices.Clone(changes), func(w *turn.Worker) {
		w.Runs, w.Concurrency = nil, m.Concurrency
		w.Meter(m)
	})...)
	return h
}

// write sends mail whose id begins with its conversation, as in "a.1".
func (h *helpdesk) write(id, text string) {
	h.t.Helper()
	conversation, _, _ := strings.Cut(id, ".")
	data, _ := json.Marshal(text)
	mail := events.Mail{Handle: "dev", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Conversation: conversation, Time: time.Now(), Data: data}
	if _, err := h.f.Op.Send(h.t.Context(), mail); err != nil {
		h.t.Fatal(err)
	}
	synctest.Wait()
}

// expect lets time pass, and checks how the mail has ended. The outcome "" means that it has not.
func (h *helpdesk) expect(after time.Duration, outcome events.TurnOutcome, ids ...string) {
	h.t.Helper()
	h.f.Advance(after)
	synctest.Wait()
	for _, id := range ids {
		if c, _ := completed(h.t, h.f, id); c.Outcome != outcome {
			h.t.Fatalf("%s has the outcome %q (%s), want %q", id, c.Outcome, c.Why, outcome)
		}
	}
}

// asked counts the requests that have the text.
func (h *helpdesk) asked(text string) (n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, r := range h.requests {
		if strings.Contains(r, text) {
			n++
		}
	}
	return n
}

func parkedIn(f *seattest.Fleet) (all []events.MailParked) {
	for _, r := range f.History(events.StreamDead) {
		if p, is := r.Event.(events.MailParked); is {
			all = append(all, p)
		}
	}
	return all
}

// limits answers 429 to the requests that limited picks.
func limits(limited func(request string) bool, header ...string) responder {
	return func(_ context.Context, request string) *http.Response {
		if limited(request) {
			return runnertest.Response(http.StatusTooManyRequests, `{"error":{"message":"No."}}`, header...)
		}
		return nil
	}
}

var longList = strings.Repeat("part,count ", 20_000)

func TestMailThatIsTooLargeForALimitWaitsAloneAndIsShortened(t *testing.T) {
	for name, header := range map[string][]string{"plain": nil, "Retry-After": {"Retry-After", "30"}} {
		t.Run(name, func(t *testing.T) {
			tooLarge := func() responder { return limits(func(r string) bool { return len(r) > 120_000 }, header...) }
			atBothWidths(t, tooLarge, func(h *helpdesk) {
				var large []string
				for i := range 15 {
					large = append(large, fmt.Sprintf("stranger%d.1", i))
					h.write(large[i], longList)
				}
				h.f.Advance(time.Second)
				h.write("stranger0.2", "And then?")
				h.write("kim.1", "When do you open?")
				h.expect(2*time.Second, events.OutcomeDone, "kim.1")
				if wait := h.inboxes.Waiting("dev"); wait != nil {
					h.t.Errorf("the seat waits: %v", wait)
				}
				h.expect(50*time.Second, "", "stranger0.1", "stranger0.2")
				if h.asked("shortened") > 0 {
					h.t.Error("mail was shortened before the limit could have passed")
				}
				h.expect(time.Minute, events.OutcomeDone, append(large, "stranger0.2")...)
				if ids := h.agent.ids(); slices.Contains(ids[slices.Index(ids, "stranger0.2"):], "stranger0.1") {
					h.t.Errorf("the conversation is out of order: %q", ids)
				}
			})
		})
	}
}

func TestMailThatAloneMeetsALimitYieldsAndIsParked(t *testing.T) {
	odd := func() responder { return limits(func(r string) bool { return strings.Contains(r, "odd mail") }) }
	atBothWidths(t, odd, func(h *helpdesk) {
		h.write("stranger.1", "odd mail")
		h.f.Advance(500 * time.Millisecond)
		h.write("stranger.2", "And then?")
		h.write("kim.0", "Hello")
		h.expect(time.Second, events.OutcomeDone, "kim.0")
		h.expect(10*time.Second, "", "stranger.2")
		for i := 1; i < 60; i++ {
			id := fmt.Sprint("kim.", i)
			h.write(id, "Hello")
			h.expect(time.Second, events.OutcomeDone, id)
			h.f.Advance(time.Minute)
		}
		h.expect(0, events.OutcomeDone, "stranger.2")
		if p := parkedIn(h.f); len(p) != 1 || p[0].EventID != "stranger.1" || !strings.HasPrefix(p[0].Reason, "rate_limit") {
			h.t.Errorf("parked: %+v", p)
		}
	})
}

func TestLimitForEverybodyCostsNoMailAnything(t *testing.T) {
	for name, status := range map[string]int{"rate": http.StatusTooManyRequests, "credit": http.StatusPaymentRequired} {
		t.Run(name, func(t *testing.T) {
			forAnHour := func() responder {
				over := time.Now().Add(time.Hour)
				return func(context.Context, string) *http.Response {
					if time.Now().Before(over) {
						return runnertest.Response(status, `{"error":{"message":"No."}}`)
					}
					return nil
				}
			}
			atBothWidths(t, forAnHour, func(h *helpdesk) {
				all := []string{"large.1", "kim.1", "lee.1"}
				h.write(all[0], longList+"the end")
				h.write(all[1], "Hello")
				h.write(all[2], "Hello")
				h.expect(59*time.Minute, "", all...)
				if n := h.asked("Help."); h.inboxes.Waiting("dev") == nil || n > 40 {
					h.t.Errorf("the seat does not wait: it made %d requests", n)
				}
				for _, o := range cursor(h.t, h.f).Open {
					if o.Attempts > 0 || o.Cuts > 0 {
						h.t.Errorf("the limit counts against %+v", o)
					}
				}
				shortened := h.asked("shortened")
				h.expect(35*time.Minute, events.OutcomeDone, all...)
				if h.asked("shortened") > shortened {
					h.t.Error("the large mail was shortened after the limit had ended")
				}
			})
		})
	}
}

// TestLimitAtASizeThatWasAnsweredHoldsForTheSeat: a seat that reads long documents has merely used its limit up.
func TestLimitAtASizeThatWasAnsweredHoldsForTheSeat(t *testing.T) {
	second := func() responder { return limits(func(r string) bool { return strings.Contains(r, "second") }) }
	atBothWidths(t, second, func(h *helpdesk) {
		h.write("a.1", longList)
		h.expect(time.Second, events.OutcomeDone, "a.1")
		h.write("b.1", longList+"second")
		h.expect(500*time.Millisecond, "", "b.1")
		if h.inboxes.Waiting("dev") == nil {
			h.t.Error("the seat does not wait")
		}
		if load, _ := h.inboxes.Load("dev"); load.Counted && load.Waiting != 1 || load.Waited < 0 {
			h.t.Errorf("the load is %+v", load)
		}
	})
}

func TestMailWithoutAConversationWaitsForNoOther(t *testing.T) {
	tooLarge := func() responder { return limits(func(r string) bool { return len(r) > 120_000 }) }
	atBothWidths(t, tooLarge, func(h *helpdesk) {
		h.write(".1", longList)
		h.f.Advance(time.Second)
		h.write(".2", "Hello")
		h.expect(time.Second, events.OutcomeDone, ".2")
	})
}

func TestMailThatFailsAfterALimitHoldsUpOnlyItsConversation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		status := http.StatusTooManyRequests
		h := openHelpdesk(t, 1, func(_ context.Context, request string) *http.Response {
			if !strings.Contains(request, "part,count") {
				return nil
			}
			defer func() { status = http.StatusUnprocessableEntity }()
			return runnertest.Response(status, `{"error":{"message":"No."}}`)
		}, nil)
		h.write("a.1", longList)
		h.expect(time.Minute, "", "a.1")
		h.write("a.2", "Hello")
		h.write("b.1", "Hello")
		h.expect(2*time.Second, events.OutcomeDone, "b.1") // after one early attempt on a.1
		h.expect(time.Minute, "", "a.2")
	})
}

func TestOnlyALimitMakesMailYield(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		a.set(func(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
			a.set(nil)
			return runner.Reply{}, &runner.WaitError{Until: time.Now().Add(time.Minute)}
		})
		send(t, f, "first", "second")
		sit(t, f, a)
		f.Advance(2 * time.Minute)
		if got := a.ids(); !slices.Equal(got, []string{"first", "first", "second"}) {
			t.Errorf("turns began with %q", got)
		}
	})
}

func TestTheLogPromisesNoRetryOfDeclinedMail(t *testing.T) {
	atBothWidths(t, filtersRude, func(h *helpdesk) {
		h.write("a.1", "rude")
		h.expect(time.Second, events.OutcomeFailed, "a.1")
		if h.log.Count("turn_declined") != 1 || h.log.Count("turn_failed") > 0 {
			h.t.Errorf("the log says %s", h.log)
		}
	})
}

func TestLargeMailWaitsNoDayForALimit(t *testing.T) {
	forADay := func() responder {
		return limits(func(r string) bool { return len(r) > 120_000 }, "Retry-After", "86400")
	}
	atBothWidths(t, forADay, func(h *helpdesk) {
		h.write("a.1", longList)
		if h.f.Advance(time.Hour); h.asked("part,count") < 2 {
			h.t.Error("it was not tried again")
		}
	})
}

// episodeCount is a memory that counts the turns that it is given.
type episodeCount struct {
	diary
	n atomic.Int32
}

func (m *episodeCount) Record(context.Context, commands.Tenure, turn.Turn, events.TurnCompleted) error {
	m.n.Add(1)
	return nil
}

func TestDeclinedWorkThatHasReachedOutsideIsRemembered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, memory := fleetOf(t), &agent{}, &episodeCount{}
		memory.before = []tool.Past{{Tool: "order", Outcome: events.CallMade}}
		a.set(func(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
			return runner.Reply{}, llm.ErrDeclined
		})
		send(t, f, "rude")
		sit(t, f, a, func(w *turn.Worker) { w.Memory = memory })
		if f.Advance(time.Minute); memory.n.Load() != 1 {
			t.Errorf("%d turns are remembered", memory.n.Load())
		}
	})
}
