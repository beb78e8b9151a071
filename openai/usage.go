package openai

import (
	"encoding/json"
	"slices"

	"github.com/seat-tenure/tenure/internal/support/plainjson"
)

// TokenUsage is what an endpoint says that a request used. The figures are not validated.
type TokenUsage struct {
	Reported bool  // false: the request may have used tokens, but their number is unknown
	Input    int64 // includes Cached and Written
	Cached   int64
	Output   int64   // includes thinking
	Written  int64   // to the prompt cache
	USD      float64 // 0: the endpoint states no cost
}

// usageIn reads the usage of a response. It is decoded separately so that bad figures do not spoil a good answer.
func usageIn(body []byte) *TokenUsage {
	var response struct {
		Usage struct {
			Input   *int64 `json:"prompt_tokens"`
			Output  *int64 `json:"completion_tokens"`
			Details struct {
				Cached int64 `json:"cached_tokens"`
			} `json:"prompt_tokens_details"`
		} `json:"usage"`
	}
	err := plainjson.Unmarshal(body, &response)
	u, more := response.Usage, extrasIn(body)
	if err != nil || u.Input == nil {
		return &TokenUsage{}
	}
	// Some endpoints count thinking in the total alone, and omit completion_tokens if there was nothing else.
	if rest := more.Total - *u.Input; more.Total > 0 && rest > 0 && (u.Output == nil || rest > *u.Output) {
		u.Output = &rest
	}
	if u.Output == nil || *u.Input == 0 && *u.Output == 0 { // proxies fill in zeros
		return &TokenUsage{}
	}
	return &TokenUsage{Reported: true, Input: *u.Input, Cached: u.Details.Cached, Output: *u.Output, Written: more.Details.Written, USD: more.dollars()}
}

// usageExtras are the figures that only some endpoints send, or send in other forms.
type usageExtras struct {
	Total   int64 `json:"total_tokens"`
	Details struct {
		Written int64 `json:"cache_write_tokens"`
	} `json:"prompt_tokens_details"`
	Cost   float64 `json:"cost"`
	OwnKey bool    `json:"is_byok"`
	Costs  struct {
		Upstream float64 `json:"upstream_inference_cost"`
	} `json:"cost_details"`
}

func extrasIn(body []byte) usageExtras {
	var response struct {
		Usage usageExtras `json:"usage"`
	}
	_ = plainjson.Unmarshal(body, &response) // skips a figure of another type, which must not spoil the rest
	return response.Usage
}

// dollars returns the whole cost of the request, or 0 if it is unknown. With the user's own key at the provider,
// OpenRouter's cost is only its fee; otherwise it includes the provider's.
func (u usageExtras) dollars() float64 {
	switch {
	case u.Cost < 0 || u.OwnKey && u.Costs.Upstream <= 0:
		return 0
	case u.OwnKey:
		return u.Cost + u.Costs.Upstream
	}
	return u.Cost
}

// usageFields returns the members of a response's usage, or nil.
func usageFields(body []byte) map[string]json.RawMessage {
	var response struct {
		Usage map[string]json.RawMessage `json:"usage"`
	}
	_ = plainjson.Unmarshal(body, &response)
	return response.Usage
}

// responseUsage reads the usage of a response of the Responses API, which differs only in its names.
func responseUsage(body []byte) *TokenUsage {
	u := usageFields(body)
	if u == nil {
		return &TokenUsage{}
	}
	u["prompt_tokens"], u["completion_tokens"], u["prompt_tokens_details"] = u["input_tokens"], u["output_tokens"], u["input_tokens_details"]
	renamed, _ := json.Marshal(object{"usage": u}) // if it fails, the usage is unknown
	return usageIn(renamed)
}

// anthropicUsage reads the usage of a message, in which input_tokens leaves out what the cache has read or written.
func anthropicUsage(body []byte) *TokenUsage {
	var response struct {
		Usage struct {
			Input   *int64 `json:"input_tokens"`
			Output  *int64 `json:"output_tokens"`
			Cached  int64  `json:"cache_read_input_tokens"`
			Written int64  `json:"cache_creation_input_tokens"`
		} `json:"usage"`
	}
	err := plainjson.Unmarshal(body, &response)
	u := response.Usage
	if err != nil || u.Input == nil || u.Output == nil {
		return &TokenUsage{}
	}
	input := *u.Input + u.Cached + u.Written
	absurd := func(n int64) bool { return n < 0 || n > 1<<60 } // the sum would hide it
	if input == 0 && *u.Output == 0 || slices.ContainsFunc([]int64{*u.Input, u.Cached, u.Written}, absurd) {
		return &TokenUsage{}
	}
	return &TokenUsage{Reported: true, Input: input, Cached: u.Cached, Written: u.Written, Output: *u.Output, USD: extrasIn(body).dollars()}
}
