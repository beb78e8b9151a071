package modelproxy

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/agent/llm/answer"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// statusOriginTimeout is Cloudflare's form of a gateway timeout.
const statusOriginTimeout = 524

var usageReaders = map[string]func([]byte) *answer.Usage{
	company.APIAnthropic: answer.AnthropicUsage,
	company.APIResponses: answer.ResponseUsage,
	company.APIChat:      answer.ChatUsage,
}

// usageObject is the member usage of an answer.
type usageObject = map[string]json.RawMessage

// A reading is what an answer has shown of its usage.
type reading struct {
	api    string
	usage  usageObject // the latest value of each member
	final  bool        // no later event would raise usage
	failed bool        // an event has reported an error
	began  bool        // the model has written something
	size   int         // in bytes
	broken error       // why the answer was not read to its end
}

// readAnswer reads an answer to its end, whether it is streamed or not. It passes what it reads to t.
func readAnswer(api string, body io.Reader, t *transcript) reading {
	r := reading{api: api, usage: usageObject{}}
	from := bufio.NewReader(body)
	if answer.IsStream(from) {
		r.broken = r.readEvents(from, t)
		return r
	}

	data, err := io.ReadAll(io.LimitReader(from, answer.MaxSize+1))
	if len(data) > answer.MaxSize {
		err = answer.ErrTooLong
	}

	r.add("", data)
	t.setBody(data)
	r.broken = err
	r.final = err == nil

	return r
}

func (r *reading) readEvents(from *bufio.Reader, t *transcript) error {
	events := answer.NewEventReader(from, func() error { return nil })
	for {
		name, data, err := events.Next()
		switch {
		case errors.Is(err, io.EOF):
			r.endStream()
			return nil
		case err != nil:
			return err
		}
		r.add(name, data)
		t.addEvent(name, data, *r)
	}
}

// endStream notes that no more events come. The chunks of a chat completion have no type that would say so.
func (r *reading) endStream() { r.final = r.final || r.api == company.APIChat }

// add takes in one event, or a whole answer.
func (r *reading) add(name string, data []byte) {
	r.size += len(data)
	if !r.began { // a later error makes nothing free
		outcome := answer.OutcomeOf(name, data)
		r.began = outcome.Wrote
		r.failed = r.failed || outcome.Failed
	}
	if !bytes.Contains(data, []byte(`"usage"`)) {
		return
	}

	type part struct{ Usage usageObject }
	var event struct {
		part
		Type              string
		Message, Response part
		Choices           []part
	}
	_ = json.Unmarshal(data, &event) // a member of another type must not spoil the rest
	for _, p := range append(event.Choices, event.Message, event.Response, event.part) {
		for name, value := range p.Usage {
			filler := string(value) == "null" || string(value) == "0" // as gateways write for what they stated earlier
			if !filler || r.usage[name] == nil {
				r.usage[name] = value
			}
		}
	}

	switch event.Type {
	case "message_delta":
		r.final = r.final || event.Usage["output_tokens"] != nil
	case "response.completed", "response.incomplete", "response.failed":
		r.final = true
	}
}

// stated returns the figures of a usage, and false if it has none that can be true.
func stated(api string, usage usageObject) (budget.Report, bool) {
	body, _ := json.Marshal(map[string]usageObject{"usage": usage}) // it was decoded from JSON
	u := usageReaders[api](body)
	r := budget.Report{Input: u.Input, Cached: u.Cached, Written: u.Written, Output: u.Output, USD: u.USD, Priced: u.USD > 0}
	return r, u.Reported && r.Plausible()
}

// report returns the figures that the answer has stated so far. For longestRun, see charge.
func (r *reading) report() (_ budget.Report, longestRun int64, known bool) {
	total, known := stated(r.api, r.usage)

	// Anthropic's totals leave out the runs of a model that compact the conversation.
	var runs []usageObject
	var sum budget.Report
	_ = json.Unmarshal(r.usage["iterations"], &runs) // most answers have none
	for _, run := range runs {
		if u, ok := stated(r.api, run); ok {
			sum = budget.Report{Input: sum.Input + u.Input, Cached: sum.Cached + u.Cached, Written: sum.Written + u.Written, Output: sum.Output + u.Output}
			longestRun = max(longestRun, u.Input)
		}
	}
	if sum.Input+sum.Output > max(0, total.Input+total.Output) {
		sum.USD = total.USD
		sum.Priced = total.Priced
		return sum, longestRun, true
	}

	return total, longestRun, known
}

// A charge is what one request counts as.
type charge struct {
	budget.Report
	estimated bool
	// longestRun is the largest input among the runs of the model that the answer lists, or 0. It chooses the price,
	// because several short runs are no long request.
	longestRun int64
}

// unanswered is the charge of a request on which the model may have worked up to its limit.
func (q request) unanswered() charge { return charge{Report: q.estimate, estimated: !q.free} }

// answered decides what a request counts as, given the status and the reading of its answer.
func (q request) answered(status int, r reading) charge {
	report, longestRun, known := r.report()
	switch {
	case q.free:
		return charge{}
	case known && r.final:
		return charge{Report: report, longestRun: longestRun}
	case status == http.StatusGatewayTimeout || status == statusOriginTimeout:
		return q.unanswered()
	case status >= http.StatusMultipleChoices, r.failed && !r.began && !known: // a stream can begin with a rate limit
		return charge{}
	case !known:
		report = budget.Report{Input: q.estimate.Input}
	}

	output := q.estimate.Output
	if r.broken == nil { // the provider has ended it, so the model wrote no more than came
		output = min(output, tokensIn(r.size))
	}
	report.Output = max(report.Output, output)
	report.Priced = false

	return charge{Report: report, estimated: true, longestRun: longestRun}
}
