package rehearsal_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
)

// saying returns mail in the conversation c, whose text is its id.
func saying(id string) runner.TriggerEvent {
	return runner.TriggerEvent{ID: id, Type: events.TaskAssigned, Conversation: "c", Sender: "kim", Data: fmt.Appendf(nil, `{"text":%q}`, id)}
}

func resultOf(j job.Record) runner.TriggerEvent {
	return runner.TriggerEvent{ID: job.FinishedID(j.ID()), Type: events.JobFinished, Conversation: "c", Data: []byte(`{}`)}
}

func (h *holder) store(e events.Event) {
	w, err := h.shell.TurnWrite(e)
	h.must(err)
	h.must(h.shell.AppendTurns(h.t.Context(), []events.Write{w}))
}

// recorded stores only the record of a turn with these rounds, or with one answer. Its work key is returned.
func (h *holder) recorded(mail runner.TriggerEvent, rounds ...events.TurnStep) string {
	<-time.After(time.Second)
	if rounds == nil {
		rounds = []events.TurnStep{{Kind: events.StepAnswer, Text: "Old."}}
	}
	input, _ := json.Marshal(mail)
	key := turn.WorkKey([]string{mail.ID})
	h.store(events.TurnRecorded{
		Handle: "support", Thread: events.TurnToken("c"), Work: events.TurnToken(key), Part: events.PartEnded,
		TurnAttempt: events.TurnAttempt{
			Run: key, Attempt: 1, Epoch: h.tenure.Epoch, Owner: h.tenure.Owner, Began: time.Now(), WorkKey: key, EventIDs: []string{mail.ID}, Conversation: "c",
		},
		Steps: attemptOf(slices.Concat([]events.TurnStep{{Kind: events.StepMail, Input: input}}, rounds, []events.TurnStep{endStep})...).Steps,
	})
	return key
}

// ran is recorded for a turn that the seat also remembers.
func (h *holder) ran(mail runner.TriggerEvent, rounds ...events.TurnStep) string {
	key := h.recorded(mail, rounds...)
	t := turn.Turn{Request: runner.Request{Seat: "support", Epoch: h.tenure.Epoch, WorkKey: key, Events: []runner.TriggerEvent{mail}}, Run: key, Began: time.Now()}
	for _, s := range rounds {
		if s.Tool != "" {
			t.Called = append(t.Called, s.Tool)
		}
	}
	h.deps.Memories.Open(&t)
	t.Remembers()
	h.must(h.deps.Memories.Record(h.t.Context(), h.tenure, t, events.TurnCompleted{EventIDs: []string{mail.ID}, Outcome: events.OutcomeDone, Reply: []byte(`"Old."`)}))
	return key
}

// asked stores a question that the turn on a mail has asked just now.
func (h *holder) asked(mail string, changes ...func(*job.Record)) job.Record {
	j := job.Record{
		Handle: "support", Key: events.RowKey(mail), Change: mail, Epoch: h.tenure.Epoch, Owner: h.tenure.Owner, Kind: events.JobQuestion,
		State: events.JobWaiting, Created: time.Now(), Since: time.Now(), Conversation: "c", Mail: []events.JobMail{{EventIDs: []string{mail}}},
	}
	for _, change := range changes {
		change(&j)
	}
	_, err := h.deps.Memories.StoreJob(h.t.Context(), j, "")
	h.must(err)
	return j
}

// read returns what the model read last.
func (h *holder) read() string {
	all := h.model.Requests()
	return fmt.Sprint(all[len(all)-1].Messages)
}

// roundOf returns an answer with one call, and that call.
func roundOf(name, args, output string) []events.TurnStep {
	message := fmt.Appendf(nil, `{"role":"assistant","tool_calls":[{"id":"1","type":"function","function":{"name":%q,"arguments":%q}}]}`, name, args)
	return []events.TurnStep{
		{Kind: events.StepAnswer, Calls: 1, Message: message},
		{Kind: events.StepCall, CallID: "1", Tool: name, Input: []byte(args), Output: []byte(output), Outcome: string(events.CallMade)},
	}
}

func TestAPastTurnKnowsNothingLater(t *testing.T) {
	for name, keep := range map[string]func(*holder, runner.TriggerEvent, ...events.TurnStep) string{"remembered": (*holder).ran, "only recorded": (*holder).recorded} {
		onHolder(t, func(h *holder) {
			h.ran(saying("first"))
			h.ran(saying("earlier"))
			open := h.asked("earlier", func(j *job.Record) { j.State, j.Since = events.JobEnded, time.Now().Add(time.Minute) })
			keep(h, saying("this"))
			own := h.asked("this")
			key := h.ran(saying("later"))
			later := h.asked("later")
			h.store(events.ExchangeKept{ // with it, the turns before have left the history
				Handle: "support", Thread: events.TurnToken(events.DigestAll("", "c")), Work: events.TurnToken(key),
				WorkKey: key, Began: time.Now(), Since: time.Now(), Messages: []byte(`[]`),
			})
			r := h.rehearse(rehearsal.Work{EventID: "this"})
			if r.State != rehearsal.Done {
				h.t.Fatalf("%s: %+v", name, r)
			}
			for text, want := range map[string]bool{"earlier": true, open.ID(): true, "later": false, own.ID(): false, later.ID(): false, "left out": false} {
				if strings.Contains(h.read(), text) != want {
					h.t.Errorf("%s: want %q to be read: %v, in %s", name, text, want, h.read())
				}
			}
			if r := h.rehearse(rehearsal.Work{EventID: "first"}); r.State != rehearsal.Done || strings.Contains(h.read(), "Old.") {
				h.t.Errorf("%s: the seat's first turn is %+v, and reads %s", name, r, h.read())
			}
		})
	}
}

func TestATurnThatCannotBeginCastsNoDoubtOnItsMemory(t *testing.T) {
	onHolder(t, func(h *holder) {
		h.ran(saying("earlier"))
		h.ran(saying("this"))
		r := h.rehearse(rehearsal.Work{EventID: "this", Draft: draftOf("rules: []", "rules: [{tool: shop__refnd, then: deny}]")})
		if r.State != rehearsal.Failed || strings.Contains(fmt.Sprint(r.Approximate), "its memory") {
			h.t.Errorf("got %+v", r)
		}
	})
}

func TestATurnThatIsErasedOrForgottenIsNotShown(t *testing.T) {
	for why, remove := range map[error]func(h *holder, key string){
		rehearsal.ErrErased: func(h *holder, _ string) { h.erased.all.Store(true) },
		rehearsal.ErrGone: func(h *holder, key string) {
			wish := memory.Wish{Handle: "support", Epoch: h.tenure.Epoch, By: "ada", Why: "private"}
			if _, _, err := h.deps.Memories.Forget(h.t.Context(), wish, events.NewRowID(events.KindEpisode, key)); err != nil {
				h.t.Error(err)
			}
		},
	} {
		onHolder(t, func(h *holder) {
			key := h.ran(saying("m"))
			h.answer = func(modeltest.Request) modeltest.Answer {
				remove(h, key)
				return modeltest.Answer{Text: "Hello."}
			}
			for _, when := range []string{"meanwhile", "before"} {
				r := h.rehearse(rehearsal.Work{EventID: "m"})
				if r.State != rehearsal.Skipped || r.Why != why.Error() || r.Message != "" || len(h.model.Requests()) != 1 {
					h.t.Errorf("%s: %+v after %d requests", when, r, len(h.model.Requests()))
				}
			}
		})
	}
}

func TestAPastTurnEndsAtAnErasureOrAMove(t *testing.T) {
	for name, end := range map[string]func(*holder){
		"erasure": func(h *holder) { h.erased.all.Store(true) },
		"move":    func(h *holder) { h.lost.Store(true) },
	} {
		onHolder(t, func(h *holder) {
			h.ran(saying("m"))
			h.answer = func(r modeltest.Request) modeltest.Answer {
				end(h)
				return calling("recall", `{"query":"x"}`)(r)
			}
			if r := h.rehearse(rehearsal.Work{EventID: "m"}); len(h.model.Requests()) != 1 {
				h.t.Errorf("the model was asked again after the %s: %+v", name, r)
			}
		})
	}
}

type failingTurns struct {
	steps.Stream
	err error
}

func (f failingTurns) Subjects(context.Context, string) (map[string]uint64, error) { return nil, f.err }

func TestARecordThatCannotBeRead(t *testing.T) {
	onHolder(t, func(h *holder) {
		for err, want := range map[error]rehearsal.State{steps.ErrTooLarge: rehearsal.Skipped, events.ErrUnavailable: rehearsal.Failed} {
			h.deps.Records.Stream = failingTurns{err: err}
			h.start()
			if r := h.rehearse(rehearsal.Work{EventID: "m"}); r.State != want {
				h.t.Errorf("%v: %+v", err, r)
			}
		}
	})
}

// electingTurns does not answer until an election is over.
type electingTurns struct {
	steps.Stream
	over time.Time
}

func (e electingTurns) Subjects(ctx context.Context, filter string) (map[string]uint64, error) {
	if time.Now().Before(e.over) {
		return nil, events.ErrUnavailable
	}
	return e.Stream.Subjects(ctx, filter)
}

// A quick seat can have its next holder before the stream of records has a leader again.
func TestARehearsalOutlastsAnElection(t *testing.T) {
	onHolder(t, func(h *holder) {
		h.ran(saying("m"))
		h.deps.Records.Stream = electingTurns{h.deps.Records.Stream, time.Now().Add(9 * time.Second)}
		h.start()
		if r := h.rehearse(rehearsal.Work{EventID: "m"}); r.State != rehearsal.Done || len(h.model.Requests()) != 1 {
			h.t.Errorf("%+v after %d requests", r, len(h.model.Requests()))
		}
	})
}

func TestContinuedWorkIsRebuiltWithoutTheModel(t *testing.T) {
	after := func(h *holder, pauses int, rounds ...events.TurnStep) runner.TriggerEvent {
		mail := saying("m")
		for range pauses {
			h.recorded(mail, rounds...)
			mail = resultOf(h.asked(mail.ID))
		}
		return mail
	}
	answerAfter := func(h *holder, others int) runner.TriggerEvent {
		for i := range others + 1 {
			h.ran(saying(fmt.Sprint(i)), roundOf(tool.NameAsk, `{"to":"store"}`, fmt.Sprintf(`{"id":"q%d"}`, i))...)
		}
		return runner.TriggerEvent{ID: events.OpenQuestion{ID: "q0"}.Answer("store", 0, nil, "").ID, Type: events.A2AMessage, Conversation: "c", Data: []byte(`{"question":"?"}`)}
	}
	recall := roundOf("recall", `{"query":"x"}`, `"since forgotten"`)
	for name, c := range map[string]struct {
		mail  func(*holder) runner.TriggerEvent
		doubt bool
	}{
		"one pause":       {func(h *holder) runner.TriggerEvent { return after(h, 1, recall...) }, false},
		"too many pauses": {func(h *holder) runner.TriggerEvent { return after(h, rehearsal.MaxPauses+1, recall...) }, true},
		"no whole round": {func(h *holder) runner.TriggerEvent {
			return after(h, 1, events.TurnStep{Kind: events.StepAnswer, Error: "down"})
		}, true},
		"a damaged round": {func(h *holder) runner.TriggerEvent {
			return after(h, 1, events.TurnStep{Kind: events.StepAnswer, Calls: 1, Message: []byte(`1`)}, recall[1])
		}, true},
		"its turn is gone": {func(h *holder) runner.TriggerEvent { return resultOf(h.asked("gone")) }, true},
		"its job is gone":  {func(*holder) runner.TriggerEvent { return resultOf(job.Record{Key: events.RowKey("gone")}) }, true},
		"a person took it": {func(h *holder) runner.TriggerEvent {
			return resultOf(h.asked("gone", func(j *job.Record) { j.Kind, j.Taking = events.JobConversation, &events.JobTaking{} }))
		}, false},
		"a seat's answer":         {func(h *holder) runner.TriggerEvent { return answerAfter(h, 1) }, false},
		"too many questions back": {func(h *holder) runner.TriggerEvent { return answerAfter(h, rehearsal.MaxAskersRead) }, true},
	} {
		onHolder(t, func(h *holder) {
			mail := c.mail(h)
			h.recorded(mail)
			r := h.rehearse(rehearsal.Work{EventID: mail.ID})
			if r.State != rehearsal.Done || slices.Contains(r.Approximate, rehearsal.DoubtContinued) != c.doubt || len(h.model.Requests()) != 1 {
				h.t.Fatalf("%s: %+v after %d requests", name, r, len(h.model.Requests()))
			}
			if strings.Contains(h.read(), "since forgotten") {
				h.t.Errorf("%s: the model read %s", name, h.read())
			}
		})
	}
}
