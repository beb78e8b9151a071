package modelproxy

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/seat-tenure/tenure/events"
	_ "github.com/seat-tenure/tenure/internal/agent/llm" // sets answer.NewAssembler
	"github.com/seat-tenure/tenure/internal/agent/llm/answer"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/mail/journal"
)

// A Step is an answer, or the result of one of its calls, as the proxy saw it: whole, unnumbered and with any secrets.
// Whoever stores it makes Input of Called, and Output of Result.
type Step struct {
	events.TurnStep
	Called []Call // by an answer
	Result string // of a call that has not failed

	// Of a whole answer to a Turn.
	Question  string // is the same for each request that may get this answer
	Sent      []byte // as the program has got it; nil if that is too long to keep
	Assembled []byte // the same, as it would be without streaming
}

// A Call is a tool that the model wants called.
type Call struct {
	ID    string          `json:"id"`
	Tool  string          `json:"tool"`
	Input json.RawMessage `json:"input"`
}

func (c Call) size() int { return len(c.ID) + len(c.Tool) + len(c.Input) }

// Size returns how many bytes the values of the step have.
func (s Step) Size() int {
	size := len(s.Model) + len(s.Text) + len(s.Error) + len(s.Result) + Call{s.CallID, s.Tool, s.Input}.size()
	for _, call := range s.Called {
		size += call.size()
	}

	return size
}

// Gap returns the step that says why steps are missing.
func Gap(why string) Step {
	return Step{TurnStep: events.TurnStep{Kind: events.StepGap, At: time.Now(), Text: why}}
}

// quoted matches where a refusal quotes the request. It quotes only the start of a value, which may be half a secret.
var quoted = lazy.Regexp(`"(?:\\.|[^"\\])*"`)

// recordFailure records a request that has had no answer.
func (p *Proxy) recordFailure(q *request, c charge, err error) {
	if p.steps.record == nil || q.free {
		return
	}

	why := err.Error()
	if refused, is := errors.AsType[refusedError](err); is {
		why = fmt.Sprintf("tenure refused the request with status %d: %s", refused.status, quoted.ReplaceAllString(why, "a value"))
	}

	p.steps.answer(p.answerStep(q, c, why))
}

// answerStep returns the step of a request. failure is "" if it has had its answer.
func (p *Proxy) answerStep(q *request, c charge, failure string) Step {
	step := events.TurnStep{Kind: events.StepAnswer, At: q.began, Took: events.MillisOf(time.Since(q.began)), Model: q.model, Usage: p.usageOf(c), Error: failure}
	if c.estimated && failure != "" {
		step.Error += "; its tokens are an estimate"
	}

	return Step{TurnStep: step}
}

// A transcript makes the step of one answer, and records it once. A nil transcript does nothing.
type transcript struct {
	proxy   *Proxy
	request *request
	status  int

	stream   answer.Assembler // nil unless the answer is streamed
	body     []byte           // if it is not
	failure  string           // the first that the provider has reported
	recorded bool
	sent     []byte // for a Turn; it stops growing beyond journal.MaxBody
}

func (p *Proxy) transcribe(q *request, status int) *transcript {
	if p.steps.record == nil || q.free {
		return nil
	}

	return &transcript{proxy: p, request: q, status: status}
}

// tee returns a reader of the answer that keeps a copy, if the request has a question.
func (t *transcript) tee(answer io.Reader) io.Reader {
	if t == nil || t.request.question == "" {
		return answer
	}

	return io.TeeReader(answer, t)
}

func (t *transcript) Write(p []byte) (int, error) {
	if len(t.sent) <= journal.MaxBody {
		t.sent = append(t.sent, p...)
	}

	return len(p), nil
}

// addEvent takes an event that r has read. At the last one it records the step, because the agent goes on without waiting
// for the provider to close the stream.
func (t *transcript) addEvent(name string, data []byte, r reading) {
	if t == nil || t.recorded {
		return
	}

	if t.stream == nil {
		t.stream = answer.NewAssembler(r.api)
	}
	if t.failure == "" && answer.Failed(name, data) {
		t.failure = cmp.Or(failureIn(data), "an error without a message")
	}

	if t.stream.Add(data) {
		r.endStream()
		t.end(r)
	}
}

func (t *transcript) setBody(body []byte) {
	if t != nil {
		t.body = body
	}
}

// end records the step, unless that is done.
func (t *transcript) end(r reading) {
	if t == nil || t.recorded {
		return
	}
	t.recorded = true

	body := t.body
	complete := r.broken == nil && json.Valid(body)
	if t.stream != nil {
		body, complete = t.stream.Body()
	}

	step := t.proxy.answerStep(t.request, t.request.answered(t.status, r), t.whyFailed(body, complete, r.broken))

	var s said
	if t.request.suffix == "" && json.Valid(body) { // a compaction repeats old messages
		s.read(body, 0)
	}
	if complete { // else it may end with half a secret
		step.Text = string(s.text)
	}

	// An agent may make the calls that it has got whole, also if the stream breaks after them.
	for _, call := range s.calls {
		if input, whole := call.input(); whole || complete {
			step.Called = append(step.Called, Call{call.id, call.tool, input})
		}
	}
	step.Calls = len(step.Called)
	if step.Error == "" {
		step.Question = t.request.question
	}
	if step.Question != "" && len(t.sent) <= journal.MaxBody {
		step.Sent = []byte(t.proxy.shown(t.request, string(t.sent)))
		step.Assembled = body
	}

	t.proxy.steps.answer(step)
}

// whyFailed returns the error of an answer, or "" if it has none.
func (t *transcript) whyFailed(body []byte, complete bool, broken error) string {
	failure := t.failure
	if failure == "" && (t.status >= http.StatusMultipleChoices || answer.OutcomeOf("", body).Failed) {
		failure = cmp.Or(failureIn(body), "an error without a message")
	}

	switch {
	case t.status >= http.StatusMultipleChoices:
		return fmt.Sprintf("the provider answered with status %d: %s", t.status, failure)
	case failure != "":
		return "the provider reported: " + failure
	case complete:
		return ""
	case broken != nil:
		return "the answer broke off: " + broken.Error()
	}

	return "the answer is incomplete, or cannot be read"
}
