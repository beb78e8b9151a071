package model_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

const chatStopNow = "Stop now: this turn is over, and a new one brings the result. Your reply is handed to it as resume.state."

// chatPast is a conversation's memory and its stream of records.
type chatPast struct {
	steps.Stream
	episodes []events.EpisodeRecorded
	records  []events.Message
}

func (p *chatPast) Scope() string                      { return "" }
func (p *chatPast) Episodes() []events.EpisodeRecorded { return p.episodes }
func (p *chatPast) Keeps(string) bool                  { return true }
func (p *chatPast) Forgot(string) bool                 { return false }
func (p *chatPast) Omit([]string)                      {}

func (p *chatPast) LastPerSubject(context.Context, string) ([]events.Message, error) {
	return p.records, nil
}

// chatJob is an open job, as a host keeps it.
type chatJob struct {
	id, tool string
	args     json.RawMessage
	resume   runner.Resume
	joined   []runner.TriggerEvent
}

// chatTurn is what a turn has sent to its model.
type chatTurn struct {
	requests []modeltest.Request
	chat     bool
	open     int      // jobs that waited meanwhile
	resumed  *chatJob // nil for new mail
}

// chatPlace is a kind of field that a customer can fill.
type chatPlace int

const (
	inField  chatPlace = iota
	inMail             // her words, which a history cuts
	inResult           // which it cuts sooner
	inAnswer
)

// chatPlay is a conversation with a Model. What happens in it depends on the seed alone, and not on the texts.
type chatPlay struct {
	runnertest.Calls
	tb   testing.TB
	draw *rand.Rand
	text func(chatPlace) string
	// lossy has records expire and jobs lose their messages, after which requests begin differently.
	lossy bool

	server   *modeltest.Server
	sameID   string // that the endpoint sometimes gives all calls; "" if its protocol forbids that
	subjects events.Subjects
	past     chatPast
	jobs     []*chatJob
	turns    int

	script []modeltest.Answer // the rest of the turn
	asks   *chatJob           // that the turn will ask for, or join
	over   bool               // it has
}

func newChatPlay(tb testing.TB, seed uint64, text func(chatPlace) string) *chatPlay {
	p := &chatPlay{tb: tb, draw: rand.New(rand.NewPCG(seed, 1)), text: text}
	p.subjects, _ = events.NewSubjects("test")
	api := modelAPIs[seed%uint64(len(modelAPIs))]
	if api == llm.ChatCompletions {
		p.sameID = "call_0"
	}
	p.server = modeltest.New(api, func(modeltest.Request) (a modeltest.Answer) {
		if len(p.script) == 0 {
			return modeltest.Answer{Fault: modeltest.Declined}
		}
		a, p.script = p.script[0], p.script[1:]
		return a
	})
	return p
}

func plainJSON(v any) json.RawMessage {
	encoded, _ := plainjson.Marshal(v) // of strings
	return encoded
}

func (p *chatPlay) oneIn(n int) bool { return p.draw.IntN(n) == 0 }

// memo is what only the memory of the nth turn has.
func memo(n int) string { return fmt.Sprintf("memo-%d;", n) }

// request returns the next turn's, without its mail.
func (p *chatPlay) request() runner.Request {
	p.turns++
	req := runner.Request{
		Seat: "support", WorkKey: turn.WorkKey([]string{fmt.Sprint(p.turns)}), Attempt: 1, Recollection: &p.past,
		Briefing: runner.Briefing{Now: p.now().Format(time.RFC3339)},
	}
	for _, name := range []string{"shop__look", "shop__refund", "run_sandbox", "skill"} {
		req.Tools = append(req.Tools, tool.Tool{Name: name, Args: json.RawMessage(`{"type":"object"}`)})
	}
	memory := plainJSON(knowledge.Opening{
		People:   []knowledge.PersonKnown{{Person: "web:v1", Name: p.text(inField), Known: []string{p.text(inField)}}},
		Notes:    []knowledge.Said{{Text: memo(p.turns)}, {Text: p.text(inField), Trust: events.TrustOutside}},
		Episodes: []knowledge.TurnSaid{{Asked: p.text(inField), Answered: p.text(inField), Outcome: events.OutcomeDone}},
		Skills:   []knowledge.SkillSaid{{Name: p.text(inField), Summary: p.text(inField)}},
	})
	req.Remembers = func() json.RawMessage { return memory }
	if p.oneIn(4) {
		req.Thread = plainJSON(map[string]any{"messages": []map[string]any{
			{"sender": "slack:U2", "text": p.text(inField), "files": []string{p.text(inField)}}, {"own": true, "text": p.text(inField)},
		}})
	}

	return runnertest.WithFiles(req, []byte(p.text(inField)))
}

func (p *chatPlay) now() time.Time {
	return time.Date(2031, 3, 4, 9, 0, 0, 0, time.UTC).Add(time.Duration(p.turns) * 25 * time.Minute)
}

// mail returns one of any kind that can have a customer's text.
func (p *chatPlay) mail(n int) runner.TriggerEvent {
	e := runner.TriggerEvent{ID: fmt.Sprintf("m%d-%d", p.turns, n), Type: events.ExternalNotification, Time: p.now(), Conversation: "c", Sender: "web:v1"}
	words := p.text(inMail)
	var data any = map[string]string{"text": words}
	switch p.draw.IntN(9) {
	case 0:
		e.Sender, e.SenderName = "web:v2", p.text(inField)
	case 1:
		e.Sender, e.SenderName = "email:a@b.example", p.text(inField)
		data = map[string]any{"text": words, "subject": p.text(inField), "from": p.text(inField), "cc": []string{p.text(inField)}, "quoted": p.text(inField)}
	case 2:
		e.Actor, data = "app", map[string]string{"text": words, "a" + p.text(inField): p.text(inField)}
	case 3:
		e.ID, e.Sender, data = "hook:form:"+e.ID, "", map[string]any{"event": p.text(inField), "body": data}
	case 4:
		e.Sender, e.Source, e.Subject, data = "", p.text(inField), p.text(inField), words
	case 5:
		e.Type, e.Sender, data = events.A2ARequest, "bob", map[string]string{"question": words}
	}
	e.Data = plainJSON(data)
	if p.oneIn(4) {
		e.Attachments = []events.Attachment{{Name: p.text(inField)}}
	}
	return e
}

// outcome returns the mail with which a job resumes.
func (p *chatPlay) outcome(j *chatJob) runner.TriggerEvent {
	data := map[string]any{"job": j.id, "kind": events.JobApproval, "tool": j.tool, "args": j.args}
	switch text := "of " + j.id + ": " + p.text(inField); {
	case j.tool == "run_sandbox":
		data = map[string]any{"job": j.id, "kind": events.JobSandbox, "outcome": events.JobDone, "result": text}
	case p.oneIn(2):
		data["outcome"], data["why"] = events.JobDenied, text
	default:
		data["outcome"], data["value"] = events.JobMade, mcpText(text)
	}
	if len(j.joined) > 0 {
		data["joined"] = map[string]any{"events": j.joined}
	}

	return runner.TriggerEvent{ID: j.id + ".finished", Type: events.JobFinished, Time: p.now(), Conversation: "c", Sender: "web:v1", Data: plainJSON(data)}
}

func mcpText(text string) json.RawMessage {
	return plainJSON(map[string]any{"content": []any{map[string]string{"type": "text", "text": text}}})
}

// plan writes the model's part of a turn: some calls, and then an answer or a call that has to wait.
func (p *chatPlay) plan() {
	id := []string{"", p.sameID}[p.draw.IntN(2)]
	look := func() modeltest.Call {
		return modeltest.Call{ID: id, Name: "shop__look", Args: string(plainJSON(map[string]string{"order": p.text(inField)}))}
	}
	p.script, p.asks, p.over = nil, nil, false
	for range p.draw.IntN(3) {
		p.script = append(p.script, modeltest.Answer{Thinking: "Hm.", Calls: []modeltest.Call{look()}})
	}
	switch {
	case p.oneIn(2):
		p.script = append(p.script, modeltest.Answer{Text: p.text(inAnswer)})
		return
	case len(p.jobs) > 0 && p.oneIn(3):
		p.asks = p.jobs[p.draw.IntN(len(p.jobs))]
	default:
		name := []string{"shop__refund", "shop__refund", "run_sandbox"}[p.draw.IntN(3)]
		p.asks = &chatJob{id: fmt.Sprintf("job-%02d", p.turns), tool: name, args: plainJSON(map[string]any{"n": p.turns, "why": p.text(inField)})}
	}
	calls := []modeltest.Call{look(), {ID: id, Name: p.asks.tool, Args: string(p.asks.args)}}
	p.script = append(p.script, modeltest.Answer{Thinking: "Hm.", Calls: calls[p.draw.IntN(2):]})
}

// Call implements runner.Calls. The shop repeats the customer's text, in a result or in an error.
func (p *chatPlay) Call(_ context.Context, _, name string, _ json.RawMessage) (json.RawMessage, error) {
	p.over = name != "shop__look"
	switch {
	case name == "run_sandbox":
		return plainJSON(map[string]string{"id": p.asks.id, "next": chatStopNow}), nil
	case name == "shop__refund":
		return nil, errors.New("approval required: " + p.asks.id + " waits for a person, and makes this call if they approve. " + chatStopNow)
	case p.oneIn(3):
		text := p.text(inResult)
		return nil, &tool.ResultError{Text: text, Result: mcpText(text)}
	}
	return mcpText(p.text(inResult)), nil
}

// Fence implements runner.Calls.
func (p *chatPlay) Fence() error {
	if p.over {
		return runner.ErrAsked
	}
	return nil
}

// next plays a turn: on new mail, or on the outcome of a job.
func (p *chatPlay) next(chat bool) chatTurn {
	req, played := p.request(), chatTurn{chat: chat}
	if len(p.jobs) > 0 && p.oneIn(2) {
		at := p.draw.IntN(len(p.jobs))
		played.resumed = p.jobs[at]
		p.jobs = slices.Delete(p.jobs, at, at+1)
		req.Events = []runner.TriggerEvent{p.outcome(played.resumed)}
		req.Resume = &played.resumed.resume
	} else {
		for n := range 1 + p.draw.IntN(5)/3 {
			req.Events = append(req.Events, p.mail(n))
		}
	}
	for _, j := range p.jobs {
		req.OpenJobs = append(req.OpenJobs, runner.OpenJob{ID: j.id, Tool: j.tool, Args: j.args})
	}
	p.plan()
	sent := len(p.server.Requests())
	played.open = len(p.jobs)
	if reply := p.run(req, p.server.Chat("m"), chat); p.asks != nil {
		p.suspend(req, reply)
	}
	played.requests = p.server.Requests()[sent:]
	return played
}

func (p *chatPlay) withRecords(req runner.Request) (runner.Request, func() *events.ExchangeKept) {
	req.Recording = &runner.Recording{History: steps.Reader{Stream: &p.past, Subjects: p.subjects, Keep: func() time.Duration { return 1<<63 - 1 }}}
	return req, func() *events.ExchangeKept { return req.Recording.Exchange }
}

// chatModel has a history that is never shortened.
func chatModel(endpoint *llm.Chat, chat bool) model.Model {
	return model.Model{Chat: endpoint, Task: "Help.", History: 1 << 20, ChatStyle: chat}
}

// run runs a turn, and adds it to the past.
func (p *chatPlay) run(req runner.Request, endpoint *llm.Chat, chat bool) runner.Reply {
	req, exchange := p.withRecords(req)
	reply, err := chatModel(endpoint, chat).Run(p.tb.Context(), req, p)
	if (err != nil && !errors.Is(err, runner.ErrAsked)) || len(p.script)+len(p.server.Refusals()) > 0 {
		p.tb.Fatalf("turn %d: %v; %d answers are left; refused: %q", p.turns, err, len(p.script), p.server.Refusals())
	}
	kept := *exchange()
	kept.Handle, kept.Thread, kept.Work, kept.WorkKey, kept.Began = req.Seat, events.TurnToken("c"), events.TurnToken(req.WorkKey), req.WorkKey, p.now()
	for _, e := range req.Events {
		kept.EventIDs = append(kept.EventIDs, e.ID)
	}
	episode := events.EpisodeRecorded{
		Asked: p.text(inField), Answered: p.text(inField), People: []string{"web:v1"}, Outcome: events.OutcomeDone, Began: p.now(), EventIDs: kept.EventIDs,
	}
	episode.Origin.WorkKey = req.WorkKey
	if p.lossy && p.oneIn(6) {
		p.past.episodes = append(p.past.episodes, episode)
		return reply
	}
	w, err := events.Encode(p.subjects, events.Meta{ID: "1", Time: p.now()}, kept)
	if err != nil {
		p.tb.Fatal(err)
	}
	p.past.records = append(p.past.records, events.Message{Subject: w.Subject, Header: w.Header, Data: w.Data, At: time.Now()})
	return reply
}

// suspend keeps the work with the job that it has asked for.
func (p *chatPlay) suspend(req runner.Request, reply runner.Reply) {
	work := runner.Resume{Events: req.Events, Messages: reply.Messages}
	if r := req.Resume; r != nil {
		work.Events, work.Results = r.Events, slices.Concat(r.Results, req.Events)
	}
	if p.lossy && p.oneIn(6) {
		work.Messages = nil
	}
	if slices.Contains(p.jobs, p.asks) {
		p.asks.joined = slices.Concat(p.asks.joined, work.Events, work.Results)
		return
	}
	p.asks.resume, p.jobs = work, append(p.jobs, p.asks)
}
