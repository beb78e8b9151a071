package modelproxy

import (
	"bytes"
	"encoding/json"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// The figures of an estimate.
const (
	bytesPerToken = 3      // fewer than in ordinary text, so that estimates are rather too high
	defaultOutput = 32_000 // tokens, for a request that sets no limit
	maxOutput     = 1_000_000
	maxChoices    = 128
)

// A route is a path that the command may post to.
type route struct {
	api    string
	suffix string // after the provider's URL
	free   bool   // it only counts tokens
}

var routes = map[string]route{
	"/v1/messages":               {api: company.APIAnthropic},
	"/messages":                  {api: company.APIAnthropic}, // some clients expect /v1 in their base URL
	"/v1/messages/count_tokens":  {api: company.APIAnthropic, suffix: "/count_tokens", free: true},
	"/v1/responses":              {api: company.APIResponses},
	"/v1/responses/compact":      {api: company.APIResponses, suffix: "/compact"},
	"/v1/responses/input_tokens": {api: company.APIResponses, suffix: "/input_tokens", free: true},
	"/v1/chat/completions":       {api: company.APIChat},
}

// outputLimits has the members with which each protocol limits an answer.
var outputLimits = map[string][]string{
	company.APIAnthropic: {"max_tokens"},
	company.APIResponses: {"max_output_tokens"},
	company.APIChat:      {"max_tokens", "max_completion_tokens"},
}

// A request is what the proxy sends on.
type request struct {
	route
	began    time.Time
	question string // see Step; "" for a launch
	model    string
	body     []byte
	notes    []string // how body differs from what the command sent
	// unasked says that the stream will have a chunk with the usage, which the command has not asked for.
	unasked bool
	// estimate is what it counts as until its answer says more.
	estimate budget.Report
}

// readRequest keeps what passes of a body, and makes it ask for its usage. It adds the conversation to h, which may be nil.
// For refers, see filter.
func readRequest(to route, models []string, body []byte, h *history, refers bool) (request, error) {
	if !json.Valid(body) {
		return request{}, errors.New("send one JSON object, without compression")
	}
	members, err := readObject(bytes.TrimSpace(body))
	if err != nil {
		return request{}, err
	}

	streams := string(members["stream"]) == "true"
	if members.has("stream") && !streams {
		return request{}, errors.New("write stream as true or false")
	}
	var unasked bool
	if to.api == company.APIChat && streams {
		var options struct {
			Usage bool `json:"include_usage"`
		}
		_ = json.Unmarshal(members["stream_options"], &options) // anything else asks for nothing
		unasked = !options.Usage
		members["stream_options"] = []byte(`{"include_usage":true}`)
	}

	f := filter{out: make([]byte, 0, len(body)), history: h, refers: refers}
	if err := f.chooseModel(members, models); err != nil {
		return request{}, err
	}
	if err := f.write(members, requestShape); err != nil {
		return request{}, err
	}
	if f.choosesShell && !f.offersShell {
		return request{}, errors.New("tool_choice names the shell; add one to tools whose environment has the type local")
	}

	r := request{route: to, model: textOf(members["model"]), body: f.out, notes: f.notes, unasked: unasked}
	if !to.free {
		r.estimate = budget.Report{Input: tokensIn(len(body)), Output: outputLimit(to.api, members)}
	}

	return r, nil
}

// outputLimit returns how many tokens the answer can have.
func outputLimit(api string, members object) int64 {
	number := func(name string) (n int64) {
		_ = json.Unmarshal(members[name], &n) // anything else counts as not set
		return n
	}

	var limit int64
	for _, name := range outputLimits[api] {
		limit = max(limit, number(name))
	}
	if limit == 0 {
		limit = defaultOutput
	}

	return min(limit, maxOutput) * min(max(1, number("n")), maxChoices)
}

func tokensIn(size int) int64 { return int64(size/bytesPerToken) + 1 }
