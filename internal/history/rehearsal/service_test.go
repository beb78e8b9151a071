package rehearsal_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
)

// holder is a node that holds the seat support of shopDoc.
type holder struct {
	*rehearsal.Service
	t      *testing.T
	deps   rehearsal.Deps
	shell  *commands.Shell
	tenure commands.Tenure
	log    seattest.Records
	stop   func() // ends Run, and waits for it

	model  *modeltest.Server
	answer func(modeltest.Request) modeltest.Answer
	lost   atomic.Bool // the seat has moved
	erased erasedMail
	called atomic.Int32 // tools that were really called
}

// erasedMail reports all mail as erased once all is set.
type erasedMail struct {
	turn.Erasures
	all atomic.Bool
}

func (*erasedMail) HasChain(string) bool       { return false }
func (e *erasedMail) HasMail(_, _ string) bool { return e.all.Load() }

func stalls(modeltest.Request) modeltest.Answer {
	return modeltest.Answer{Text: "Never whole.", Fault: modeltest.Stalled}
}

// calling returns a model that makes a call, and then ends its turn.
func calling(name, args string) func(modeltest.Request) modeltest.Answer {
	return func(r modeltest.Request) modeltest.Answer {
		if r.Last().Role == llm.Tool {
			return modeltest.Answer{Text: "Done."}
		}
		return modeltest.Answer{Calls: []modeltest.Call{{Name: name, Args: args}}}
	}
}

// onHolder runs a test in virtual time, with these replacements in the company.
func onHolder(t *testing.T, test func(*holder), oldNew ...string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c, role := shopRole(t, oldNew...)
		f := seattest.New(t, time.Minute)
		f.Seats("support")
		leveltest.Raise(t, f.Conn)
		h := &holder{t: t, shell: commands.New(seattest.NewLog(f.Conn), f.Subjects, f.Boot("a"))}
		h.must(h.shell.Require(t.Context(), level.Max, "the test"))
		h.must(broker.CreateStreams(t.Context(), f.Conn, level.Max))
		h.answer = func(modeltest.Request) modeltest.Answer { return modeltest.Answer{Text: "Hello."} }
		h.model = modeltest.New(llm.ChatCompletions, func(r modeltest.Request) modeltest.Answer { return h.answer(r) })
		h.deps = rehearsal.Deps{
			Company: func() company.Company { return c }, Seat: h.seat, Holds: h.holds, Store: f.Conn, Erasures: &h.erased, Log: h.log.Logger(),
			Records:  steps.Reader{Stream: f.Conn.Stream(events.StreamTurns), Subjects: f.Subjects, Keep: func() time.Duration { return time.Hour }},
			Memories: h.memories(f),
			Meter:    meter.New(f.Conn, h.shell, func() (company.Company, bool) { return c, true }, h.log.Logger()),
			Passages: func(context.Context, company.Role, []json.RawMessage) (json.RawMessage, error) {
				return []byte(`[]`), nil
			},
			Servers: func(string) []tool.Tool { return h.serverTools(role) },
			BuiltIn: func() []tool.Tool { return nil },
			Given:   []tool.Tool{h.counted(tool.New("given", "Reads.", false, func(context.Context, tool.Call, struct{}) (any, error) { return 1, nil }))},
		}
		var metering sync.WaitGroup
		metering.Go(func() { _ = h.deps.Meter.Run(t.Context()) })
		t.Cleanup(metering.Wait)
		h.start()
		test(h)
	})
}

func (h *holder) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *holder) memories(f *seattest.Fleet) *memory.Memories {
	m := memory.New(memory.Deps{
		Subjects: f.Subjects, Shell: h.shell, Rows: broker.NewMemories(f.Conn), Log: h.log.Logger(), Now: clock.FromTime,
		Served: func(string, uint64) uint64 { return 0 }, GiveBack: func(string) {},
	})
	old := func(uint64) (time.Duration, bool) { return time.Hour, true }
	var err error
	h.tenure, err = h.shell.Claim(h.t.Context(), events.SeatLease("support"), commands.Claim{TTL: time.Minute, Protocol: 4}, old)
	h.must(err)
	h.must(m.Up(h.t.Context(), component.Held{Tenure: h.tenure}))
	h.t.Cleanup(m.Close)
	return m
}

// start runs a new service with the present deps.
func (h *holder) start() {
	s := rehearsal.New(h.deps)
	ctx, cancel := context.WithCancel(h.t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = s.Run(ctx) })
	h.t.Cleanup(running.Wait)
	h.Service, h.stop = s, func() { cancel(); running.Wait() }
	synctest.Wait()
}

func (h *holder) seat(c company.Company, role company.Role) rehearsal.Seat {
	return rehearsal.Seat{
		Company: c, Role: role, Model: model.Model{Models: provider.Of(h.model.Chat("m")), History: role.Runner.Model.HistoryTokens()},
		Brief: func(ctx context.Context, _ *turn.Turn, next func(context.Context) (runner.Reply, error)) (runner.Reply, error) {
			return next(ctx)
		},
	}
}

func (h *holder) holds(string, uint64) error {
	if h.lost.Load() {
		return runner.ErrFenced
	}
	return nil
}

func (h *holder) serverTools(role company.Role) []tool.Tool {
	tools, _, _ := rehearsal.ServerTools(role, nil)
	for i, t := range tools {
		tools[i] = h.counted(t)
	}
	return tools
}

func (h *holder) counted(t tool.Tool) tool.Tool {
	return tool.OfServer(t, func(context.Context, json.RawMessage) (json.RawMessage, error) {
		h.called.Add(1)
		return []byte(`1`), nil
	})
}

var hello = &rehearsal.Work{Text: "Hello"}

// ask asks once, and lets the rehearsals go as far as they can.
func (h *holder) ask(key string, w *rehearsal.Work) rehearsal.Report {
	h.t.Helper()
	r, err := h.Ask(h.t.Context(), rehearsal.Request{Key: key, Handle: "support", Work: w})
	h.must(err)
	synctest.Wait()
	return r
}

func (h *holder) want(key string, w *rehearsal.Work, state rehearsal.State) {
	h.t.Helper()
	if r := h.ask(key, w); r.State != state {
		h.t.Fatalf("%s: got %+v, want %q", key, r, state)
	}
}

// rehearse returns the report of work that ends.
func (h *holder) rehearse(w rehearsal.Work) rehearsal.Report {
	h.t.Helper()
	r := h.ask("k", &w)
	for r.State == rehearsal.Running {
		<-time.After(time.Second)
		r = h.ask("k", nil)
	}
	return r
}

func draftOf(oldNew ...string) rehearsal.Draft {
	return rehearsal.Draft{Company: strings.NewReplacer(oldNew...).Replace(shopDoc)}
}

func TestOnlyARunningHolderBeginsARehearsal(t *testing.T) {
	onHolder(t, func(h *holder) {
		refuses := func(when, handle string, w *rehearsal.Work, code errcode.Code) {
			if _, err := h.Ask(h.t.Context(), rehearsal.Request{Key: "k", Handle: handle, Work: w}); !errcode.Is(err, code) {
				h.t.Errorf("%s: %v", when, err)
			}
		}
		refuses("a bad draft", "support", &rehearsal.Work{Draft: rehearsal.Draft{Company: "roles: 1"}}, errcode.BadArguments)
		refuses("a seat without a memory here", "other", hello, errcode.HolderUnavailable)
		h.lost.Store(true)
		refuses("a seat that has moved", "support", hello, errcode.HolderUnavailable)
		h.lost.Store(false)
		h.stop()
		refuses("after Run", "support", hello, errcode.HolderUnavailable)
		h.Service = rehearsal.New(h.deps)
		refuses("before Run", "support", hello, errcode.HolderUnavailable)
	})
}

func TestAReportIsShortenedAndFetchedOnce(t *testing.T) {
	onHolder(t, func(h *holder) {
		if r := h.rehearse(rehearsal.Work{Text: strings.Repeat("x ", 10<<10)}); r.State != rehearsal.Done || len(r.Message) > 13<<10 {
			h.t.Errorf("%s %s, with a message of %d bytes", r.State, r.Why, len(r.Message))
		}
		h.want("k", nil, rehearsal.NotBegun)
	})
}

func TestTwoQuestionsAtOnceBeginOneRehearsal(t *testing.T) {
	onHolder(t, func(h *holder) {
		inForce, first := h.deps.Company, true
		h.deps.Company = func() company.Company { // it is asked while no lock is held
			if first {
				first = false
				h.ask("k", hello)
			}
			return inForce()
		}
		h.start()
		h.rehearse(*hello)
		if n := len(h.model.Requests()); n != 1 {
			h.t.Errorf("the model was asked %d times", n)
		}
	})
}

func TestAHolderHasRoomForFewRehearsals(t *testing.T) {
	onHolder(t, func(h *holder) {
		h.answer = stalls
		for i := range 4 { // half of the provider's concurrency
			h.want(fmt.Sprint(i), hello, rehearsal.Running)
		}
		h.want("fifth", hello, rehearsal.NotBegun)
	})
	onHolder(t, func(h *holder) {
		h.deps.Seat = func(c company.Company, role company.Role) rehearsal.Seat { return rehearsal.Seat{Role: role} } // it fails at once
		h.start()
		for i := range rehearsal.MaxHeld {
			h.want(fmt.Sprint(i), hello, rehearsal.Running)
		}
		h.want("more", hello, rehearsal.NotBegun)
		h.want("0", nil, rehearsal.Failed)
		h.want("more", hello, rehearsal.Running)
	})
}

func TestARehearsalWaitsForTheMemoryUntilNobodyAsks(t *testing.T) {
	onHolder(t, func(h *holder) {
		h.Rewinding() <- struct{}{}
		for range 3 {
			h.want("k", hello, rehearsal.Running)
			<-time.After(45 * time.Second)
			h.want("k", nil, rehearsal.Running)
		}
		<-time.After(75 * time.Second)
		h.want("k", nil, rehearsal.NotBegun)
		<-h.Rewinding()
		synctest.Wait()
		if n := len(h.model.Requests()); n > 0 {
			h.t.Errorf("the model was asked %d times", n)
		}
		h.Rewinding() <- struct{}{}
		h.want("k", hello, rehearsal.Running)
		h.stop()
		h.want("k", nil, rehearsal.NotBegun)
	})
}

func TestRunWaitsForItsRehearsals(t *testing.T) {
	onHolder(t, func(h *holder) {
		var ended atomic.Bool
		h.deps.Seat = func(c company.Company, role company.Role) rehearsal.Seat {
			<-time.After(time.Second)
			ended.Store(true)
			return h.seat(c, role)
		}
		h.start()
		h.ask("k", hello)
		h.stop()
		if !ended.Load() {
			h.t.Error("a rehearsal has outlived Run")
		}
	})
}

func TestARehearsalOfASeatThatMovesIsDropped(t *testing.T) {
	onHolder(t, func(h *holder) {
		h.answer = func(r modeltest.Request) modeltest.Answer {
			h.lost.Store(true)
			return calling("recall", `{"query":"x"}`)(r)
		}
		if r := h.rehearse(*hello); r.State != rehearsal.NotBegun || len(h.model.Requests()) != 1 {
			h.t.Errorf("%+v after %d requests", r, len(h.model.Requests()))
		}
	})
}

func TestAPanicEndsOnlyItsRehearsal(t *testing.T) {
	onHolder(t, func(h *holder) {
		h.deps.Seat = func(company.Company, company.Role) rehearsal.Seat { panic(errors.New("a secret")) }
		h.start()
		if r := h.rehearse(*hello); r.State != rehearsal.Failed || !strings.Contains(r.Why, "rehearsal_panicked") || strings.Contains(r.Why, "secret") {
			h.t.Errorf("%+v", r)
		}
	})
}

func TestAHolderCallsOnlyItsServersReadsAndOnlyIfAsked(t *testing.T) {
	onHolder(t, func(h *holder) {
		for _, c := range []struct {
			tool  string
			work  rehearsal.Work
			calls int32
		}{
			{"shop__order", rehearsal.Work{}, 0},
			{"shop__order", rehearsal.Work{LiveReads: true}, 1},
			{"shop__order", rehearsal.Work{LiveReads: true, Draft: draftOf("/order", "/other")}, 0},
			{"given", rehearsal.Work{LiveReads: true}, 0},
		} {
			h.answer, c.work.Text = calling(c.tool, "{}"), "Hello"
			r := h.rehearse(c.work)
			if calls := h.called.Swap(0); calls != c.calls || (r.State == rehearsal.Unfinished) != (calls == 0) {
				h.t.Errorf("%s with %+v: %+v after %d calls", c.tool, c.work, r, calls)
			}
		}
	})
}

func TestARuleThatNamesNoTool(t *testing.T) {
	const operations = "    operations:\n      order: {method: GET, path: /order}\n      refund: {method: POST, path: /refund}\n"
	change := []string{"rules: []", "rules: [{tool: shop__cancel, then: deny}]", operations, ""}
	onHolder(t, func(h *holder) {
		draft := draftOf(change...)
		// The draft's MCP server is not started, and may have that tool.
		if r := h.rehearse(rehearsal.Work{Text: "Hello", Draft: draft}); r.State != rehearsal.Done || !strings.Contains(fmt.Sprint(r.Approximate), "would refuse this seat") {
			h.t.Errorf("with a new server: %+v", r)
		}
	})
	onHolder(t, func(h *holder) {
		earlier := []rehearsal.Exchange{{Text: "Hi", Reply: "Hi."}}
		r := h.rehearse(rehearsal.Work{Text: "Hello", Earlier: earlier})
		if r.State != rehearsal.Failed || !strings.Contains(r.Why, "would refuse this seat") || r.Message != "Hi" || len(h.model.Requests()) > 0 {
			h.t.Errorf("with all tools: %+v", r)
		}
	}, change...)
}

func TestARehearsalStopsAtTheCapInForce(t *testing.T) {
	onHolder(t, func(h *holder) {
		without := rehearsal.Work{Text: "Hello", Draft: draftOf()}
		if first, second := h.rehearse(without), h.rehearse(without); first.State != rehearsal.Done || second.State != rehearsal.Stopped {
			h.t.Errorf("%+v, and then %+v", first, second)
		}
	}, "rules: []", "budget: {tokens: {day: 2000}}")
}

func TestEarlierMessagesDoNotAskTheModel(t *testing.T) {
	onHolder(t, func(h *holder) {
		r := h.rehearse(rehearsal.Work{Text: "Hello", Earlier: []rehearsal.Exchange{{Text: "Hi", Reply: "As it was said."}}})
		if len(h.model.Requests()) != 1 || !strings.Contains(h.read(), "As it was said.") {
			h.t.Errorf("%+v after %d requests", r, len(h.model.Requests()))
		}
	})
}

func TestAModelThatCannotBeUsedBeginsNoTurn(t *testing.T) {
	onHolder(t, func(h *holder) {
		h.deps.Seat = func(c company.Company, role company.Role) rehearsal.Seat {
			seat := h.seat(c, role)
			seat.Model.Models = nil
			return seat
		}
		h.start()
		if r := h.rehearse(*hello); r.State != rehearsal.Failed || r.After != nil {
			h.t.Errorf("%+v", r)
		}
	})
}
