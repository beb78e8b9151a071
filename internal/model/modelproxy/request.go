package modelproxy

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/internal/budget"
	"github.com/seat-tenure/tenure/internal/support/plainjson"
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
	body []byte
	// estimate is what it counts as until its answer says more.
	estimate budget.Report
}

// readRequest checks a body, and makes it ask for its usage. It encodes the body anew, so that the provider cannot read
// a repeated member in another way.
func readRequest(to route, body []byte) (request, error) {
	if hasTooManyMembers(body) {
		return request{}, fmt.Errorf("a request may have %d members at most", maxMembers)
	}

	var members map[string]json.RawMessage
	if json.Unmarshal(body, &members) != nil || members == nil {
		return request{}, errors.New("send one JSON object, without compression")
	}
	if err := checkMembers(members); err != nil {
		return request{}, err
	}
	if to.api == company.APIChat && string(members["stream"]) == "true" {
		members["stream_options"] = json.RawMessage(`{"include_usage":true}`)
	}

	encoded, err := plainjson.Marshal(members)
	r := request{route: to, body: encoded}
	if !to.free {
		r.estimate = budget.Report{Input: tokensIn(len(body)), Output: outputLimit(to.api, members)}
	}

	return r, err
}

// maxMembers bounds the memory that a decoded request takes, which the role's limits do not cover.
const maxMembers = 256

func hasTooManyMembers(body []byte) bool {
	d := json.NewDecoder(bytes.NewReader(body))
	_, err := d.Token()
	for n := 0; err == nil && d.More(); n++ {
		if n == maxMembers {
			return true
		}
		if _, err = d.Token(); err == nil {
			err = d.Decode(new(json.RawMessage))
		}
	}

	return false
}

// checkMembers refuses requests whose answer would not have their usage.
func checkMembers(members map[string]json.RawMessage) error {
	for name := range members {
		for _, checked := range []string{"background", "deferred", "stream", "stream_options"} {
			if name != checked && strings.EqualFold(name, checked) { // some servers ignore case
				return fmt.Errorf("write %s in lower case", checked)
			}
		}
	}

	set := func(name string) bool { return !slices.Contains([]string{"", "null", "false"}, string(members[name])) }
	switch {
	case set("background") || set("deferred"):
		return errors.New("the tokens of an answer that is fetched later cannot be counted; remove background and deferred")
	case set("stream") && string(members["stream"]) != "true":
		return errors.New("write stream as true or false")
	}

	return nil
}

// outputLimit returns how many tokens the answer can have.
func outputLimit(api string, members map[string]json.RawMessage) int64 {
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
